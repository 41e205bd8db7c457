package dev.keelraft.host.internal.node;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/** Logs what a node does or waits for, and not again in each round. Belongs to the thread of the node. */
final class Notes {
    private static final Logger LOG = System.getLogger(Node.class.getName());

    private String last = "";

    void waits(String reason) {
        log(Level.INFO, "this process waits: " + reason);
    }

    void log(Level level, String text) {
        if (!text.equals(last)) {
            last = text;
            LOG.log(level, text);
        }
    }
}
