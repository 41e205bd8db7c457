package dev.keelraft.simulator;

import dev.keelraft.host.RaftHost;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/** Turns the log of the hosts off while any simulation runs. This reaches only the JDK's own logging. */
final class Quiet {
    private static final Logger HOSTS = Logger.getLogger(RaftHost.class.getPackageName());

    private static int running;
    private static @Nullable Level before;

    private Quiet() {}

    static synchronized void begin() {
        if (running++ == 0) {
            before = HOSTS.getLevel();
            HOSTS.setLevel(Level.OFF);
        }
    }

    static synchronized void end() {
        if (--running == 0) {
            HOSTS.setLevel(before);
        }
    }
}
