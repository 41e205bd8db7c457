package dev.keelraft.multiraft.internal.watch;

import static dev.keelraft.multiraft.internal.model.Alarm.durationOf;

import dev.keelraft.multiraft.internal.disk.LogWriter;
import dev.keelraft.multiraft.internal.leaders.Reporter;
import dev.keelraft.multiraft.internal.model.Alarm;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Samples;
import dev.keelraft.multiraft.internal.wire.Report;

/** Watches the disk, the states and the network of this process. Each can be slow by itself, or compared with the peers. */
public final class OwnWatch {
    /** A sync or a command of this length is slow, even if all processes are as slow. */
    private static final long SLOW_MICROS = 100_000;

    private final Clock clock;
    private final LogWriter log;
    private final Reporter reporter;
    private final Alarm fullDisk;
    private final Alarm noFiles;
    private final Alarm hangingDisk;
    private final Alarm slowDisk;
    private final Alarm slowStates;
    private final Alarm slowNetwork;
    private final Alarm yielding;

    public OwnWatch(Clock clock, LogWriter log, Reporter reporter, Events events) {
        this.clock = clock;
        this.log = log;
        this.reporter = reporter;
        fullDisk = new Alarm(events);
        noFiles = new Alarm(events);
        hangingDisk = new Alarm(events);
        slowDisk = new Alarm(events);
        slowStates = new Alarm(events);
        slowNetwork = new Alarm(events);
        yielding = new Alarm(events);
    }

    /** Returns whether the process gives up its leaderships, or loses them again and again because its disk stalls. */
    public boolean isSlow() {
        return reporter.stance() == Report.Stance.SLOW || hangs();
    }

    private boolean hangs() {
        return log.isFailing() && !log.isFull();
    }

    void check(Samples samples) {
        long now = clock.micros();
        Report.Delays delays = reporter.delays();
        boolean hasSlowSyncs = delays.syncMicros() >= SLOW_MICROS;
        boolean hasSlowCommands = delays.commandMicros() >= SLOW_MICROS;
        fullDisk.update(
                now,
                log.lacksSpace(),
                () -> "serves nothing until its disk has space again: " + log.fullCause(),
                () -> "its disk has space again");
        noFiles.update(
                now,
                log.lacksFiles(),
                () -> "serves nothing until it can open files again: " + log.fullCause(),
                () -> "it can open files again");
        hangingDisk.update(
                now,
                hangs(),
                () -> "its disk hangs: a write of the log has taken " + durationOf(log.pendingMicros())
                        + " so far. The process serves nothing meanwhile, and is silent for the others",
                () -> "its disk no longer hangs");
        // Without writes the figure is unknown, so only the verdict remains.
        slowDisk.update(
                now,
                hasSlowSyncs || reporter.hasSlowDisk() || (slowDisk.isRaised() && hangs()),
                () -> "its disk is slow: a sync takes " + durationOf(delays.syncMicros()),
                () -> "its disk is no longer slow");
        slowStates.update(
                now,
                hasSlowCommands || reporter.hasSlowStates(),
                () -> "its states are slow: a command takes " + durationOf(delays.commandMicros()),
                () -> "its states are no longer slow");
        slowNetwork.update(
                now,
                reporter.hasSlowNetwork(),
                () -> "its network is slow: a round trip to the other processes takes "
                        + durationOf(delays.roundTripTicks() * clock.tickMicros),
                () -> "its network is no longer slow");
        yielding.update(
                now,
                reporter.stance() == Report.Stance.SLOW,
                () -> "gives up its leaderships, because it is much slower than the other processes",
                () -> "takes leaderships again");

        samples.addFlag("disk_full", log.lacksSpace());
        samples.addFlag("files_exhausted", log.lacksFiles());
        samples.addFlag("slow", hasSlowSyncs || reporter.hasSlowDisk() || hangs(), "part", "disk");
        samples.addFlag("slow", hasSlowCommands || reporter.hasSlowStates(), "part", "states");
        samples.addFlag("slow", reporter.hasSlowNetwork(), "part", "network");
        samples.addFlag("slow", clock.pace.isBusy(), "part", "processors");
    }
}
