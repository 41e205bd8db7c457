package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;

import bank.Bank;
import bank.BankServer;
import dev.keelraft.host.AdminPort;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.fixtures.Release;
import dev.keelraft.host.tcp.ClientPort;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real processes with a {@link RaftNode} on keel-sqlite go from the last release to this build, under load. Each answer
 * shows {@link Customers} whether a transfer was lost or doubled. The tool of each version works at the ports of the
 * other version; {@code HostChaosTest} checks that for the clients.
 */
@LongRun
class RollingUpgradeTest {
    private static final Release OLD = Release.V0_4_0;
    private static final Release NEW = Release.THIS_BUILD;
    private static final int PODS = 3;

    /** The bank with so short a log that a new member needs a snapshot. It may only use what both versions have. */
    static final class Pod {
        public static void main(String[] arguments) throws IOException {
            Release.printSources();
            RaftNode<Bank> node = RaftNode.builder(
                            BankServer.CLUSTER, Path.of(arguments[0]), arguments[1], List.of(arguments[2]))
                    .options(HostOptions.builder()
                            .raiseVersionOnRequest(true)
                            .snapshotLogBytes(2_000)
                            .build())
                    .startOnDisk(StatefulSet.Pod::openBank);
            Runtime.getRuntime().addShutdownHook(new Thread(node::close));
            ClientPort.open(node.host(), arguments[3], TcpOptions.defaults())
                    .serve(node.group(), (bank, query) -> query);
            AdminPort.open(node.host(), arguments[4]);
            node.ended().join();
        }

        private Pod() {}
    }

    private interface Tool {
        Call run(Object... arguments);
    }

    private final Path directory;
    private final StatefulSet set;
    private final Tool oldTool;

    RollingUpgradeTest(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException {
        this.directory = directory;
        set = new StatefulSet(directory, Pod.class);
        oldTool = new ReleasedTool(OLD, directory)::run;
    }

    @AfterEach
    void stop() {
        set.close();
    }

    @Test
    void nodes_are_upgraded_and_replaced_in_a_mixed_group_and_lose_nothing() throws IOException {
        startMissingPods(OLD);
        try (Customers customers = new Customers(
                BankServer.CLUSTER,
                IntStream.range(0, PODS).mapToObj(set::forClients).toList())) {
            operate(Call::of, "of-old-members");
            Call.of("raise-version", "2", "--yes", set.at()).failed(1, set.address(0));
            customers.await(200);

            set.end(0, false);
            startMissingPods(NEW);
            checkStore(0, customers);
            // An old leader admits a new process, and then that process admits an old one.
            checkStore(2, customers);
            replace(1, NEW, customers);
            replace(2, OLD, customers);
            // The new code also recovers what the old code leaves in a crash.
            set.end(2, true);
            startMissingPods(NEW);
            checkStore(2, customers);

            operate(oldTool, "of-new-members");
            assertThat(oldTool.run("raise-version", "2", "--yes", "--json", set.at())
                            .succeeded()
                            .column("version"))
                    .containsOnly("2");
            for (int pod = 0; pod < PODS; pod++) {
                checkStore(pod, customers);
                OLD.assertLoadedIn(Files.readString(set.log(pod, OLD)));
                NEW.assertLoadedIn(Files.readString(set.log(pod, NEW)));
            }
            set.end(0, false);
            oldTool.run("remove", set.address(0), "--yes", set.at()).succeeded();
            set.awaitReady();
            customers.awaitSome();
            customers.pause();
            System.out.println("RollingUpgradeTest: " + customers.transfers() + " transfers, none lost or doubled");
        }
    }

    /** Returns the ids of all members when they are ready. The new image has a new schema too. */
    private List<String> startMissingPods(Release release) throws IOException {
        set.release = release;
        set.image = release == OLD ? 1 : 2;
        set.scale(PODS);
        return set.awaitReady();
    }

    /** Examines the group with a tool, makes pod 0 the leader, and takes a backup that this build must restore. */
    private void operate(Tool tool, String name) {
        List<String> ids = set.awaitReady();
        Call.untilSuccess(() -> tool.run("transfer", set.address(0), set.at()));
        for (String command : List.of("status", "health")) {
            assertThat(tool.run(command, "--json", "--at", set.forOperators(1)).column("member"))
                    .as(command)
                    .containsExactly(ids.get(1));
        }
        assertThat(tool.run("members", "--json", set.at()).column("id")).containsExactlyInAnyOrderElementsOf(ids);
        Path backup = directory.resolve("backup-" + name);
        tool.run("backup", backup, set.at()).succeeded();
        Call.of(
                        "restore",
                        directory.resolve("restore-" + name),
                        "--backup=" + backup,
                        "--members=" + set.initialMembers(),
                        "--address=" + set.address(0),
                        "--new-cluster")
                .succeeded();
    }

    private void replace(int pod, Release release, Customers customers) throws IOException {
        List<String> others = new ArrayList<>(set.awaitReady());
        String lost = others.remove(pod);
        set.loseVolume(pod);
        assertThat(startMissingPods(release)).containsAll(others).doesNotContain(lost);
        checkStore(pod, customers);
        assertThat(set.log(pod, release)).content().contains("snapshot of the leader installed");
    }

    /** Makes a pod the leader, so that the balances in the answers come from its store. */
    private void checkStore(int pod, Customers customers) {
        set.transferLeadership(pod);
        customers.awaitSome();
    }
}
