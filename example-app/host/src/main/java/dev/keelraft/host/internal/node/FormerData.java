package dev.keelraft.host.internal.node;

import dev.keelraft.host.internal.disk.IdentityFile;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.disk.LostMembers;
import dev.keelraft.host.internal.disk.StoreDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;

/** Moves the data of a former member into a folder of its directory. Only the operator deletes such a folder. */
public final class FormerData {
    private static final String LOG = "raft";

    /** After a crash before the log has moved, the next start finds the same member with its identity, and continues. */
    private static final List<String> NAMES =
            List.of(StoreDirectories.ALL, KnownGroups.NAME, LostMembers.NAME, LOG, IdentityFile.NAME);

    private FormerData() {}

    /** Moves the data to {@code former}, or to the first of {@code former-2} and so on in which it replaces nothing. */
    public static void setAside(Path directory) throws IOException {
        List<String> names =
                NAMES.stream().filter(name -> isIn(directory, name)).toList();
        Path former = directory.resolve("former");
        for (int number = 2; !takes(former, names); number++) {
            former = directory.resolve("former-" + number);
        }
        Files.createDirectories(former);
        for (String name : names) {
            Files.move(directory.resolve(name), former.resolve(name));
            StoreDirectories.sync(former);
            StoreDirectories.sync(directory);
        }
    }

    private static boolean takes(Path former, List<String> names) {
        return !Files.isRegularFile(former) && names.stream().noneMatch(name -> isIn(former, name));
    }

    private static boolean isIn(Path directory, String name) {
        return Files.exists(directory.resolve(name), LinkOption.NOFOLLOW_LINKS);
    }
}
