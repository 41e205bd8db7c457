package dev.keelraft.testkit;

import dev.keelraft.Ready;
import java.util.ArrayDeque;

/**
 * The host loop for asynchronous storage writes: the disk and the state machine have their own queues, and the node
 * does not wait for them.
 */
public final class PipelinedHost extends HostLoop {
    private final ArrayDeque<Ready> toApply = new ArrayDeque<>();
    private boolean applying;
    private boolean pumping;

    /** Starts the node and the loop. */
    public PipelinedHost(Site site) {
        super(site);
        pump();
    }

    @Override
    void pump() {
        if (pumping) {
            return;
        }
        pumping = true;
        while (node.hasReady()) {
            Ready ready = takeReady();
            taken(ready);
            sendEarly(ready);
            noteReads(ready);
            if (!ready.committedEntries().isEmpty()) {
                toApply.add(ready);
                applyNext();
            }
            site.write(ready, () -> persisted(ready));
        }
        pumping = false;
    }

    private void persisted(Ready ready) {
        stored(ready);
        install(ready.snapshot());
        node.persisted(ready);
        sendLate(ready);
        pump();
    }

    private void applyNext() {
        if (applying || toApply.isEmpty()) {
            return;
        }
        applying = true;
        long millis = site.applyMillis();
        if (millis == 0) {
            applyFirst();
        } else {
            site.later(millis, this::applyFirst);
        }
    }

    private void applyFirst() {
        Ready ready = toApply.remove();
        apply(ready.committedEntries());
        node.applied(ready);
        applying = false;
        applyNext();
        pump();
    }
}
