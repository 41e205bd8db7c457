package dev.keelraft.multiraft.internal.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.multiraft.Network;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.tcp.Addresses;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalIdentityMismatch;
import dev.keelraft.wal.WalMustRejoin;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** What {@code MultiRaft.Builder} describes. An {@link ProcessRuntime} reads the fields only while it opens. */
public final class Settings {
    public static final int SEGMENT_BYTES = 16 << 20;
    static final int MAX_PROCESS = 999;

    /** A checkpoint copies no state, so it can come earlier than a snapshot. The log then writes less, and a start reads less. */
    private static final Limits DATABASE_LIMITS =
            new Limits(Limits.DEFAULT.catchUpBytes(), 4, Limits.DEFAULT.entriesPerSnapshot());

    public Optional<String> address = Optional.empty();
    public Optional<SSLContext> tls = Optional.empty();
    public boolean allowsPlaintext;
    public Optional<Network> network = Optional.empty();
    public Duration electionTimeout = Duration.ofSeconds(1);
    public int maxOpenRequests = Limits.DEFAULT_OPEN_REQUESTS;
    public Optional<Limits> limits = Optional.empty();
    public Optional<ScheduledExecutorService> loop = Optional.empty();
    public Optional<Executor> blocking = Optional.empty();
    public Optional<Executor> databaseExecutor = Optional.empty();
    public Optional<BiFunction<Long, List<Integer>, Integer>> preferredLeader = Optional.empty();

    final int process;
    Log log;
    final Path directory;
    final SortedMap<Long, String> founders = new TreeMap<>();
    private Optional<String> listen = Optional.empty();

    /** Takes the lines for the operator, on any thread, and never throws. */
    public interface Log {
        void write(System.Logger.Level level, String line, @Nullable Throwable cause);
    }

    /** Checks the ids. */
    public Settings(int process, Path directory, Map<? extends Number, String> founders) {
        this.process = checkId(process);
        this.directory = Objects.requireNonNull(directory, "directory").toAbsolutePath();
        requireEntries(founders, "founders");
        require(!founders.isEmpty(), "a cluster needs at least one founder");
        founders.forEach((id, text) -> this.founders.put((long) checkId(id.intValue()), text.strip()));
        System.Logger logger = System.getLogger("dev.keelraft.multiraft");
        log = (level, line, cause) -> {
            try {
                logger.log(level, "process " + process + ": " + line, cause);
            } catch (Throwable unreportable) {
                // The user's logger costs only its line. It must end neither the process nor its close.
            }
        };
    }

    static int checkId(int process) {
        require(process > 0 && process <= MAX_PROCESS, "invalid process id " + process + ": use 1 to " + MAX_PROCESS);
        return process;
    }

    /** Sets the address to bind, which may be a wildcard. */
    public void listenAt(String bound) {
        Addresses.check(process, bound);
        require(!bound.matches(".*:0+"), "invalid address '" + bound + "': name the port to which the address leads");
        listen = Optional.of(bound);
    }

    /** Refuses what is invalid only in combination, before a directory stores the founders. */
    void check() {
        if (network.isPresent()) {
            require(
                    tls.isEmpty() && !allowsPlaintext && address.isEmpty() && listen.isEmpty(),
                    "tls, plaintext, address and listen have no effect on your own network: leave them out");
            return;
        }
        require(tls.isEmpty() || !allowsPlaintext, "tls and plaintext contradict each other: leave one out");
        require(
                Set.copyOf(founders.values()).size() == founders.size(),
                "two founders have the same address: " + founders);
        for (String each : Stream.concat(founders.values().stream(), Stream.of(ownAddress()))
                .toList()) {
            Addresses.check(process, each);
            require(
                    !each.matches("0\\.0\\.0\\.0:.*|\\[::]:.*|.*:0+"),
                    "invalid address '" + each
                            + "': write HOST:PORT, as other processes reach it. Only listen takes a wildcard");
        }
    }

    /** Refuses a port that other machines may reach without TLS, also through a port mapping. */
    void checkAccess() {
        if (network.isEmpty() && tls.isEmpty() && !allowsPlaintext) {
            for (String each : List.of(listenAddress(), ownAddress())) {
                require(
                        Addresses.isLoopback(each),
                        each + " is not on the loopback, and each caller of that port could read and remove all groups."
                                + " Set tls, or call plaintext() if only this cluster can reach the port");
            }
        }
    }

    Limits limits(boolean hasDatabase) {
        return limits.orElse(hasDatabase ? DATABASE_LIMITS : Limits.DEFAULT);
    }

    String ownAddress() {
        return address.or(() -> Optional.ofNullable(founders.get((long) process)))
                .orElseThrow(() ->
                        new IllegalArgumentException("process " + process + " is no founder, so it needs an address"));
    }

    String listenAddress() {
        return listen.orElseGet(this::ownAddress);
    }

    /** Returns where the process is, for a line of the log. */
    String place() {
        return network.isPresent()
                ? ""
                : " at " + ownAddress()
                        + listen.map(bound -> " (bound to " + bound + ")").orElse("");
    }

    Addresses readAddresses() throws IOException {
        return new Addresses(addressFile(), process, ownAddress(), founders);
    }

    Path addressFile() {
        return directory.resolve("ADDRESSES");
    }

    List<Long> founderIds() {
        return List.copyOf(founders.keySet());
    }

    String cluster() {
        return founders.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
    }

    WalIdentity identity() {
        return new WalIdentity(UUID.nameUUIDFromBytes(cluster().getBytes(UTF_8)).getMostSignificantBits(), process);
    }

    /** Returns the failure of an open in the user's terms. */
    public IOException explain(RuntimeException cause) {
        if (cause instanceof WalMustRejoin) {
            return new IOException(cutLogProblem(), cause);
        }
        return new IOException(
                cause instanceof WalIdentityMismatch
                        ? directory + " was first opened with another id than " + process + ", or other founders than "
                                + founders + ". Correct them. If that first open was wrong, use an empty directory"
                        : cause.getMessage(),
                cause);
    }

    /** A cut can drop whole members, and entries that a database has applied. The rescue cannot handle either. */
    String cutLogProblem() {
        return "a repair has cut the log in " + directory
                + ", and keel-multiraft can neither start nor rescue a cut log."
                + " Keep this directory, and replace it as a lost disk. If a group then has no majority, rescue it on the"
                + " other processes, with process " + process
                + " named as lost. For a group without a member on another process, restore"
                + " a backup. See \"A start is refused\" in example-app/multiraft/docs/operations.md";
    }

    /** Throws {@link IllegalArgumentException} unless the condition holds. */
    public static void require(boolean holds, String problem) {
        if (!holds) {
            throw new IllegalArgumentException(problem);
        }
    }

    /** Throws {@link NullPointerException} with the name of the argument if the map, a key or a value is null. */
    public static void requireEntries(Map<?, ?> map, String name) {
        Objects.requireNonNull(map, name).forEach((key, value) -> {
            Objects.requireNonNull(key, "a key of " + name);
            Objects.requireNonNull(value, "a value of " + name);
        });
    }

    /**
     * Returns the size of the log's cache. Half of it holds the commands that a member still needs. Those that do not fit
     * are read from the files again, which slows large commands down.
     */
    static long cacheBytes() {
        return Math.min(128L << 20, Math.max(32L << 20, Runtime.getRuntime().maxMemory() / 8));
    }
}
