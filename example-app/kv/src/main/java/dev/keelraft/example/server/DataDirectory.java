package dev.keelraft.example.server;

import dev.keelraft.example.files.Directories;
import dev.keelraft.example.net.Tls;
import dev.keelraft.example.server.ServerFailure.Kind;
import dev.keelraft.example.server.ServerOptions.ClusterState;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * Opens the durable data of a member: its identity and its log. {@link ClusterFile} describes the order in which a first start
 * writes them, and the reason.
 *
 * @param cluster the cluster and its members
 * @param isJoined see {@link ClusterFile#isJoined}
 * @param isNew whether this start has created the files
 * @param wal the open log
 */
record DataDirectory(Cluster cluster, boolean isJoined, boolean isNew, Wal wal) {
    private static final int MIN_SEGMENT_BYTES = 1 << 20;
    private static final int MAX_SEGMENT_BYTES = 64 << 20;
    private static final int BLOCK_BYTES = 4096;

    /**
     * Opens the directory, or creates it at the first start.
     *
     * @param tls for connections to the other members, which tell a new member about their cluster
     * @param preparer the executor on which the log prepares its next segment
     * @throws ServerFailure if this member must not start with the directory
     * @throws RuntimeException if the log cannot be opened, see {@link Wal#open}
     */
    static DataDirectory open(ServerOptions options, Optional<Tls> tls, Executor preparer)
            throws IOException, ServerFailure {
        Path directory = options.dataDirectory();
        createPrivate(directory);
        Optional<ClusterFile> found = ClusterFile.read(directory);
        boolean hasLog = Wal.exists(directory);
        if (found.isEmpty() && hasLog) {
            throw new ServerFailure(
                    Kind.DAMAGED,
                    "there is a log in " + directory + ", but the file CLUSTER is missing there. Restore it from a"
                            + " backup; without it, the member and the cluster of the log are unknown.",
                    null);
        }
        if (found.isPresent() && found.get().log().isPresent() && !hasLog) {
            throw lost("the log in " + directory);
        }
        boolean isJoined =
                found.map(ClusterFile::isJoined).orElse(options.initialClusterState() == ClusterState.EXISTING);
        Cluster cluster;
        if (found.isPresent()) {
            cluster = same(found.get(), options);
        } else {
            cluster = isJoined ? RunningCluster.join(options, tls) : first(options);
        }
        ClusterFile file = found.orElseGet(() -> new ClusterFile(cluster, isJoined, Optional.empty()));
        if (found.isEmpty()) {
            create(file, directory);
        }
        WalIdentity identity = new WalIdentity(cluster.id(), cluster.self());
        WalOptions walOptions = walOptions(options).onItsOwnThread().withPreparer(preparer);
        Wal wal = hasLog ? Wal.open(directory, identity, walOptions) : Wal.create(directory, identity, walOptions);
        try {
            claim(directory, file, wal.recovered().incarnation());
            return new DataDirectory(cluster, isJoined, found.isEmpty(), wal);
        } catch (IOException | ServerFailure | RuntimeException e) {
            wal.close();
            throw e;
        }
    }

    /** Deletes what a first start has created, because the member was not new after all. The log must be closed. */
    static void undoFirstStart(Path directory) throws IOException {
        Files.delete(ClusterFile.in(directory));
        Directories.delete(directory.resolve("raft"));
    }

    /** Returns the failure of a member whose data is missing, although other members know it. */
    static ServerFailure lost(String what) {
        return new ServerFailure(
                Kind.DAMAGED,
                what + " is missing, although this member has already taken part in its cluster: it may have voted, and"
                        + " acknowledged entries that are lost now. If a disk is not mounted, mount it. Otherwise remove"
                        + " the member from the cluster, and add it as a new one with an empty directory."
                        + " If a majority has lost its data, run 'snapshot restore' with the directory of a member that has it.",
                null);
    }

    private static WalOptions walOptions(ServerOptions options) {
        return WalOptions.defaults()
                .withSegmentBytes(segmentBytes(options.snapshotLogBytes()))
                .withCacheBytes(HeapBudget.ofThisProcess().logCacheBytes());
    }

    /**
     * Creates the directory of a member that will begin with the data of a backup. Until {@link #claim(ServerOptions, Cluster, Wal)}, no member can
     * start with it.
     *
     * @throws ServerFailure if there is the data of a member already
     */
    static Wal create(ServerOptions options, Cluster cluster) throws IOException, ServerFailure {
        Path directory = options.dataDirectory();
        createPrivate(directory);
        if (ClusterFile.read(directory).isPresent() || Wal.exists(directory)) {
            throw new ServerFailure(
                    Kind.USAGE,
                    "--data-dir " + directory + " holds the data of a member. Name an empty directory.",
                    null);
        }
        return Wal.create(directory, new WalIdentity(cluster.id(), cluster.self()), walOptions(options));
    }

    /** Completes a directory: from now on a member can start with it. */
    static void claim(ServerOptions options, Cluster cluster, Wal wal) throws IOException, ServerFailure {
        create(new ClusterFile(cluster, false, Optional.of(wal.recovered().incarnation())), options.dataDirectory());
    }

    private static void create(ClusterFile file, Path directory) throws IOException, ServerFailure {
        try {
            file.create(directory);
        } catch (FileAlreadyExistsException e) {
            throw new ServerFailure(
                    Kind.OTHER,
                    "another process has just started to use the data directory " + directory
                            + ". Give each member its own directory with --data-dir.",
                    e);
        }
    }

    private static void claim(Path directory, ClusterFile file, UUID incarnation) throws IOException, ServerFailure {
        if (file.log().isEmpty()) {
            file.withLog(incarnation).replace(directory);
        } else if (!file.log().get().equals(incarnation)) {
            throw new ServerFailure(
                    Kind.DAMAGED,
                    "the log in " + directory + " is not the log of this member: its id is " + incarnation
                            + " instead of " + file.log().get() + ". Restore the log of this member.",
                    null);
        }
    }

    /** Returns the cluster that the flags describe. */
    static Cluster first(ServerOptions options) {
        return first(options, "");
    }

    /**
     * Returns the cluster that the flags describe.
     *
     * @param origin see {@link Cluster#of}
     */
    static Cluster first(ServerOptions options, String origin) {
        Map<String, List<URI>> members = options.initialCluster().isEmpty()
                ? Map.of(options.name(), options.initialAdvertisePeerUrls())
                : options.initialCluster();
        return Cluster.of(options.initialClusterToken(), origin, members, options.name());
    }

    /**
     * Returns the cluster that the first start has stored, unless the flags contradict it. After members were added or removed,
     * the flags of the first start are out of date. With {@code --initial-cluster-state existing}, any list of members is
     * accepted then, because tools that manage clusters write the flags in this way.
     */
    private static Cluster same(ClusterFile file, ServerOptions options) throws ServerFailure {
        Cluster stored = file.cluster();
        if (!stored.selfMember().name().equals(options.name())) {
            throw contradiction(
                    options, "--name " + options.name(), stored.selfMember().name());
        }
        if (options.initialCluster().isEmpty()
                || file.isJoined()
                || options.initialClusterState() == ClusterState.EXISTING) {
            return stored;
        }
        Cluster said = first(options);
        if (!said.token().equals(stored.token())) {
            throw contradiction(options, "--initial-cluster-token " + said.token(), stored.token());
        }
        // The ids of a restored cluster do not follow from the flags.
        if (!text(said).equals(text(stored))) {
            throw contradiction(options, "--initial-cluster " + text(said), text(stored));
        }
        return stored;
    }

    private static ServerFailure contradiction(ServerOptions options, String flag, String stored) {
        return new ServerFailure(
                Kind.USAGE,
                flag + " contradicts the data in " + options.dataDirectory() + ", which was created with " + stored
                        + ". Use that value; or, for a new cluster, name an empty directory with --data-dir.",
                null);
    }

    private static String text(Cluster cluster) {
        return cluster.members().stream()
                .sorted(Comparator.comparing(Cluster.ClusterMember::name))
                .flatMap(member -> member.peerUrls().stream().map(url -> member.name() + "=" + url))
                .collect(Collectors.joining(","));
    }

    /* A segment is a quarter of what the log grows between two snapshots. So the space that a snapshot frees is
     * freed at most a quarter late. */
    private static int segmentBytes(long snapshotLogBytes) {
        long quarter = snapshotLogBytes / 4 / BLOCK_BYTES * BLOCK_BYTES;
        return (int) Math.max(MIN_SEGMENT_BYTES, Math.min(MAX_SEGMENT_BYTES, quarter));
    }

    /** Returns whether a directory has the files of an etcd server. */
    static boolean isOfEtcd(Path directory) {
        return Files.exists(directory.resolve("member").resolve("snap"));
    }

    private static void refuseOthersData(Path directory) throws ServerFailure {
        if (isOfEtcd(directory) && !Files.exists(ClusterFile.in(directory))) {
            throw new ServerFailure(
                    Kind.USAGE,
                    "--data-dir " + directory + " holds the data of an etcd server, which this server cannot read. Name"
                            + " another directory, and copy the keys with etcdctl make-mirror.",
                    null);
        }
    }

    /* Only this user may read the directory, because it contains the keys and values of all clients. */
    private static void createPrivate(Path directory) throws IOException, ServerFailure {
        if (Files.isDirectory(directory)) {
            refuseOthersData(directory);
            return;
        }
        if (Files.isSymbolicLink(directory) && !Files.exists(directory)) {
            throw new ServerFailure(
                    Kind.USAGE,
                    "--data-dir " + directory + " is a link to " + Files.readSymbolicLink(directory)
                            + ", which does not exist. Create that directory, mount its disk, or name another one.",
                    null);
        }
        for (Path path = directory.toAbsolutePath(); path != null; path = path.getParent()) {
            if (Files.exists(path) && !Files.isDirectory(path)) {
                throw new ServerFailure(
                        Kind.USAGE,
                        "--data-dir " + directory + ": " + path
                                + " is a file, not a directory. Name another directory.",
                        null);
            }
        }
        boolean posix = directory.getFileSystem().supportedFileAttributeViews().contains("posix");
        FileAttribute<?>[] attributes = posix
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"))
                }
                : new FileAttribute<?>[0];
        try {
            Files.createDirectories(directory, attributes);
        } catch (FileSystemException e) {
            throw new ServerFailure(Kind.OTHER, FileProblem.text(e), e);
        }
    }
}
