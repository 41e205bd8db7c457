package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.testsupport.Checkout;
import dev.keelraft.wal.internal.directory.Layout;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows "The last copy" in docs/tools.md for a state on disk, whose snapshots are empty files. */
class LastCopyOfStateOnDiskTest {
    private static final Layout LAYOUT = Layout.in(Driver.DATA);
    private static final long SELF = Driver.IDENTITY.memberId();
    private static final int GROUP = 1;

    private final SteadyLog log = new SteadyLog(2, Driver.smallOptions(1).withSegmentBytes(64 << 10));
    private final Store store = new Store();

    /** A database that keeps the indexes of its commands. Only {@link #commit} changes what is durable. */
    private static final class Store {
        final List<Long> commands = new ArrayList<>();
        private final List<Long> pending = new ArrayList<>();
        private Applied applied = Applied.NOTHING;

        Applied applied() {
            return applied;
        }

        void apply(Entry entry) {
            pending.add(entry.index());
        }

        void commit(Applied next) {
            commands.addAll(pending);
            pending.clear();
            applied = next;
        }
    }

    /** Begins the log of a rescued group again, after its state. Repeat an interrupted call. */
    private static void keepState(Wal wal, long group, Store store, PreparedSnapshot empty) {
        WalStorage log = wal.storage(group);
        long index = store.applied().index();
        while (index < log.lastIndex()) {
            for (Entry entry : log.entries(index + 1, log.lastIndex() + 1, 1 << 20)) {
                if (entry.type() == EntryType.NORMAL && entry.data().length > 0) {
                    store.apply(entry);
                }
                index = entry.index();
            }
        }
        ConfState alone = ConfState.of(List.of(wal.identity().memberId()));
        store.commit(new Applied(index, alone)); // durable, and atomic with the commands
        Snapshot first = new Snapshot(index, log.hardState().term() + 1, alone, new byte[0]);
        wal.appendRemoval(group);
        wal.recreate(group);
        wal.begin(group, first, empty);
    }

    /* The log has 30 entries, and the state those up to an index. */
    private void damageAndRescue(long compacted, long damaged, long applied) {
        log.members.get(0).append(1, 10);
        SteadyLog.Member member = log.members.get(GROUP);
        long offset = 0;
        for (int index = 1; index <= 30; index++) {
            if (index == damaged) {
                log.wal.sync();
                offset = verdict().endPosition();
            }
            member.append(1, 100);
            if (index == compacted + 1 && compacted > 0) {
                member.compact(compacted);
            }
        }
        log.wal.close();
        store.commands.addAll(upTo(applied));
        store.commit(new Applied(applied, Driver.MEMBERS));
        log.files.flip(LAYOUT.segment(1), 8 * (offset + 100));
        WalRepair repair = new WalRepair(log.files, LAYOUT, WalProgress.NONE, log.options);
        repair.cut(verdict().cutPosition());
        repair.rescue(Driver.IDENTITY);
        log.restart();
    }

    private WalVerdict verdict() {
        return Driver.inspect(log.files).readLocked().verdict();
    }

    private static List<Long> upTo(long index) {
        return LongStream.rangeClosed(1, index).boxed().toList();
    }

    @ParameterizedTest
    @CsvSource({
        "10, 20, 29, 29", // The state is far ahead of the cut log.
        "10, 20, 21, 21", // The state ends among the entries of the rescue.
        "10, 20, 15, 19", // The log has commands that the state lacks.
        "0, 1, 29, 29" // The cut has removed the group.
    })
    void the_member_leads_with_all_commands_of_its_state_and_its_log(
            long compacted, long damaged, long applied, long kept) {
        damageAndRescue(compacted, damaged, applied);
        keepState(log.wal, GROUP, store, log.marker);
        assertLeadsWith(kept);
    }

    @Test
    void the_step_can_be_repeated_after_a_power_loss_at_any_point() {
        Throwable interrupted;
        int operation = 0;
        do {
            LastCopyOfStateOnDiskTest run = new LastCopyOfStateOnDiskTest();
            SteadyLog lost = run.log;
            run.damageAndRescue(10, 20, 15);
            lost.files.powerOffAt(lost.files.operations() + ++operation, new Random(operation));
            interrupted = catchThrowable(() -> keepState(lost.wal, GROUP, run.store, lost.marker));
            lost.files.crash(new Random(operation), Damage.NONE);
            lost.files.powerOffAt(Integer.MAX_VALUE, new Random(operation));
            lost.wal = Driver.open(lost.files, lost.options);
            keepState(lost.wal, GROUP, run.store, lost.prepare(lost.wal.newSnapshotFile()));
            run.assertLeadsWith(19);
        } while (interrupted != null);
        assertThat(operation).isGreaterThan(2);
    }

    @Test
    void the_page_quotes_the_tested_code() throws IOException {
        String page = Files.readString(Checkout.ROOT.resolve("wal/docs/tools.md"));
        int start = page.indexOf("/**", page.indexOf("### The last copy of a state on disk"));
        assertThat(Files.readString(
                        Checkout.ROOT.resolve("wal/src/test/java/dev/keelraft/wal/LastCopyOfStateOnDiskTest.java")))
                .containsIgnoringWhitespaces(page.substring(start, page.indexOf("```", start)));
    }

    private void assertLeadsWith(long kept) {
        log.restart();
        WalStorage storage = log.wal.storage(GROUP);
        assertThat(store.commands).isEqualTo(upTo(kept));
        assertThat(storage.firstIndex())
                .as("a new member gets the state, and no older entries")
                .isEqualTo(store.applied().index() + 1);
        RawNode node = RawNode.restart(RaftConfig.builder(SELF, new Random(1)).build(), storage, store.applied());
        node.campaign();
        while (node.hasReady()) {
            Ready ready = node.ready();
            log.wal.append(GROUP, ready);
            log.wal.sync();
            node.advance(ready);
        }
        assertThat(node.status().softState().role()).isEqualTo(RaftRole.LEADER);
        assertThat(storage.hardState().commit()).isGreaterThan(store.applied().index());
    }
}
