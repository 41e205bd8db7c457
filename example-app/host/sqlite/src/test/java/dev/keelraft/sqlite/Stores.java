package dev.keelraft.sqlite;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** A test that opens stores, and closes them at its end. */
abstract class Stores {
    @TempDir
    Path root;

    private final List<Store> opened = new ArrayList<>();

    final Store open(String... schema) throws IOException {
        return open(Store.SMALL, false, schema);
    }

    /** Opens a store as a host does, so that it has the rules from before format 5 until its gate. */
    final Store beforeGate(String... schema) throws IOException {
        return open(Store.SMALL, true, schema);
    }

    final Store open(Budget.Limits limits, boolean hasGate, String... schema) throws IOException {
        Store store = new Store(root.resolve("store-" + opened.size()), limits, hasGate, 1, List.of(schema));
        opened.add(store);
        return store;
    }

    @AfterEach
    final void closeStores() throws IOException {
        for (Store store : opened) {
            store.close();
        }
    }
}
