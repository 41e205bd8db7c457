package dev.keelraft.example.server;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.BackupFile;
import dev.keelraft.example.kv.CommandCodec;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.SnapshotFormat;
import dev.keelraft.example.kv.SnapshotFormat.Loaded;
import dev.keelraft.example.kv.SnapshotFormat.Position;
import dev.keelraft.model.Entry;
import dev.keelraft.wal.Recovered;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalException;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads the data directory of a member that does not run, as if it were a backup. */
final class StoppedMember {
    private static final long BATCH_BYTES = 4 << 20;

    private StoppedMember() {}

    /**
     * Returns the state after all entries of the log. The last ones may have been acknowledged, although this member has not heard that they
     * are committed. A write that was not acknowledged may be among them: its client has not heard that it has failed either.
     *
     * @throws IOException if this is not the directory of a member, or the member runs, or its data is damaged
     */
    static Loaded read(Path directory) throws IOException {
        Cluster cluster = ClusterFile.read(directory)
                .orElseThrow(() -> new IOException(
                        DataDirectory.isOfEtcd(directory)
                                ? BackupFile.FROM_ETCD
                                : "it is not the data directory of a member: there is no file CLUSTER"))
                .cluster();
        try (Wal wal = Wal.open(directory, new WalIdentity(cluster.id(), cluster.self()), WalOptions.defaults())) {
            Recovered recovered = wal.recovered();
            KeyValueState state = stateOfSnapshot(wal);
            long index = recovered.snapshot().index();
            while (index < recovered.lastIndex()) {
                for (Entry entry : wal.storage().entries(index + 1, recovered.lastIndex() + 1, BATCH_BYTES)) {
                    index = entry.index();
                    if (!entry.type().isConfChange() && entry.data().length > 0) {
                        state = state.apply(CommandCodec.decode(entry.data()), index)
                                .state();
                    }
                }
            }
            long term = recovered.hardState().term();
            return new Loaded(new Position(cluster.id(), index, term, ByteString.EMPTY), state, List.of());
        } catch (WalException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static KeyValueState stateOfSnapshot(Wal wal) throws IOException {
        if (wal.recovered().snapshot().isNone()) {
            return KeyValueState.EMPTY;
        }
        try (InputStream in = Files.newInputStream(
                wal.snapshotDirectory().resolve(wal.recovered().snapshotFile().name()))) {
            return SnapshotFormat.read(in, stateBytes -> 0).state();
        }
    }
}
