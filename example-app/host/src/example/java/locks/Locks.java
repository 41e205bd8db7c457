package locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Locks that expire unless their owner renews them (leases). For leader election in an application, the process that
 * holds the lock "leader" is the leader.
 *
 * <p><b>This class trusts the clock of each process that calls {@link #take}.</b> A caller whose clock is fast can take
 * a lock before it has expired, and the previous owner does not notice. So choose durations far above your clock skew,
 * and protect your data with the lock's fencing token, which is correct regardless of the clocks.
 */
public final class Locks implements StateMachine {
    private static final Pattern TAKE = Pattern.compile("(-?\\d{1,19}) (\\d{1,18}) (\\d{1,18}) (.*)", Pattern.DOTALL);
    private static final long LONGEST_MILLIS = Duration.ofDays(36_500).toMillis();

    /** The owner, the fencing token and the expiry time of each lock, by the name of the lock. */
    private final Properties locks = new Properties();

    /**
     * Acquires or renews a lock. Returns a fencing token, which is higher for each new owner, or 0 if another owner
     * holds the lock. Send the token with every request to the resource that the lock protects, and reject lower tokens
     * there.
     */
    public static CompletableFuture<Long> take(RaftGroup<Locks> group, String name, long owner, long millis) {
        long now = System.currentTimeMillis(); // read here, because all members must compute the same
        String command = owner + " " + now + " " + (now + Math.max(0, Math.min(millis, LONGEST_MILLIS))) + " " + name;
        return group.propose(command.getBytes(UTF_8)).thenApply(answer -> Long.valueOf(new String(answer, UTF_8)));
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        Matcher take = TAKE.matcher(new String(command, UTF_8));
        if (!take.matches()) {
            return "refused: expected OWNER NOW END NAME".getBytes(UTF_8);
        }
        String owner = take.group(1);
        String name = take.group(4);
        String free = owner + " " + index;
        String[] held = locks.getProperty(name, free + " 0").split(" ", 3);
        if (!held[0].equals(owner) && Long.parseLong(held[2]) <= Long.parseLong(take.group(2))) {
            held = free.split(" ", 2);
        }
        if (!held[0].equals(owner)) {
            return "0".getBytes(UTF_8);
        }
        locks.setProperty(name, owner + " " + held[1] + " " + take.group(3));
        return held[1].getBytes(UTF_8);
    }

    @Override
    public SnapshotWriter snapshot() {
        Properties copy = (Properties) locks.clone();
        return stream -> copy.store(stream, null);
    }

    @Override
    public void restore(InputStream stream) throws IOException {
        locks.load(stream);
    }
}
