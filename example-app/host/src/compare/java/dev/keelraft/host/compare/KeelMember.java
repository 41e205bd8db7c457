package dev.keelraft.host.compare;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;

/** keel-host with its defaults, but for time-outs. */
final class KeelMember extends Member {
    /** How long a command takes, as if it waited for a store. */
    private static final long COMMAND_NANOS =
            TimeUnit.MICROSECONDS.toNanos(Long.parseLong(System.getenv().getOrDefault("COMMAND_MICROS", "0")));

    private final CompletableFuture<?>[] open = new CompletableFuture<?>[MAX_IN_FLIGHT];
    private final List<RaftGroup<Machine>> groups = new ArrayList<>();

    /** The host makes a new machine for a snapshot that it receives. All of them share the counter of their group. */
    private record Machine(Counter counter) implements StateMachine {
        @Override
        public byte[] apply(long index, byte[] command) {
            if (COMMAND_NANOS > 0) {
                for (long end = System.nanoTime() + COMMAND_NANOS; end - System.nanoTime() > 0; ) {
                    LockSupport.parkNanos(end - System.nanoTime());
                }
            }
            return ByteBuffer.allocate(Long.BYTES)
                    .putLong(counter.add(command.length))
                    .array();
        }

        @Override
        public SnapshotWriter snapshot() {
            byte[] state = ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(counter.commands.get())
                    .putLong(counter.bytes.get())
                    .array();
            return out -> {
                System.err.println(Cluster.SAVED);
                out.write(state);
            };
        }

        /* The other libraries keep their whole logs here, so each of their members executes each command. */
        @Override
        public void restore(InputStream in) throws IOException {
            System.err.println(Cluster.SKIPPED);
            DataInputStream state = new DataInputStream(in);
            counter.commands.set(state.readLong());
            counter.bytes.set(state.readLong());
        }
    }

    @Override
    void start() throws IOException {
        Map<Long, String> members = Map.of(1L, address(0), 2L, address(1), 3L, address(2));
        HostOptions options = HostOptions.builder()
                .electionTicks(
                        (int) (ELECTION_MILLIS / HostOptions.defaults().tick().toMillis()))
                .requestTimeout(Duration.ofSeconds(30))
                .build();
        RaftHost host =
                RaftHost.open(directory, 1, id + 1, new TcpTransport(1, id + 1, address(id), tcpOptions()), options);
        for (Counter counter : counters) {
            groups.add(host.group(groups.size() + 1, () -> new Machine(counter), members));
        }
    }

    private static TcpOptions tcpOptions() throws IOException {
        if (System.getProperty("javax.net.ssl.keyStore") == null) {
            return TcpOptions.defaults();
        }
        try {
            SSLContext context = SSLContext.getDefault();
            return TcpOptions.builder().tls(() -> context).build();
        } catch (NoSuchAlgorithmException e) {
            throw new IOException("cannot read the key", e);
        }
    }

    @Override
    boolean leads() {
        List<RaftGroup<Machine>> led = groups.stream()
                .filter(group -> group.status().leader() == id + 1)
                .toList();
        if (groups.size() > 1 && id != 0) {
            for (RaftGroup<Machine> group : led) {
                // The next call asks again.
                var _ = group.transferLeadership(1);
            }
            return false;
        }
        return led.size() == groups.size();
    }

    @Override
    void write(int slot, int group, int offset, int length) {
        open[slot] = groups.get(group).propose(Arrays.copyOfRange(POOL, offset, offset + length));
    }

    @Override
    String offer(int perSecond, long millis) {
        RaftGroup<Machine> group =
                groups.get(0).withTimeout(HostOptions.defaults().requestTimeout());
        return OpenLoad.run(() -> group.propose(new byte[128]), perSecond, millis);
    }

    @Override
    void read(int slot) {
        open[slot] = groups.get(0).read(machine -> machine.counter.commands.get());
    }

    @Override
    boolean isAnswered(int slot, long nanos) {
        return isDone(open[slot], nanos);
    }

    @Override
    long await(int slot) {
        Object answer = open[slot].join();
        return answer instanceof byte[] bytes ? ByteBuffer.wrap(bytes).getLong() : (Long) answer;
    }
}
