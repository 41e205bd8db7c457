package dev.keelraft.host;

import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Turns the log of hosts off while the tests of a class run, because disks fail a thousand times there. */
public final class QuietHosts implements BeforeAllCallback, AfterAllCallback {
    private static final Logger HOSTS = Logger.getLogger(RaftHost.class.getPackageName());

    @Override
    public void beforeAll(ExtensionContext context) {
        HOSTS.setLevel(Level.OFF);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        HOSTS.setLevel(null);
    }
}
