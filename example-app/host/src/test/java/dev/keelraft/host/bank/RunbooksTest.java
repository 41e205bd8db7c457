package dev.keelraft.host.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.host.Health;
import dev.keelraft.host.Rescue;
import dev.keelraft.host.bank.BankMember.Store;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runbooks of {@code example-app/host/docs/how-to/recover.md} from Java, with the bank in real processes, and {@link Customers}
 * in this one. A supervisor restarts each process that ends.
 */
@LongRun
class RunbooksTest {
    /** About 200 transfers, so that members that were away need snapshots. */
    private static final int SHORT_LOG = 16_000;

    private static final int SEGMENT_BYTES = 4 << 20;
    private static final String HAS_LOST_DATA = "knows that it has taken part";
    private static final String AUDITED = "-Dbank.audited=true";

    @TempDir
    Path directory;

    private BankProcesses bank(Store store, long logBytes, String... options) throws IOException {
        List<String> all = Stream.concat(Stream.of("-Xmx256m", "-Dbank.segment=" + SEGMENT_BYTES), Stream.of(options))
                .toList();
        return new BankProcesses(directory, BankMember.class, all, store, logBytes);
    }

    private static void add(BankProcesses bank, int asked, int... members) throws IOException {
        for (int member : members) {
            bank.start(member);
        }
        for (int member : members) {
            bank.ask(asked, "add " + member + " " + bank.addressOf(member));
            bank.await(member, Health.State.READY);
        }
    }

    private static List<Integer> othersThan(int member) {
        return List.of(member % 3 + 1, (member + 1) % 3 + 1);
    }

    private static void awaitInLog(BankProcesses bank, int member, String text) {
        Await.that(
                "\"" + text + "\" in the log of member " + member,
                BankProcesses.POLL_PAUSE,
                () -> bank.logOf(member).contains(text));
    }

    @Test
    void a_lost_member_is_replaced() throws IOException {
        try (BankProcesses bank = bank(Store.ROCKSDB, SHORT_LOG).startThree();
                Customers customers = new Customers(bank.connect())) {
            customers.awaitSome();
            int lost = bank.leader();
            bank.loseDisk(lost);
            awaitInLog(bank, lost, HAS_LOST_DATA);
            customers.awaitSome();

            bank.kill(lost);
            bank.ask(lost % 3 + 1, "remove " + lost);
            add(bank, lost % 3 + 1, 4);

            assertThat(Long.parseLong(bank.ask(4, "snapshots"))).isPositive();
            bank.crash(bank.members());
            customers.check("lost member", bank);
        }
    }

    @Test
    void the_last_member_is_rescued_and_refuses_the_lost_ones() throws IOException {
        try (BankProcesses bank = bank(Store.MVSTORE, SHORT_LOG).startThree();
                Customers customers = new Customers(bank.connect())) {
            customers.awaitSome();
            // The leader has each transfer that was acknowledged.
            int last = bank.leader();
            List<Integer> wiped = othersThan(last);
            int lost = wiped.get(0);
            Path old = bank.loseDisk(lost);
            bank.loseDisk(wiped.get(1));
            wiped.forEach(member -> awaitInLog(bank, member, HAS_LOST_DATA));

            // The operator is late with step 1, and a wiped member restarts while no member can tell it of its loss.
            bank.kill(wiped.get(1));
            bank.stop(last);
            CompletableFuture<?> restarted = bank.awaitRestart(lost).ended();
            Await.that("the end of the wiped member", restarted::isDone);
            bank.kill(lost);
            Rescue plan = Rescue.plan(
                    bank.directoryOf(last), bank.cluster(), last, Set.of((long) lost, (long) wiped.get(1)), List.of());
            assertThat(plan.toString()).contains("THIS MEMBER RESCUES IT. The voters [1, 2, 3] become [" + last + "]");
            plan.apply();
            bank.start(last);
            StoreDirectories.delete(bank.directoryOf(lost));
            Files.move(old, bank.directoryOf(lost));
            bank.start(lost);
            awaitInLog(bank, last, "member " + lost + " was given up in a rescue");
            bank.kill(lost);
            add(bank, last, 4, 5);

            customers.check("lost majority", bank);
        }
    }

    @Test
    void all_members_get_new_addresses() throws IOException {
        try (BankProcesses bank = bank(Store.MVSTORE, SHORT_LOG).startThree();
                Customers customers = new Customers(bank.connect())) {
            customers.awaitSome();

            bank.move();
            bank.crash(bank.members());

            Await.that(
                    "the new addresses",
                    BankProcesses.POLL_PAUSE,
                    () -> bank.upTo(3).values().stream().allMatch(bank.ask(1, "status")::contains));
            customers.check("new addresses", bank);
        }
    }

    @Test
    void a_member_that_differs_is_found_and_replaced() throws IOException {
        try (BankProcesses bank = bank(Store.MVSTORE, SHORT_LOG, AUDITED)) {
            bank.start(1);
            bank.start(2);
            bank.start(3, "-Dbank.flawed=true");
            try (Customers customers = new Customers(bank.connect())) {
                // A snapshot of another member would mend it, and one of its own would spread the flaw.
                bank.members().forEach(member -> bank.await(member, Health.State.READY));
                customers.propose("audit").join();
                Await.that(
                        "the comparisons",
                        BankProcesses.POLL_PAUSE,
                        () -> bank.ask(3, "differing").equals("[1, 2]")
                                && bank.ask(1, "differing").equals("[3]"));

                bank.stop(3);
                bank.ask(1, "remove 3");
                add(bank, 1, 4);

                assertThat(bank.ask(4, "balance auditor")).isEqualTo("0");
                customers.check("members that differ", bank);
            }
        }
    }

    @Test
    void a_member_with_a_full_disk_goes_on_when_it_has_room() throws IOException {
        try (BankProcesses bank = bank(Store.HEAP, 1 << 30)) {
            Path disk = Files.createDirectory(bank.directoryOf(1));
            assumeTrue(
                    runs("mount", "-t", "tmpfs", "-o", "size=24m", "keel-full", disk.toString()),
                    "only root on Linux may mount a small disk");
            try (Customers customers = new Customers(bank.startThree().connect())) {
                bank.await(1, Health.State.READY);
                Path filler = disk.resolve("filler");
                assertThatThrownBy(() -> fill(filler)).hasMessageContaining("No space left");
                // The log has its next segment already.
                for (int megabytes = 0; megabytes < 6; megabytes++) {
                    customers.propose("x".repeat(1_000_000)).join();
                }
                bank.await(1, Health.State.DISK_FULL);
                customers.awaitSome();

                Files.delete(filler);
                bank.await(1, Health.State.READY);

                customers.check("full disk", bank);
            } finally {
                assertThat(runs("umount", "--lazy", disk.toString())).isTrue();
            }
        }
    }

    private static void fill(Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            for (int megabytes = 0; megabytes < 30; megabytes++) {
                out.write(new byte[1 << 20]);
            }
        }
    }

    private static boolean runs(String... command) {
        try {
            return new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .onExit()
                            .join()
                            .exitValue()
                    == 0;
        } catch (IOException e) {
            return false;
        }
    }
}
