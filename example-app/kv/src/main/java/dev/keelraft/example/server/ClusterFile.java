package dev.keelraft.example.server;

import dev.keelraft.example.server.Cluster.ClusterMember;
import dev.keelraft.wal.files.DiskFiles;
import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * The file {@code CLUSTER} in the data directory. It stores what the first start of this member has decided, for all later
 * starts. The file is text, so that people can read it, with a checksum, which detects accidental changes:
 *
 * <pre>
 *   keel cluster 1
 *   cluster cdf818194e3a8c32
 *   token etcd-cluster
 *   self 8211f1d0f64f3269
 *   member 8211f1d0f64f3269 m1 http://127.0.0.1:2380
 *   member ...
 *   joined                                             only for a member that was added to a running cluster
 *   log none, or the incarnation of the log
 *   crc32c 1f3a5c77
 * </pre>
 *
 * <p><b>The first start</b> writes the file without a log, creates the log, writes the file again with the log's incarnation,
 * and only then takes part in the group. So a later start can distinguish three cases, which an empty directory alone cannot
 * show: the member has never taken part, and may begin; the log is there; or the member had a log, and now has no log or
 * another one. In the last case the member must not start: it may have voted or acknowledged entries, and no longer knows that.
 *
 * @param cluster the cluster and its members
 * @param isJoined whether this member was added to a running cluster, and is not one of its first members. The file of such a
 *     member has format 2
 * @param log the incarnation of the member's log; empty until the log exists
 */
record ClusterFile(Cluster cluster, boolean isJoined, Optional<UUID> log) {
    private static final String NAME = "CLUSTER";
    private static final String HEADER = "keel cluster 1";
    private static final String JOINED_HEADER = "keel cluster 2";
    private static final int MAX_BYTES = 1 << 20;

    /** Returns the path of the file in a data directory. */
    static Path in(Path dataDirectory) {
        return dataDirectory.resolve(NAME);
    }

    /** Returns the same content with the incarnation of the log. */
    ClusterFile withLog(UUID incarnation) {
        return new ClusterFile(cluster, isJoined, Optional.of(incarnation));
    }

    /**
     * Reads the file if it exists.
     *
     * @throws DamagedException if the file is damaged, or was edited
     */
    static Optional<ClusterFile> read(Path dataDirectory) throws IOException {
        Path path = in(dataDirectory);
        try {
            if (Files.isDirectory(path)) {
                throw new DamagedException(path, "it is a directory");
            }
            if (Files.size(path) > MAX_BYTES) {
                throw new DamagedException(path, "it is too long");
            }
            return Optional.of(parse(path, Files.readString(path, StandardCharsets.UTF_8)));
        } catch (CharacterCodingException e) {
            throw new DamagedException(path, "it is not text");
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** Thrown if the file is damaged, or was edited. */
    static final class DamagedException extends IOException {
        private static final long serialVersionUID = 1;

        DamagedException(Path path, String what) {
            super(path + " is damaged: " + what
                    + ". The file names the cluster and the log of this member. Nothing was changed."
                    + " Restore it from a backup. If there is no backup, remove this member from the cluster, and add"
                    + " it as a new one with an empty directory.");
        }
    }

    private static ClusterFile parse(Path path, String text) throws DamagedException {
        int end = text.lastIndexOf("crc32c ");
        if (!(text.startsWith(HEADER + "\n") || text.startsWith(JOINED_HEADER + "\n"))
                || end < 0
                || !text.substring(end).equals(checksumLine(text.substring(0, end)))) {
            throw new DamagedException(path, "the checksum does not match");
        }
        List<ClusterMember> members = new ArrayList<>();
        long cluster = 0;
        long self = 0;
        String token = "";
        boolean isJoined = false;
        Optional<UUID> log = Optional.empty();
        try {
            for (String line : text.substring(0, end).lines().skip(1).toList()) {
                String[] words = line.split(" ", -1);
                switch (words[0]) {
                    case "cluster" -> cluster = Long.parseUnsignedLong(words[1], 16);
                    case "token" -> token = line.substring("token ".length());
                    case "self" -> self = Long.parseUnsignedLong(words[1], 16);
                    case "member" ->
                        members.add(new ClusterMember(
                                Long.parseUnsignedLong(words[1], 16),
                                words[2],
                                Arrays.stream(words).skip(3).map(URI::create).toList()));
                    case "joined" -> isJoined = true;
                    case "log" ->
                        log = words[1].equals("none") ? Optional.empty() : Optional.of(UUID.fromString(words[1]));
                    default -> throw new IllegalArgumentException(line);
                }
            }
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new DamagedException(path, "a line cannot be read (" + e.getMessage() + ")");
        }
        return new ClusterFile(new Cluster(cluster, token, self, members), isJoined, log);
    }

    /**
     * Writes the first file of a directory. When this method returns, the file is complete and durable. There is never an
     * incomplete file.
     *
     * @throws FileAlreadyExistsException if the file exists by now, because another process is starting with this directory
     */
    void create(Path dataDirectory) throws IOException {
        Path unfinished = Files.createTempFile(dataDirectory, NAME + "-", ".tmp");
        try {
            fill(unfinished);
            // Unlike a rename, a link never replaces what is there.
            Files.createLink(in(dataDirectory), unfinished);
        } finally {
            Files.deleteIfExists(unfinished);
        }
        FileNames.sync(dataDirectory);
    }

    /**
     * Replaces the file. When this method returns, the new file is complete and durable. Until then, the old file may still be
     * there, but never an incomplete one. The caller must hold the lock of the log.
     */
    void replace(Path dataDirectory) throws IOException {
        Path unfinished = dataDirectory.resolve(NAME + ".tmp");
        Files.deleteIfExists(unfinished);
        Files.createFile(unfinished);
        fill(unfinished);
        new DiskFiles().rename(unfinished, in(dataDirectory));
        FileNames.sync(dataDirectory);
    }

    private void fill(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = StandardCharsets.UTF_8.encode(text());
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
    }

    private String text() {
        StringBuilder text = new StringBuilder(isJoined ? JOINED_HEADER : HEADER).append('\n');
        text.append("cluster ").append(hex(cluster.id())).append('\n');
        text.append("token ").append(cluster.token()).append('\n');
        text.append("self ").append(hex(cluster.self())).append('\n');
        for (ClusterMember member : cluster.members()) {
            text.append("member ").append(hex(member.id())).append(' ').append(member.name());
            member.peerUrls().forEach(url -> text.append(' ').append(url));
            text.append('\n');
        }
        if (isJoined) {
            text.append("joined\n");
        }
        text.append("log ").append(log.map(UUID::toString).orElse("none")).append('\n');
        return text + checksumLine(text.toString());
    }

    private static String checksumLine(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return String.format("crc32c %08x\n", crc.getValue());
    }

    private static String hex(long id) {
        return String.format("%016x", id);
    }
}
