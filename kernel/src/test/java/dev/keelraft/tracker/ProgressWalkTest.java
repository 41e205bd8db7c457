package dev.keelraft.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ProgressState;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;

/** Compares a leader's progress of one peer with a simple model that keeps lists, under calls in random order. */
class ProgressWalkTest {
    private enum Kind {
        SEND,
        ACKNOWLEDGED,
        REJECTED,
        HEARTBEAT_SENT,
        HEARTBEAT_ANSWERED,
        SNAPSHOT_SENT,
        SNAPSHOT_REPORTED,
        UNREACHABLE,
        QUORUM_CHECKED
    }

    /** One event; its kind defines the meaning of the numbers. */
    record Event(Kind kind, int a, int b) {}

    /** The simple model: the appends in flight are a list, and every rule is written out where it applies. */
    private static final class Model {
        final int messagesMax;
        final long bytesMax;
        ProgressState state = ProgressState.PROBE;
        long match;
        long next;
        long sentCommit;
        long pendingSnapshot;
        boolean active;
        boolean paused;
        final List<long[]> inFlight = new ArrayList<>();

        Model(long next, int messagesMax, long bytesMax) {
            this.next = next;
            this.messagesMax = messagesMax;
            this.bytesMax = bytesMax;
        }

        boolean isFull() {
            return inFlight.size() >= messagesMax || bytesInFlight() >= bytesMax;
        }

        long bytesInFlight() {
            return inFlight.stream().mapToLong(append -> append[1]).sum();
        }

        boolean isPaused() {
            return state == ProgressState.SNAPSHOT || paused;
        }

        void enter(ProgressState to, long newNext) {
            state = to;
            next = newNext;
            paused = false;
            pendingSnapshot = 0;
            inFlight.clear();
        }

        void probe() {
            enter(ProgressState.PROBE, 1 + Math.max(match, pendingSnapshot));
            sentCommit = Math.min(sentCommit, next - 1);
        }

        void send(int entries, long bytes, long commit) {
            switch (state) {
                case REPLICATE -> {
                    if (entries > 0) {
                        next += entries;
                        inFlight.add(new long[] {next - 1, bytes});
                    }
                    paused = isFull();
                }
                case PROBE -> paused |= entries > 0;
                case SNAPSHOT -> throw new AssertionError("nothing is sent beside a snapshot");
            }
            sentCommit = commit;
        }
    }

    @Provide
    Arbitrary<List<Event>> events() {
        return Combinators.combine(
                        Arbitraries.of(Kind.class),
                        Arbitraries.integers().between(0, 12),
                        Arbitraries.integers().between(0, 12))
                .as(Event::new)
                .list()
                .ofMaxSize(150);
    }

    @Property(tries = 1_000, edgeCases = EdgeCasesMode.NONE)
    void it_follows_the_rules_on_every_walk(
            @ForAll("events") List<Event> events,
            @ForAll @IntRange(min = 1, max = 5) int messagesMax,
            @ForAll @IntRange(min = 1, max = 30) int bytesMax,
            @ForAll @IntRange(min = 1, max = 20) int firstNext) {
        Progress progress = new Progress(firstNext, messagesMax, bytesMax);
        Model model = new Model(firstNext, messagesMax, bytesMax);
        long highestMatch = 0;
        for (Event event : events) {
            happen(event, progress, model);
            progress.checkInvariants();
            assertSame(progress, model);
            assertThat(progress.match()).as("match never falls").isGreaterThanOrEqualTo(highestMatch);
            highestMatch = progress.match();
        }
    }

    private static void happen(Event event, Progress progress, Model model) {
        switch (event.kind()) {
            case SEND -> {
                assertThat(progress.isPaused()).isEqualTo(model.isPaused());
                if (!model.isPaused()) {
                    boolean full = model.state == ProgressState.REPLICATE && model.isFull();
                    assertThat(progress.mayCarryEntries()).isEqualTo(!full);
                    int entries = full ? 0 : event.a() % 4;
                    progress.sentAppend(entries, 3L * entries, event.b());
                    model.send(entries, 3L * entries, event.b());
                }
            }
            case ACKNOWLEDGED -> acknowledge(model.match + event.a() - 3, event.b(), progress, model);
            case REJECTED -> reject(Math.max(0, model.next - event.a() / 4), event.b(), progress, model);
            case HEARTBEAT_SENT -> {
                progress.sentHeartbeat(event.a());
                model.sentCommit = event.a();
            }
            case HEARTBEAT_ANSWERED -> {
                progress.setRecentlyActive(true);
                progress.resume();
                model.active = true;
                model.paused = false;
            }
            case SNAPSHOT_SENT -> {
                if (!model.isPaused()) {
                    long index = model.match + event.a();
                    progress.becomeSnapshot(index);
                    model.enter(ProgressState.SNAPSHOT, index + 1);
                    model.pendingSnapshot = index;
                    model.sentCommit = index;
                }
            }
            case SNAPSHOT_REPORTED -> {
                if (model.state == ProgressState.SNAPSHOT) {
                    if (event.a() % 2 == 0) {
                        progress.snapshotFailed();
                        model.pendingSnapshot = 0;
                    }
                    progress.becomeProbe();
                    progress.pause();
                    model.probe();
                    model.paused = true;
                }
            }
            case UNREACHABLE -> {
                if (model.state == ProgressState.REPLICATE) {
                    progress.becomeProbe();
                    model.probe();
                }
            }
            case QUORUM_CHECKED -> {
                progress.setRecentlyActive(false);
                model.active = false;
            }
        }
    }

    private static void acknowledge(long index, int firstIndex, Progress progress, Model model) {
        boolean news = index > model.match;
        assertThat(progress.acknowledge(index)).isEqualTo(news);
        if (news) {
            model.match = index;
            model.next = Math.max(model.next, index + 1);
            model.paused = false;
        } else if (index != model.match || model.state != ProgressState.PROBE) {
            return;
        }
        switch (model.state) {
            case PROBE -> {
                progress.becomeReplicate();
                model.enter(ProgressState.REPLICATE, model.match + 1);
            }
            case SNAPSHOT -> {
                if (model.match + 1 >= firstIndex) {
                    progress.becomeReplicate();
                    model.enter(ProgressState.REPLICATE, model.match + 1);
                }
            }
            case REPLICATE -> {
                progress.inflights().freeThrough(index);
                model.inFlight.removeIf(append -> append[0] <= index);
            }
        }
    }

    private static void reject(long rejected, long hint, Progress progress, Model model) {
        boolean replicates = model.state == ProgressState.REPLICATE;
        boolean news = replicates ? rejected > model.match : rejected == model.next - 1;
        assertThat(progress.reject(rejected, hint)).isEqualTo(news);
        if (!news) {
            return;
        }
        model.next = replicates ? model.match + 1 : Math.max(Math.min(rejected, hint + 1), model.match + 1);
        model.sentCommit = Math.min(model.sentCommit, model.next - 1);
        if (replicates) {
            progress.becomeProbe();
            model.probe();
        } else {
            model.paused = false;
        }
    }

    private static void assertSame(Progress progress, Model model) {
        assertThat(progress.state()).isEqualTo(model.state);
        assertThat(progress.match()).isEqualTo(model.match);
        assertThat(progress.next()).isEqualTo(model.next);
        assertThat(progress.isPaused()).isEqualTo(model.isPaused());
        assertThat(progress.pendingSnapshot()).isEqualTo(model.pendingSnapshot);
        assertThat(progress.isRecentlyActive()).isEqualTo(model.active);
        assertThat(progress.inflights().count()).isEqualTo(model.inFlight.size());
        assertThat(progress.inflights().bytes()).isEqualTo(model.bytesInFlight());
        assertThat(model.inFlight)
                .as("all appends in flight end before next")
                .allMatch(append -> append[0] < model.next);
        for (long commit = model.sentCommit - 1; commit <= model.sentCommit + 1; commit++) {
            assertThat(progress.canLearnCommit(commit))
                    .isEqualTo(commit > model.sentCommit && model.sentCommit < model.next - 1);
        }
    }
}
