package dev.keelraft.multiraft.internal.watch;

import static dev.keelraft.multiraft.internal.model.Alarm.durationOf;

import dev.keelraft.multiraft.internal.model.Alarm;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Samples;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.peers.Line;
import dev.keelraft.multiraft.internal.peers.Outbox;
import dev.keelraft.multiraft.internal.placement.Placement;
import dev.keelraft.multiraft.internal.placement.Redundancy;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Watches each other process, and the line to it. A planned stop is no problem, unless it lasts. */
public final class PeerWatch {
    /** After its own start, this process waits so long for the first answer of another. */
    static final int START_TIMEOUTS = 10;

    private static final long MAX_PLANNED_MICROS = 300_000_000;
    private static final int FULL_TIMEOUTS = 3;

    /** The catch-up after a planned restart usually ends sooner. */
    private static final int BEHIND_TIMEOUTS = 10;

    private final Clock clock;
    private final FailureDetector detector;
    private final Outbox outbox;
    private final Placement placement;
    private final Redundancy redundancy;
    private final List<Long> founders;
    private final Events events;
    private final Map<Integer, Peer> peers = new TreeMap<>();

    public PeerWatch(
            Clock clock,
            FailureDetector detector,
            Outbox outbox,
            Placement placement,
            Redundancy redundancy,
            List<Long> founders,
            Events events) {
        this.clock = clock;
        this.detector = detector;
        this.outbox = outbox;
        this.placement = placement;
        this.redundancy = redundancy;
        this.founders = founders;
        this.events = events;
    }

    /** {@code isDeaf} is true if this process itself may be the reason why no other answers. */
    void check(Samples samples, boolean isDeaf) {
        detector.processes(List.of())
                .filter(this::exists)
                .forEach(process -> peers.computeIfAbsent(process, Peer::new));
        peers.values().forEach(peer -> peer.check(samples, isDeaf));
    }

    /** An address alone proves no process: it may be from a mistyped {@code meet}. */
    private boolean exists(int process) {
        return detector.storeOf(process) != 0
                || placement.roster().hasHeardOf(process)
                || founders.contains((long) process);
    }

    private final class Peer {
        private final int process;
        private final Alarm silent = new Alarm(events);
        private final Alarm fullLine = new Alarm(events);
        private final Alarm behind = new Alarm(events);
        private boolean hasStopped;
        private long caughtUpTick;

        /* When the line was last not full, and what it had carried by then. */
        private long freeMicros;
        private long freeBytes;

        Peer(int process) {
            this.process = process;
        }

        void check(Samples samples, boolean isDeaf) {
            boolean isEmptied = placement.orders().hasEmptied(process);
            boolean answers = detector.answers(process);
            long silentMicros = answers ? 0 : detector.unansweredTicks(process) * clock.tickMicros;
            if (hasStopped != (!answers && detector.hasAnnouncedStop(process))) {
                hasStopped = !hasStopped;
                events.inform("process " + process + (hasStopped ? " has stopped as planned" : " has started again"));
            }
            silent.update(
                    clock.micros(),
                    !answers && !isEmptied && (silent.isRaised() || (!isDeaf && isOverdue(silentMicros))),
                    () -> "process " + process + " " + causeOf(silentMicros),
                    () -> "process " + process + (isEmptied ? " is retired" : " answers again"));
            Line.Figures line = outbox.lineTo(process).figures();
            checkLine(line);
            int lagging = answers ? redundancy.laggingVotersOn(process) : 0;
            checkLag(lagging);
            if (!isEmptied) {
                samples.addSeconds("peer_silent_seconds", silentMicros, "peer", process);
                samples.add("peer_silences_total", detector.silencesOf(process), "peer", process);
                samples.add("peer_lagging_voters", lagging, "peer", process);
                samples.addFlag("peer_stopped", hasStopped, "peer", process);
                samples.addSeconds("peer_round_trip_seconds", line.roundTripMicros(), "peer", process);
                samples.add("peer_sent_bytes_total", line.sentBytes(), "peer", process);
                samples.add("peer_waiting_bytes", line.waitingBytes(), "peer", process);
                samples.addSeconds("peer_full_seconds", line.fullTicks() * clock.tickMicros, "peer", process);
            }
        }

        /** Waits half a timeout more than the failure detector, so that the other reports show whether a link is cut. */
        private boolean isOverdue(long silentMicros) {
            if (hasStopped) {
                return silentMicros >= MAX_PLANNED_MICROS;
            } else if (detector.storeOf(process) == 0) {
                return silentMicros >= START_TIMEOUTS * clock.timeoutMicros();
            }
            return (detector.hasEnded(process) && detector.quietTicks(process) >= clock.timeout)
                    || 2 * silentMicros >= 3 * clock.timeoutMicros();
        }

        private String causeOf(long silentMicros) {
            if (hasStopped) {
                return "has not returned " + durationOf(silentMicros) + " after its planned stop";
            } else if (detector.hasEnded(process)) {
                return "has ended without a close: nothing listens at its address";
            }
            List<Integer> witnesses = detector.running().stream()
                    .filter(other -> detector.reportOf(other).running().stream()
                            .anyMatch(store -> Ids.process(store) == process))
                    .map(Ids::process)
                    .toList();
            String silence = "is silent for " + durationOf(silentMicros);
            if (!witnesses.isEmpty()) {
                return silence + ", but the processes " + witnesses + " reach it: the link to it is cut";
            }
            return detector.running().isEmpty()
                    ? silence + ", like all other processes: they are down, or this one is cut off"
                    : silence
                            + ", also for the others: it is down, paused or cut off, or its disk or loop fails. See its log";
        }

        private void checkLag(int voters) {
            caughtUpTick = voters == 0 ? clock.now() : caughtUpTick;
            behind.update(
                    clock.micros(),
                    clock.now() - caughtUpTick >= (behind.isRaised() ? 1 : (long) BEHIND_TIMEOUTS * clock.timeout),
                    () -> "process " + process + " is behind in " + voters
                            + " groups that this process leads, so one more failure may stop them",
                    () -> "process " + process + " is no longer behind");
        }

        private void checkLine(Line.Figures line) {
            long now = clock.micros();
            if (line.fullTicks() == 0) {
                freeMicros = now;
                freeBytes = line.sentBytes();
            }
            fullLine.update(
                    now,
                    line.fullTicks() >= (fullLine.isRaised() ? 1 : (long) FULL_TIMEOUTS * clock.timeout),
                    () -> "the line to process " + process + " is full: it carries "
                            + 8000 * (line.sentBytes() - freeBytes) / Math.max(1, now - freeMicros) + " kbit/s, and "
                            + line.waitingBytes() / 1024 + " KiB wait for it",
                    () -> "the line to process " + process + " is no longer full");
        }
    }
}
