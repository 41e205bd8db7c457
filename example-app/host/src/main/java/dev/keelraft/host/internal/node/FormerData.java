package dev.keelraft.host.internal.node;

import dev.keelraft.Storage;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.disk.LostMembers;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Moves the data of a former member into the folder {@code former} of its directory, in place of earlier such data. */
public final class FormerData {
    /** The log is last: after a crash before that, the next start finds the same member, and continues. */
    private static final List<String> NAMES = List.of(StoreDirectories.ALL, KnownGroups.NAME, LostMembers.NAME, "raft");

    private FormerData() {}

    /**
     * Moves the data, unless it is ahead of the cluster.
     *
     * @param cluster the reply that says that the member is none any more
     */
    public static void setAside(Path directory, long group, Standing cluster) throws IOException {
        boolean hasEntries;
        // The lock of the log shows that no other process uses the directory.
        try (Wal wal = Wal.open(directory, Wal.identityIn(directory).orElseThrow(), WalOptions.defaults())) {
            Storage log = wal.storage(group);
            long term = log.term(log.lastIndex());
            hasEntries = log.lastIndex() > 0;
            if (term > cluster.term()
                    || (term == cluster.term() && log.hardState().commit() > cluster.commit())) {
                throw new IOException(
                        directory + " has a later history than the running members, which do not know this member."
                                + " They may have lost their disks, and bootstrapped a second cluster: stop them, and rescue the members that have the data");
            }
        }
        Path former = directory.resolve("former");
        for (String name : NAMES) {
            if (!hasEntries) {
                // The process has never been added. Its empty files must not replace real ones.
                StoreDirectories.delete(directory.resolve(name));
            } else if (Files.exists(directory.resolve(name))) {
                StoreDirectories.delete(Files.createDirectories(former).resolve(name));
                Files.move(directory.resolve(name), former.resolve(name));
            }
            StoreDirectories.sync(directory);
        }
    }
}
