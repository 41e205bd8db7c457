package dev.keelraft.host.internal.state;

import java.io.IOException;

/** The digest of a store at one entry, which another thread computes while commands continue. */
public interface LaterDigest {
    /** Computes the digest, once. */
    StoreHooks.Digest compute() throws IOException;

    /** Frees a digest that is not going to be computed. */
    void drop();
}
