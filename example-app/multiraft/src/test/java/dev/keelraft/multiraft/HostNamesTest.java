package dev.keelraft.multiraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With TLS, a caller compares the certificate with a host name that has an underscore, as Docker Compose makes. */
@LongRun
class HostNamesTest {
    private static final String PASSWORD = "secret";

    /* keytool takes an underscore only in the common name. The IP address makes each certificate valid for the caller. */
    @ParameterizedTest
    @CsvSource({
        "shop_db_1,          shop_db_1, '',               connected",
        "Shop_DB_1.,         shop_db_1, '',               connected",
        "db_1.shop.test,     other,     dns:*.shop.test,  connected",
        "shop_db_2,          shop_db_1, '',               not for shop_db_2",
        "db_1.a.shop.test,   other,     dns:*.shop.test,  not for db_1.a.shop.test",
        "shop_db_1,          shop_db_1, dns:other.test,   not for shop_db_1",
        "shop-db-2,          shop-db-1, '',               No name matching shop-db-2"
    })
    void a_name_is_reached_only_with_its_certificate(
            String host, String commonName, String otherName, String result, @TempDir Path directory) throws Exception {
        String keys = directory.resolve("keys.p12").toString();
        String names = "san=ip:127.0.0.1" + (otherName.isEmpty() ? "" : "," + otherName);
        run(
                "keytool",
                "-genkeypair",
                "-keyalg",
                "EC",
                "-dname",
                "CN=" + commonName,
                "-ext",
                names,
                "-keystore",
                keys,
                "-storepass",
                PASSWORD);
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost " + host + "\n");

        // A JVM reads its file of hosts only if it is started with it.
        String output = run(
                "java",
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                Processes.class.getName(),
                directory.toString(),
                host);

        assertThat(output.lines().filter(line -> line.startsWith("result: ")))
                .singleElement()
                .asString()
                .contains(result);
    }

    private static String run(String program, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.addFirst(
                Path.of(System.getProperty("java.home"), "bin", program).toString());
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.waitFor()).as(output).isZero();
            return output;
        } finally {
            process.destroyForcibly();
        }
    }

    /** Lets a second process call a founder at a host name, and prints the result. */
    static final class Processes {
        private Processes() {}

        public static void main(String[] arguments) throws Exception {
            Path directory = Path.of(arguments[0]);
            KeyStore store = KeyStore.getInstance(directory.resolve("keys.p12").toFile(), PASSWORD.toCharArray());
            KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
            keys.init(store, PASSWORD.toCharArray());
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            try (LogLines log = new LogLines();
                    LocalCluster cluster = new LocalCluster(directory, 2, true)) {
                cluster.founders.put(1, arguments[1] + ":" + Ports.reserve());
                cluster.start(1, cluster.builder(1).tls(context));
                cluster.start(2, cluster.builder(2).tls(context));
                String failure = "cannot reach process 1 at " + cluster.founders.get(1) + ": the TLS handshake";
                Await.that(
                        "a result",
                        () -> !log.with(failure).isEmpty()
                                || cluster.status(1).stores().containsKey(2));
                System.out.println(
                        "result: " + log.with(failure).stream().findFirst().orElse("connected"));
            }
        }
    }
}
