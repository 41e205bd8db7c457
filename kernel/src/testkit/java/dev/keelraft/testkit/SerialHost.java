package dev.keelraft.testkit;

import dev.keelraft.Ready;

/**
 * The host loop that handles one Ready at a time: it waits for the disk, applies the entries, and advances the node.
 */
public final class SerialHost extends HostLoop {
    private boolean writing;

    /** Starts the node and the loop. */
    public SerialHost(Site site) {
        super(site);
        pump();
    }

    @Override
    void pump() {
        while (!writing && node.hasReady()) {
            Ready ready = takeReady();
            writing = true;
            taken(ready);
            sendEarly(ready);
            site.write(ready, () -> {
                finish(ready);
                writing = false;
                pump();
            });
        }
    }

    private void finish(Ready ready) {
        stored(ready);
        sendLate(ready);
        install(ready.snapshot());
        apply(ready.committedEntries());
        noteReads(ready);
        node.advance(ready);
    }
}
