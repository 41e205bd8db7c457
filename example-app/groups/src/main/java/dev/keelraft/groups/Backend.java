package dev.keelraft.groups;

import dev.keelraft.groups.host.Host;
import java.util.concurrent.CompletableFuture;

/** What an API gets from its server. Thread-safe. */
public interface Backend {
    /** Completes when the groups have started. At a first start, that needs a majority of the founders. */
    CompletableFuture<Host> host();

    /** Sets the address of another process, and waits for the disk. */
    void meet(long process, String address);
}
