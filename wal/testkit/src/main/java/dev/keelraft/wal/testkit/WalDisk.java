package dev.keelraft.wal.testkit;

import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.HostLog;
import dev.keelraft.testkit.SimulatedDisk;
import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.testkit.internal.PowerLoss;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalSpaceExhausted;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Random;

/**
 * A disk in memory with the {@link Wal} of one member, for the simulator or for a test of your own.
 *
 * <pre>
 *   SimulationOptions.defaults()
 *           .withDisks((member, dice) -&gt; new WalDisk(member, dice, WalOptions.defaults()))
 *           .withHosts(site -&gt; new MyHost(site, WalDisk.walOf(site.log())));
 * </pre>
 *
 * <p>At a power loss, each sector, file length and file name that was not synced may be lost, and a sector may be torn.
 * This also holds for the host's own files: the paths that the log returns work with {@link java.nio.file.Files} and
 * {@link java.nio.channels.FileChannel}. The disk has no links, permissions, mapped files, {@code java.io.File},
 * {@code Files.copy} from one of its files to another, or moves between directories. Only one thread at a time may use it.
 *
 * <p>A disk supports either {@link #fill}, or {@link #failAt} for writes, whichever is called first. The log does not
 * promise to survive a failed sync that is followed by a start on a full disk, and then by a power loss.
 *
 * @since 0.6.0
 */
public final class WalDisk implements SimulatedDisk {
    private final WalIdentity identity;
    private final Dice dice;
    private final WalOptions options;
    private final Device device;
    private boolean fails;
    private boolean fills;

    /**
     * Creates an empty disk.
     *
     * @param member the id of the member; the id of its cluster is 1
     * @param dice the random numbers of the log
     * @param options the host's options, without a preparer that uses another thread. The disk replaces their clock and
     *     random numbers, so that runs can be repeated. It also makes segments and cache small, so that short runs fill them
     */
    public WalDisk(long member, Dice dice, WalOptions options) {
        this(new WalIdentity(1, member), dice, options, new Device());
    }

    private WalDisk(WalIdentity identity, Dice dice, WalOptions options, Device device) {
        this.identity = identity;
        this.dice = dice;
        this.options = options;
        this.device = device;
    }

    /**
     * Returns the open log, for a host that writes it itself.
     *
     * @param log the result of {@link #open}; in the simulator, that of {@link dev.keelraft.testkit.Site#log()}
     * @throws IllegalArgumentException if the log is not on such a disk
     */
    public static Wal walOf(HostLog log) {
        if (log instanceof WalLog open) {
            return open.wal();
        }
        throw new IllegalArgumentException("the log is a " + log.getClass().getName()
                + ", and not on a WalDisk: create the disks with SimulationOptions.withDisks");
    }

    @Override
    public HostLog open() {
        WalOptions small = options.withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES)
                .withCacheBytes(dice.nextBoolean() ? 0 : 2000)
                .withRandom(new Dice(dice.nextLong()))
                .withClock(InstantSource.fixed(Instant.EPOCH));
        Path data = new MemoryFileSystem(device).getPath("/data");
        return new WalLog(Wal.exists(data) ? Wal.open(data, identity, small) : Wal.create(data, identity, small));
    }

    @Override
    public void kill() {
        device.kill();
    }

    @Override
    public void losePower(Dice random) {
        Damage[] damages = Damage.values();
        device.losePower(PowerLoss.random(new Random(random.nextLong()), damages[random.nextInt(damages.length)]));
    }

    @Override
    public boolean losePowerAt(int operations, Dice random) {
        device.losePowerIn(operations, random.nextLong());
        return true;
    }

    @Override
    public boolean failAt(int operations, boolean reads, Dice random) {
        if (reads) {
            device.failReadIn(operations);
        } else if (!fills) {
            fails = true;
            device.failChangeIn(operations, random.nextLong());
        }
        return reads || fails;
    }

    @Override
    public boolean fill(boolean full) {
        if (fails) {
            return false;
        }
        fills |= full;
        device.fill(full);
        return true;
    }

    /** Returns whether this disk has caused an exception. A host may also stop because the disk is full. */
    @Override
    public boolean isToBlame(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof Device.SimulatedException || (fills && cause instanceof WalSpaceExhausted)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean isOff() {
        return device.isOff();
    }

    @Override
    public void heal() {
        device.heal();
    }

    @Override
    public SimulatedDisk copy() {
        WalDisk copy = new WalDisk(identity, new Dice(dice.nextLong()), options, device.copy());
        copy.fails = fails;
        return copy;
    }
}
