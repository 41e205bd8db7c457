package dev.keelraft.wal.releases;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.Storage;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalMustRejoin;
import dev.keelraft.wal.WalOptions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Describes each log in a folder by one line. With the jars of a release, this program prints the file {@code logs.txt}
 * of that release. So it uses only the API of 0.1.0, and its output must not change.
 */
final class LogContents {
    static final WalOptions OPTIONS = WalOptions.defaults().withSegmentBytes(256 << 10);

    private LogContents() {}

    public static void main(String[] args) throws IOException {
        Path folder = Path.of(args[0]);
        for (String name : namesIn(folder)) {
            System.out.println(name + ": " + describe(folder.resolve(name)));
        }
    }

    /** Returns the relative paths of all directories that have a log. */
    static List<String> namesIn(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> Files.exists(file.resolve("raft/IDENTITY")))
                    .map(file -> folder.relativize(file).toString().replace(File.separatorChar, '/'))
                    .sorted()
                    .toList();
        }
    }

    static String describe(Path directory) throws IOException {
        WalIdentity identity = identityOf(directory);
        String member = "member " + identity.memberId() + " of " + identity.clusterId();
        try (Wal wal = Wal.open(directory, identity, OPTIONS)) {
            return member + (wal.recovered().cleanClose() ? ", closed, " : ", killed, ") + describe(wal, wal.groups());
        } catch (WalMustRejoin e) {
            return member + ", cut";
        }
    }

    /** Returns counts, and a checksum of the hard states, snapshots, snapshot files and entries of these groups. */
    static String describe(Wal wal, List<Long> groups) throws IOException {
        CRC32C checksum = new CRC32C();
        int entries = 0;
        int snapshots = 0;
        for (long group : groups) {
            Storage log = wal.storage(group);
            HardState state = log.hardState();
            add(checksum, List.of(group, state.term(), state.vote(), state.commit(), log.firstIndex()));
            add(checksum, wal.recovered(group).snapshot());
            SnapshotFile file = wal.recovered(group).snapshotFile();
            if (!file.isNone()) {
                checksum.update(Files.readAllBytes(wal.snapshotDirectory().resolve(file.name())));
                snapshots++;
            }
            for (Entry entry : entriesOf(log)) {
                add(checksum, List.of(entry.index(), entry.term(), entry.type().name()));
                checksum.update(entry.data());
                entries++;
            }
        }
        return "groups " + groups.size() + ", entries " + entries + ", snapshot files " + snapshots + ", checksum "
                + Long.toHexString(checksum.getValue());
    }

    static WalIdentity identityOf(Path directory) {
        return WalInspection.of(directory).read().identity().orElseThrow().member();
    }

    static List<Entry> entriesOf(Storage log) {
        List<Entry> all = new ArrayList<>();
        while (log.firstIndex() + all.size() <= log.lastIndex()) {
            all.addAll(log.entries(log.firstIndex() + all.size(), log.lastIndex() + 1, 1 << 20));
        }
        return all;
    }

    private static void add(CRC32C checksum, Snapshot snapshot) {
        ConfState members = snapshot.confState();
        add(checksum, List.of(snapshot.index(), snapshot.term(), members.voters(), members.learners()));
        checksum.update(snapshot.data());
    }

    private static void add(CRC32C checksum, List<?> values) {
        checksum.update(values.toString().getBytes(UTF_8));
    }
}
