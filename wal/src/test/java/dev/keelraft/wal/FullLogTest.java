package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.Readys;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.SteadyLog.Member;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Tests the ways out of a full log. The disk has no byte left, not even for a snapshot file. */
class FullLogTest {
    private static final WalOptions OPTIONS = Driver.smallOptions(1).withSegmentBytes(64 << 10);

    private static SteadyLog full(int groups, boolean ownThread, boolean restarts) {
        SteadyLog log = new SteadyLog(groups, ownThread ? OPTIONS.onItsOwnThread() : OPTIONS);
        for (int i = 0; i < 400; i++) {
            log.members.get(i % groups).append(3, 300);
        }
        log.files.limit(log.files.used());
        fill(log.members.get(0));
        if (restarts) {
            log.restart();
            fill(log.members.get(0));
        }
        return log;
    }

    private static void fill(Member member) {
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 10_000; i++) {
                        member.append(3, 0);
                    }
                })
                .isInstanceOf(WalSpaceExhausted.class);
    }

    private static void checkAppendsAgain(SteadyLog log) {
        log.wal.sync();
        log.members.forEach(member -> member.append(1, 500));
        log.restart();
        log.readAll(1000, false);
    }

    @Property
    void snapshots_of_applied_entries_may_overtake_their_commit_index(
            @ForAll boolean many, @ForAll boolean ownThread, @ForAll boolean restarts) {
        SteadyLog log = full(many ? 100 : 1, ownThread, restarts);
        log.members.forEach(member -> member.compact(member.last()));
        checkAppendsAgain(log);
    }

    @Property
    void snapshots_that_free_nothing_leave_space_for_the_one_that_does(
            @ForAll boolean many, @ForAll boolean keepsTail) {
        SteadyLog log = new SteadyLog(many ? 40 : 1, OPTIONS);
        log.members.forEach(member -> member.append(100, many ? 0 : 500));
        log.files.limit(log.files.used() + 200_000);
        assertThatThrownBy(() -> {
                    for (int index = 101; index < 10_000; index++) {
                        log.wal.append(Readys.of(HardState.EMPTY, Snapshot.NONE, List.of(Entry.empty(1, index))));
                    }
                })
                .isInstanceOf(WalSpaceExhausted.class);
        assertThatThrownBy(() -> {
                    for (int index = 1; index < 90; index++) {
                        for (Member member : log.members) {
                            member.compact(index);
                        }
                    }
                })
                .isInstanceOf(WalSpaceExhausted.class);

        for (Member member : log.members) {
            long last = member.storage().lastIndex() - (keepsTail && member.group == 0 ? 1 : 0);
            log.wal.compact(member.group, new Snapshot(last, 1, Driver.MEMBERS, new byte[0]), log.marker, last);
            member.forget(last);
            member.term++;
        }
        checkAppendsAgain(log);
    }

    @Property
    void snapshots_of_leaders_replace_a_full_log(
            @ForAll boolean many, @ForAll boolean ownThread, @ForAll boolean restarts) {
        SteadyLog log = full(many ? 100 : 1, ownThread, restarts);
        Snapshot sent = new Snapshot(100_000, 1, Driver.MEMBERS, new byte[0]);
        for (Member member : log.members) {
            log.wal.append(member.group, Readys.of(new HardState(1, 0, sent.index()), sent, List.of()), log.marker);
            member.forget(sent.index());
        }
        checkAppendsAgain(log);
    }

    @Example
    void only_the_overtaken_readys_may_have_a_lower_commit_index() {
        SteadyLog log = full(1, false, false);
        Member member = log.members.get(0);
        long applied = member.last();
        member.compact(applied);

        assertThatThrownBy(() -> log.wal.append(commit(applied - 4))).hasMessageContaining("goes back");
        log.wal.append(commit(applied - 2));
        log.wal.append(commit(applied - 1));
        assertThat(member.storage().hardState()).isEqualTo(new HardState(2, 7, applied));
        log.wal.append(commit(applied));
        assertThatThrownBy(() -> log.wal.append(commit(applied - 1))).hasMessageContaining("goes back");
    }

    private static Ready commit(long index) {
        return Readys.of(new HardState(2, 7, index), Snapshot.NONE, List.of());
    }

    @Example
    void a_log_that_has_space_again_refuses_a_snapshot_after_its_commit_index() {
        SteadyLog log = full(1, false, false);
        Member member = log.members.get(0);
        log.files.limit(Long.MAX_VALUE);
        member.append(1, 0);
        assertThatThrownBy(() -> member.compact(member.last())).isInstanceOf(WalAppendRefused.class);
    }

    @Example
    void a_refused_append_does_not_repeat_the_reads_of_the_one_before() {
        SteadyLog log = full(100, false, false);
        assertThat(log.files.count(() -> fill(log.members.get(0))).reads).isZero();
    }

    @Property
    void no_copies_begin_that_cannot_free_their_segment(@ForAll boolean hasPreparer) {
        SteadyLog log = new SteadyLog(2, OPTIONS, hasPreparer);
        Member busy = log.members.get(0);
        for (int i = 0; i < 600 || log.wal.remainingBytes() / 10_000 != 3; i++) {
            log.members.get(i < 50 ? 1 : 0).append(1, 1000);
        }
        log.files.limit(log.files.used() + 20_000);
        log.files.runJobs();
        if (hasPreparer) {
            log.files.limit(Long.MAX_VALUE); // As under a quota, only the preparation has found no space.
        }
        long before = log.wal.remainingBytes();

        busy.compact(busy.commit);
        log.wal.sync();
        log.wal.sync();
        assertThat(log.wal.remainingBytes()).isGreaterThan(before - 500);

        log.files.limit(Long.MAX_VALUE);
        log.wal.prepareSpare();
        log.files.runJobs();
        assertThat(log.files.count(log.wal::sync).freedSegments).isGreaterThan(5);
    }

    /** The recipe of {@code wal/docs/disk-space.md} for a loop that holds a refused Ready. */
    @Example
    void the_plain_loop_describes_its_snapshot_itself() {
        SteadyLog log = new SteadyLog(1, OPTIONS);
        Wal wal = log.wal;
        RawNode node = RawNode.bootstrap(RaftConfig.builder(1, new Random(1)).build(), wal.storage(), List.of(1L));
        log.files.limit(300_000);
        ConfState members = ConfState.of(List.of(1L));
        long appliedIndex = 0;
        int refusals = 0;
        for (int i = 0; i < 2000; i++) {
            node.tick();
            var _ = node.propose(new byte[1000]);
            if (!node.hasReady()) {
                continue;
            }
            Ready ready = node.ready();
            try {
                wal.append(ready);
            } catch (WalSpaceExhausted full) {
                refusals++;
                Snapshot snapshot = new Snapshot(appliedIndex, wal.storage().term(appliedIndex), members, new byte[0]);
                wal.compact(0, snapshot, log.marker, appliedIndex);
                wal.append(ready);
            }
            wal.sync();
            for (Entry entry : ready.committedEntries()) {
                appliedIndex = entry.index();
                if (entry.type().isConfChange()) {
                    node.applyConfChange(entry);
                }
            }
            node.advance(ready);
        }
        assertThat(refusals).isGreaterThan(3);
        assertThat(appliedIndex).isGreaterThan(1900);
    }
}
