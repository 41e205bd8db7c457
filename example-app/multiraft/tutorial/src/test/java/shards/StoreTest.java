package shards;

import dev.keelraft.multiraft.StateCheck;
import java.io.*;
import java.nio.file.Path;
import java.util.*;
import java.util.random.RandomGenerator;
import net.jqwik.api.*;

class StoreTest {
    static final String[] COMMANDS = {"increment k%d", "increment k%d", "put k%d %d", "put k%d a b", "delete k%d", "?"};
    static final StateCheck CHECK = StateCheck.of(
            random ->
                    Store.raw(COMMANDS[random.nextInt(COMMANDS.length)].formatted(random.nextInt(5), random.nextInt())),
            random -> Store.raw("k" + random.nextInt(5)));

    @Property(tries = 20)
    void each_command_takes_effect_once(@ForAll Random random) {
        CHECK.check(Store::new, StoreTest::losePower, random.nextLong());
    }

    /** RocksDB appends its unflushed writes to its newest log when it closes. This keeps a random part of them. */
    static void losePower(Store store, Path directory, RandomGenerator random) throws IOException {
        File log = Collections.max(List.of(directory.toFile().listFiles((parent, name) -> name.endsWith(".log"))));
        long flushed = log.length();
        store.close();
        try (RandomAccessFile file = new RandomAccessFile(log, "rw")) {
            file.setLength(random.nextLong(flushed, file.length() + 1));
        }
    }
}
