package dev.keelraft.example.server;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.Sha256;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.SnapshotFormat;
import dev.keelraft.example.kv.SnapshotFormat.Loaded;
import dev.keelraft.example.kv.SnapshotFormat.Position;
import dev.keelraft.example.kv.wire.MemberAttributes;
import dev.keelraft.example.server.Cluster.ClusterMember;
import dev.keelraft.host.Restore;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.model.ConfState;
import dev.keelraft.proto.ConfStateCodec;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;

/**
 * Writes the data directory of a member of a new cluster that begins with the data of a backup. Each member is made from the same file with
 * the same flags, so they all have the same state at the same index. The ids depend on that state: the new cluster refuses the old members, and members
 * that were made from another file.
 */
final class RestoredMember {
    private RestoredMember() {}

    /**
     * Writes the directory.
     *
     * @throws ServerFailure if the directory holds the data of a member already
     */
    static void write(Loaded backup, ServerOptions options) throws IOException, ServerFailure {
        Cluster cluster = DataDirectory.first(options, hashOf(backup));
        try (Wal wal = DataDirectory.create(options, cluster)) {
            KeyValueState state = backup.state();
            for (MemberAttributes old : List.copyOf(state.members())) {
                state = state.withoutMember(old.getId());
            }
            for (ClusterMember member : cluster.members()) {
                state = state.withMember(
                        member.id(),
                        member.peerUrls().stream().map(URI::toString).toList());
            }
            // The sessions in the state have seen the indexes up to this one.
            long index = Math.max(1, backup.position().index());
            long term = Math.max(1, backup.position().term());
            ConfState members = ConfState.of(cluster.memberIds());
            Position position =
                    new Position(cluster.id(), index, term, ByteString.copyFrom(ConfStateCodec.encode(members)));
            KeyValueState first = state;
            Restore.begin(
                    wal,
                    new SnapshotPoint(cluster.id(), 0, index, term, members),
                    out -> SnapshotFormat.write(out, position, first));
            DataDirectory.claim(options, cluster, wal);
        }
    }

    private static String hashOf(Loaded backup) throws IOException {
        MessageDigest hash = Sha256.begin();
        SnapshotFormat.write(
                new DigestOutputStream(OutputStream.nullOutputStream(), hash), backup.position(), backup.state());
        return HexFormat.of().formatHex(hash.digest());
    }
}
