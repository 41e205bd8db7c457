package dev.keelraft.host.internal.node;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/** Logs what a node does or waits for, and not again in each round. Belongs to the thread of the node. */
final class Notes {
    private static final Logger LOG = System.getLogger(Node.class.getName());

    /** The reasons to wait change quickly while other processes start. */
    private static final int QUIET_ROUNDS = 20;

    private String last = "";
    private int quietRounds;

    void waits(String reason) {
        String text = "this process waits: " + reason;
        if (quietRounds > 0) {
            quietRounds--;
        } else if (!text.equals(last)) {
            quietRounds = QUIET_ROUNDS;
            log(Level.INFO, text);
        }
    }

    void log(Level level, String text) {
        if (!text.equals(last)) {
            last = text;
            LOG.log(level, text);
        }
    }
}
