package dev.keelraft.host.tcp;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.GroupMember;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.node.CommandLine;
import dev.keelraft.host.internal.node.InitialMembers;
import dev.keelraft.host.internal.node.Node;
import dev.keelraft.host.internal.threads.EndFutures;
import dev.keelraft.host.internal.threads.HostFuture;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/**
 * Runs one group in a cluster whose processes all start with the same command line. From its directory and from the
 * other processes, a node finds out whether to bootstrap the cluster, restart, join, or replace the member that had its
 * address. Most services start here; use {@link RaftHost} for several groups in one process.
 *
 * <pre>{@code
 * List<String> initialMembers = List.of("db-0:7000", "db-1:7000", "db-2:7000");
 * try (RaftNode<JobQueue> node = RaftNode.builder(CLUSTER, directory, "db-0:7000", initialMembers)
 *         .tcp(TcpOptions.builder().tls(() -> context).build())
 *         .start(JobQueue::new)) {
 *     node.group().propose(command).join();
 *     node.ended().join();
 * }
 * }</pre>
 *
 * <ul>
 *   <li>If the directory has the data of a member, the node <b>restarts</b> that member, also at a new address.
 *   <li>If the directory is empty, and one of the initial members knows the cluster, the node <b>joins</b> under a new
 *       id. If a member had the same address, the node <b>replaces</b> it. Names are compared as text: one that
 *       merely leads to the node delays its join.
 *   <li>If <b>all</b> initial members are empty, they <b>bootstrap</b> a new cluster. So that a minority with empty disks
 *       is too small for that, a cluster may have at most twice as many voters as initial members.
 *       {@link Builder#clusterExists} forbids a bootstrap, and lifts that limit.
 *   <li>A member that is removed stays idle until its process ends. Its next start moves the old data into the folder
 *       {@code former} of the directory, and joins as a new member. The old id is never used again, and a voter that
 *       was demoted stays a learner.
 * </ul>
 *
 * <p>A cluster draws an identity at its bootstrap. Its members refuse those of any other cluster, even if ids and
 * addresses are the same.
 *
 * <p>Any process that reaches the members' port can join. So beyond the loopback, that port needs
 * {@link TcpOptions.Builder#tls} or {@link TcpOptions.Builder#plaintext}. With TLS, a process needs the certificate of
 * a member, for the host of its address.
 *
 * @param <M> the state machine
 */
public final class RaftNode<M extends StateMachine> implements AutoCloseable {
    /** The id of the group, for {@link RaftClient#group}. */
    public static final long GROUP = Node.GROUP;

    private final NodeProcess<M> process;
    private final RaftHost host;
    private final RaftGroup<M> group;
    private final EndFutures<Void> ends;

    private RaftNode(NodeProcess<M> process) {
        this.process = process;
        this.host = process.host();
        this.group = process.group();
        HostFuture<Optional<Throwable>> ofHost = (HostFuture<Optional<Throwable>>) host.ended();
        CompletableFuture<Void> end = ofHost.applyToEither(
                        process.node.failed().thenApply(Optional::of), failure -> failure)
                .thenAccept(failure -> failure.ifPresent(cause -> {
                    throw new CompletionException(cause);
                }));
        this.ends = new EndFutures<>(end, ofHost.threads());
    }

    /**
     * Returns a builder with the default options.
     *
     * @param cluster the id that a new cluster gets. A restored cluster has another one: see {@link RaftHost#cluster}
     * @param directory is created if it is missing
     * @param address where the other members reach this one, as {@code host:port} or {@code [IPv6 address]:port}
     * @param initialMembers the addresses of the members that bootstrap the cluster, in any order. An element may have
     *     several, with commas between them
     * @throws IllegalArgumentException if an address has another form, or is in the list twice
     */
    public static Builder builder(long cluster, Path directory, String address, List<String> initialMembers) {
        SortedMap<Long, String> initial = InitialMembers.of(List.copyOf(initialMembers));
        initial.values().forEach(Address::ofMember);
        if (Address.ofMember(requireNonNull(address, "address")).size() != 1) {
            throw new IllegalArgumentException("a node has one address: " + address);
        }
        return new Builder(
                cluster,
                requireNonNull(directory, "directory"),
                InitialMembers.normal(Address.split(List.of(address)).get(0)),
                initial);
    }

    /** Returns the host, for a {@link ClientPort}, a {@link dev.keelraft.host.AdminPort} and metrics. */
    public RaftHost host() {
        return host;
    }

    /** Returns the group. It may not be {@linkplain RaftGroup#health ready} yet. */
    public RaftGroup<M> group() {
        return group;
    }

    /** Removes this member from the cluster. The future completes with the remaining members. */
    public CompletableFuture<List<GroupMember>> leave() {
        return group.remove(host.member());
    }

    /**
     * Returns a future that completes when the process should exit: normally after {@link #close}, and exceptionally
     * if the host has failed, or if this member turns out to have been removed before its start. A failure of the
     * group does not complete the future, so that an operator can still take a backup.
     */
    public CompletableFuture<Void> ended() {
        return ends.next();
    }

    /** Closes the host: see {@link RaftHost#close}. The member stays in the cluster. */
    @Override
    public void close() {
        process.close();
    }

    /** Collects the settings of a node. */
    public static final class Builder {
        private final long cluster;
        private final Path directory;
        private final String address;
        private final SortedMap<Long, String> initial;
        private String listen;
        private boolean clusterExists;
        private HostOptions hostOptions = HostOptions.defaults();
        private TcpOptions tcpOptions = TcpOptions.defaults();

        private Builder(long cluster, Path directory, String address, SortedMap<Long, String> initial) {
            this.cluster = cluster;
            this.directory = directory;
            this.address = address;
            this.initial = initial;
            this.listen = address;
        }

        /** Sets where the node listens, such as {@code 0.0.0.0:7000}. Default: its address. The start waits until a name leads to this machine. */
        public Builder listen(String at) {
            listen = Address.toListenAt(requireNonNull(at, "at")).toString();
            return this;
        }

        /**
         * Sets whether the cluster has been bootstrapped already. Then this node never bootstraps, even if all disks are
         * empty, and sets no limit on the voters. Turn this on in all processes after the first start. Default: false.
         */
        public Builder clusterExists(boolean exists) {
            clusterExists = exists;
            return this;
        }

        /** Sets the options of the host. The node turns {@code requireAllFounders} on. */
        public Builder options(HostOptions options) {
            hostOptions = requireNonNull(options, "options");
            return this;
        }

        /** Sets the options of the transport. */
        public Builder tcp(TcpOptions options) {
            tcpOptions = requireNonNull(options, "options");
            return this;
        }

        /**
         * Starts a node whose state is on the heap. With an empty directory, the call blocks until the other processes
         * have shown whether there is a cluster, and logs what it waits for. It does not wait for a leader.
         *
         * @param machines see {@link RaftHost#group(long, Supplier, Map)}
         * @throws IOException if the port or the directory cannot be used, the directory is a copy of that of a
         *     running member, or the caller is interrupted
         * @throws IllegalArgumentException if the node would listen beyond the loopback, with neither TLS nor plaintext
         */
        public <M extends StateMachine> RaftNode<M> start(Supplier<M> machines) throws IOException {
            requireNonNull(machines, "machines");
            return run((host, bootstraps, members) ->
                    bootstraps ? host.group(GROUP, machines, members) : host.join(GROUP, machines, members));
        }

        /**
         * Starts a node whose state is on disk, as {@link #start} does for one on the heap.
         *
         * @param opener see {@link RaftHost#groupOnDisk}
         */
        public <M extends DiskStateMachine> RaftNode<M> startOnDisk(DiskStateMachine.Opener<M> opener)
                throws IOException {
            requireNonNull(opener, "opener");
            return run((host, bootstraps, members) ->
                    bootstraps ? host.groupOnDisk(GROUP, opener, members) : host.joinOnDisk(GROUP, opener, members));
        }

        private <M extends StateMachine> RaftNode<M> run(NodeProcess.Starter<M> starter) throws IOException {
            NodeProcess<M> process = new NodeProcess<>(
                    new NodeProcess.Settings(
                            new CommandLine(cluster, address, initial, clusterExists),
                            directory,
                            listen,
                            hostOptions,
                            tcpOptions),
                    starter);
            try {
                process.listen();
                await(process.node.start());
                return new RaftNode<>(process);
            } catch (Throwable thrown) {
                process.close();
                throw thrown;
            }
        }

        private static void await(Future<?> started) throws IOException {
            try {
                started.get();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the start of the node was interrupted");
            } catch (ExecutionException e) {
                if (e.getCause() instanceof RuntimeException unchecked) {
                    throw unchecked;
                }
                throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
            }
        }
    }
}
