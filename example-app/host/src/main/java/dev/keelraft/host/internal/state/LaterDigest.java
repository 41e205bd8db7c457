package dev.keelraft.host.internal.state;

import java.io.IOException;

/** The digest of a store at one entry, which another thread computes while commands continue. */
public final class LaterDigest {
    private final OpenStore store;
    private final StoreHooks.View view;
    private final byte[] from;

    LaterDigest(OpenStore store, StoreHooks.View view, byte[] from) {
        this.store = store;
        this.view = view;
        this.from = from;
    }

    /** Computes the digest, once. */
    public StoreHooks.Digest compute() throws IOException {
        try (view) {
            return store.call(() -> view.digest(from));
        }
    }

    /** Frees a digest that is not going to be computed. */
    public void drop() {
        view.close();
    }
}
