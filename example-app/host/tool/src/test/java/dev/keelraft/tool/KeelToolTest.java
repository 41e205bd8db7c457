package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import bank.Bank;
import dev.keelraft.host.AdminPort;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.tcp.Certificates;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tool against a host in this process, with right and wrong arguments. */
@LongRun
class KeelToolTest {
    private static final long CLUSTER = (1L << 60) + 1;

    @TempDir
    Path directory;

    private final List<AutoCloseable> open = new ArrayList<>();
    private String peer = "";
    private String at = "";

    private static final class DefectiveBank extends Bank {
        DefectiveBank(Path store) throws IOException {
            super(store, ACCOUNTS);
        }

        @Override
        protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
            if (new String(command, UTF_8).equals("defect")) {
                throw new AssertionError("a defect");
            }
            return super.apply(db, index, command);
        }
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    private RaftHost start(DiskStateMachine.Opener<Bank> banks, String... commands) throws IOException {
        peer = peer.isEmpty() ? Ports.reserveAddress() : peer;
        RaftHost host = RaftHost.open(
                directory.resolve("data"),
                CLUSTER,
                1,
                new TcpTransport(CLUSTER, 1, peer, TcpOptions.defaults()),
                HostOptions.builder().raiseVersionOnRequest(true).build());
        open.add(host);
        RaftGroup<Bank> group = host.groupOnDisk(1, banks, Map.of(1L, peer));
        at = "--at=127.0.0.1:" + AdminPort.open(host, "127.0.0.1:0").port();
        for (String command : commands) {
            group.withTimeout(Await.PATIENCE).propose(command.getBytes(UTF_8)).join();
        }
        return host;
    }

    @Test
    void results_are_tables_or_json_with_ids_as_strings() throws IOException {
        start(Bank::new, "open a 5 Ada");
        assertThat(Call.of("members", at).succeeded().out().lines().map(line -> line.replaceAll(" +", " ")))
                .containsExactly("ID ADDRESS ROLE CONDITION LAG VERSION CODE", "1 " + peer + " leader SOUND 0 2 2");
        assertThat(Call.of("status", at, "--json").succeeded().out())
                .contains("\"cluster\":\"" + CLUSTER + "\"", "\"version\":2");
        assertThat(Call.of("health", at, "--json").succeeded().column("state")).containsExactly("READY");
        assertThat(Call.of("health", at, "--json").column("condition")).containsExactly("SOUND");
        assertThat(Call.of("rescue", "--help").succeeded().out()).contains("--report", "Exit codes");
    }

    @Test
    void inspect_describes_a_backup() throws IOException {
        start(Bank::new, "open a 5 Ada");
        Path file = directory.resolve("backup");
        String taken = Call.of("backup", at, file).succeeded().out();

        assertThat(Call.of("inspect", file).succeeded().out()).isEqualTo(taken);
    }

    @Test
    void each_wrong_argument_is_named() throws IOException {
        RaftHost host = start(Bank::new, "open a 5 Ada");
        Path data = directory.resolve("data");
        Path text = Files.writeString(directory.resolve("text"), "no backup");
        Call.of().failed(2, "Missing required subcommand");
        Call.of("membres").failed(2, "keel-tool members");
        Call.of("members", "--jsno").failed(2, "--json");
        Call.of("members", "--at", "db-0").failed(2, "invalid address \"db-0\"");
        Call.of("members", "--at", "http://127.0.0.1:7200").failed(2, "expected host:port");
        Call.of("members", "--at", Ports.reserveAddress()).failed(3, "nothing listens there");
        Call.of("members", "--at", peer).failed(3, "a port for members or clients");
        Call.of("members", at, "--group", "2").failed(1, "has not started group 2");
        Call.of("members", at, "--keystore", text).failed(2, "as a PKCS12 file");
        Call.of("add", at, "4").failed(2, "ADDRESS");
        Call.of("add", at, "four", "127.0.0.1:1").failed(2, "'four' is not a long");
        Call.of("add", at, "4", "db-3").failed(1, "invalid address \"db-3\"");
        Call.of("remove", at, "7").failed(1, "no member is \"7\"; the members are [1 at " + peer);
        Call.of("remove", at, peer, "--yes").failed(1, "is the last voter");
        Call.of("raise-version", at, "3").failed(1, "supports only version 2");
        Call.of("raise-version", at, "1").failed(1, "cannot be lowered");
        Call.of("backup", at, directory.resolve("missing/backup")).failed(1, "does not exist");
        Call.of("backup", at, text).failed(1, "is not a backup");
        Call.of("inspect", directory).failed(1, "is not the directory of a member");
        Call.of("inspect", text).failed(1, "not a backup of keel-host");
        Call.of("rescue", text).failed(1, "is not a directory");
        Call.of("members", at, "--timeout=0").failed(2, "at least 1");
        Call.of("members", "--at= ,").failed(2, "no address");
        Call.of("inspect", data).failed(1, "is already open");
        Call.of("restore", directory.resolve("new"), "--backup", text, "--members", peer, "--address", peer)
                .failed(2, "--new-cluster");
        Call.of(
                        "restore",
                        directory.resolve("new"),
                        "--backup",
                        text,
                        "--members",
                        peer,
                        "--address",
                        "127.0.0.1:1",
                        "--new-cluster")
                .failed(2, "is not among");
        Call.of(
                        "restore",
                        directory.resolve("new"),
                        "--backup",
                        text,
                        "--members",
                        peer,
                        "--address",
                        peer,
                        "--new-cluster")
                .failed(1, "not a backup of keel-host");
        host.close();
        Call.of("health", at).failed(3, "nothing listens there");
        Call.of("rescue", data).failed(1, "no member is lost");
        Call.of("rescue", data, "--report", text).failed(1, "not the whole text");
    }

    @Test
    void a_failed_migration_is_explained_and_not_repeated_at_the_next_member() throws IOException {
        start(store -> new Bank(store, Bank.ACCOUNTS), "open a 5 Ada", "open b 7 Ada")
                .close();
        RaftHost host = start(
                store -> new Bank(store, Bank.ACCOUNTS, "CREATE UNIQUE INDEX owners ON accounts (owner)"),
                "open c 1 Bob");
        String both = at + ",127.0.0.1:" + AdminPort.open(host, "127.0.0.1:0").port();

        Call.typing("no\n", "raise-version", both, "2").failed(4, "nothing was changed");
        Call raise = Call.of("raise-version", both, "2", "--yes");

        raise.failed(1, "UNIQUE constraint failed");
        assertThat(raise.err()).containsOnlyOnce("127.0.0.1");
        Call.untilSuccess(() -> Call.of("health", at));
    }

    @Test
    void a_command_that_ends_the_group_leaves_a_backup_and_a_way_forward() throws Exception {
        RaftHost first = start(store -> new Bank(store, Bank.ACCOUNTS), "open a 5 Ada", "open b 7 Ada", "open c 1 Bob");
        Path current = directory.resolve("current");
        Call.of("backup", at, current).succeeded();
        first.close();
        assertThatThrownBy(() -> start(DefectiveBank::new, "defect")).hasMessageContaining("stopped");
        Await.that("the end of the group", () -> Call.of("health", at).out().contains("a defect"));
        assertThat(Call.of("health", at).out()).contains("STOPPED");
        Path backup = directory.resolve("backup");
        Call.of("backup", at, current).failed(1, "choose another name");
        Call.of("backup", at, backup).failed(1, "may lack acknowledged commands");
        close();

        start(Bank::new, "transfer a c 1").close();

        Path restored = directory.resolve("restored");
        long cluster = Long.parseLong(Call.of(
                        "restore",
                        restored,
                        "--backup",
                        backup,
                        "--members",
                        "1=" + peer,
                        "--address",
                        peer,
                        "--new-cluster",
                        "--json")
                .succeeded()
                .column("cluster")
                .get(0));
        try (RaftHost host = RaftHost.open(
                restored,
                cluster,
                1,
                new TcpTransport(cluster, 1, peer, TcpOptions.defaults()),
                HostOptions.defaults())) {
            RaftGroup<Bank> old = host.groupOnDisk(1, store -> new Bank(store, Bank.ACCOUNTS), Map.of(1L, peer));
            assertThat(old.withTimeout(Await.PATIENCE)
                            .read(bank -> bank.balance("cash"))
                            .join())
                    .isEqualTo(-13);
        }
    }

    @Test
    void beyond_loopback_the_port_needs_tls_and_the_tool_a_trusted_certificate() throws Exception {
        RaftHost host = start(Bank::new, "open a 5 Ada");
        assertThatThrownBy(() -> AdminPort.open(host, "0.0.0.0:0")).hasMessageContaining("only on a loopback address");
        KeyStore key = Certificates.make(directory, "operator", "localhost,ip:127.0.0.1");
        Certificates.make(directory, "stranger", "localhost,ip:127.0.0.1");
        SSLContext context = Certificates.context(key, key);
        String secured = "--at=127.0.0.1:"
                + AdminPort.open(host, "127.0.0.1:0", () -> context).port();
        System.setProperty("KEEL_STORE_PASSWORD", "changeit");

        Call.of("status", secured, "--keystore", directory.resolve("operator")).succeeded();
        Call.of("status", secured).failed(1, "needs TLS and a certificate");
        Call.of(
                        "status",
                        secured,
                        "--keystore",
                        directory.resolve("stranger"),
                        "--truststore",
                        directory.resolve("operator"))
                .failed(3, "the member refuses the operator's certificate");
        Call.of("status", secured, "--keystore", directory.resolve("stranger"))
                .failed(3, "the tool refuses the member's certificate");
        Call.of("status", at, "--keystore", directory.resolve("operator")).failed(3, "may have no TLS");

        KeyStore other = KeyStore.getInstance("PKCS12");
        other.load(null, null);
        Call.of("status", secured, "--keystore", directory.resolve("operator"), "--truststore", save(other))
                .failed(2, "has no certificate that Java trusts");
        other.setCertificateEntry("authority", key.getCertificate("operator"));
        Call.of("status", secured, "--keystore", save(other)).failed(2, "has no private key");

        SSLContext misnamed = Certificates.context(Certificates.make(directory, "other", "other.example"), key);
        Call.of(
                        "status",
                        "--at=127.0.0.1:"
                                + AdminPort.open(host, "127.0.0.1:0", () -> misnamed)
                                        .port(),
                        "--keystore",
                        directory.resolve("operator"),
                        "--truststore",
                        directory.resolve("other"))
                .failed(3, "the certificate is for [other.example]");
    }

    private Path save(KeyStore store) throws Exception {
        Path file = directory.resolve("saved.p12");
        try (var out = Files.newOutputStream(file)) {
            store.store(out, "changeit".toCharArray());
        }
        return file;
    }
}
