package dev.keelraft.host.internal.state;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.Backup;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Wal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * The cluster that a restore makes: its id, and the first snapshots of its groups.
 *
 * <p>The founders are restored one by one, and must begin with the same bytes at the same index. The {@link RestoredId}
 * carries what they must agree on. So a founder with other backups is refused before it starts, and the transports
 * refuse the members of the old cluster.
 */
public final class NewCluster {
    /** An id that is used again later would give out the same numbers again. */
    private static final Duration LONGEST_USE = Duration.ofDays(1);

    /** How far the clock of one founder may be behind that of the machine that has made the id. */
    private static final Duration LONGEST_LEAD = Duration.ofDays(10);

    /** By their groups. */
    private final TreeMap<Long, Backup> backups = new TreeMap<>();

    private final TreeMap<Long, MemberInfo> founders = new TreeMap<>();
    private final SortedMap<Long, SortedSet<Long>> voters;
    private final long hash;

    /** The highest index or term in the backups. */
    private long highest;

    /** Reads and checks the backups, for groups with the usual voters. */
    public NewCluster(List<Path> files, Map<Long, String> addresses) throws IOException {
        this(files, addresses, Map.of());
    }

    /**
     * Reads and checks the backups.
     *
     * @param chosen the voters of some groups
     */
    public NewCluster(List<Path> files, Map<Long, String> addresses, Map<Long, Set<Long>> chosen) throws IOException {
        addresses.forEach((member, address) -> founders.put(member, new MemberInfo(address, 0)));
        Map<Long, List<Long>> old = new TreeMap<>();
        for (Path file : files) {
            Backup backup = BackupFile.read(file, (point, in) -> {
                highest = Math.max(highest, Math.max(BackupFile.indexOf(point, in), point.term()));
                old.put(point.group(), point.confState().voters());
            });
            Backup other = backups.put(backup.group(), backup);
            if (other != null) {
                throw new IllegalArgumentException(
                        other.file() + " and " + file + " are both of group " + backup.group() + ": choose one");
            }
        }
        voters = RestoredVoters.of(old, founders.keySet(), chosen);
        MessageDigest digest = BackupFile.sha256();
        DataOutputStream out = new DataOutputStream(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
        SnapshotFormat.write(founders, out);
        for (Backup backup : backups.values()) {
            out.writeUTF(backup.sha256());
            SnapshotFormat.write(membersOf(backup.group()), out);
        }
        hash = ByteBuffer.wrap(digest.digest()).getLong();
    }

    private SortedMap<Long, MemberInfo> membersOf(long group) {
        SortedMap<Long, MemberInfo> members = new TreeMap<>(founders);
        members.keySet().retainAll(requireNonNull(voters.get(group)));
        return members;
    }

    public List<Backup> backups() {
        return List.copyOf(backups.values());
    }

    /** Returns the id of a cluster that is restored at this time. */
    public long idAt(Instant now) {
        // One second of 500 has the id of an earlier one.
        for (long second = secondAt(now); ; second++) {
            long id = RestoredId.of(second, hash, founders.lastKey());
            if (secondOf(id) == second) {
                return id;
            }
        }
    }

    private long secondAt(Instant now) {
        return Math.max(Epochs.secondOf(now), Epochs.secondAfter(highest));
    }

    private long secondOf(long cluster) {
        return RestoredId.secondOf(cluster, Epochs.secondAfter(highest), hash, founders.lastKey())
                .orElseThrow(() -> isForeign(cluster));
    }

    private static IllegalArgumentException isForeign(long cluster) {
        return new IllegalArgumentException("the id " + cluster
                + " is not that of a new cluster with these backups, these addresses of its founders, and these voters."
                + " Take it from Restore.newCluster, and give all founders the same arguments, the same release of"
                + " Keel, and the right date");
    }

    /** Throws unless a member may be restored with this id now. */
    public void check(long cluster, long member, Instant now) {
        if (!founders.containsKey(member)) {
            throw new IllegalArgumentException(
                    "member " + Long.toUnsignedString(member) + " is not one of the founders " + founders.keySet()
                            + ". A later member needs no restore: it joins with an empty directory");
        }
        long second = secondOf(cluster);
        if (second - secondAt(now) > LONGEST_LEAD.toSeconds()) {
            throw isForeign(cluster);
        }
        if (Epochs.secondOf(now) - second > LONGEST_USE.toSeconds()) {
            throw new IllegalArgumentException(
                    "the id " + cluster + " is older than a day. If that cluster has run, let this member join it;"
                            + " otherwise take another id from Restore.newCluster");
        }
    }

    /** Begins the groups of a founder in its empty log, and notes that all others exist. */
    public void begin(Wal wal, long cluster) throws IOException {
        long place = Epochs.placeOf(secondOf(cluster));
        SnapshotFiles files = filesOf(wal);
        KnownGroups.restore(wal, backups.keySet());
        for (Backup backup : backups.values()) {
            Set<Long> members = membersOf(backup.group()).keySet();
            if (!members.contains(wal.identity().memberId())) {
                continue;
            }
            SnapshotPoint point =
                    new SnapshotPoint(cluster, backup.group(), place, place, ConfState.of(List.copyOf(members)));
            begin(wal, files, point, out -> {
                if (!BackupFile.read(backup.file(), (old, in) -> rewrite(old, in, point, out))
                        .equals(backup)) {
                    throw new IOException("the backup " + backup.file() + " was replaced during the restore");
                }
            });
        }
    }

    /*
     * The sessions of clients stay: a client may repeat a command that the backup has. The old members go. The
     * sessions of their processes stay as the Lineage, which lets the new cluster replace the backups of the old one.
     */
    private void rewrite(SnapshotPoint old, DataInputStream in, SnapshotPoint point, OutputStream out)
            throws IOException {
        HostData data = SnapshotFormat.readHostData(in, old);
        // Batches can begin again when they are needed, but a state that has used the time needs it at once.
        int format = data.format() >= TimedEntry.FORMAT ? data.format() : ReplicatedState.UNGATED_FORMAT;
        HostData next = new HostData(
                data.sessions(),
                data.clients(),
                membersOf(point.group()),
                data.version(),
                format,
                0,
                data.history().restoredWith(founders.keySet()),
                data.time(),
                new SqlFacts(data.facts().engine(), List.of()));
        SnapshotFormat.writerOf(next, in::transferTo, point).writeTo(out);
    }

    /** Begins one group with a snapshot. */
    public static void begin(Wal wal, SnapshotPoint point, SnapshotWriter state) throws IOException {
        begin(wal, filesOf(wal), point, state);
    }

    private static SnapshotFiles filesOf(Wal wal) {
        return new SnapshotFiles(wal.snapshotDirectory(), wal.recovered().bootCount());
    }

    private static void begin(Wal wal, SnapshotFiles files, SnapshotPoint point, SnapshotWriter state)
            throws IOException {
        SnapshotFiles.Stored stored = files.write(
                point.group(), new Snapshot(point.index(), point.term(), point.confState(), new byte[0]), state);
        wal.begin(point.group(), stored.snapshot(), wal.prepare(stored.file()));
    }
}
