package dev.keelraft.example.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.keelraft.host.RaftHost;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/** Turns the log of servers and hosts off while the tests of a class run, because they cause errors on purpose. */
final class QuietServers implements BeforeAllCallback, AfterAllCallback {
    private static final List<Logger> LOGGERS = Stream.of(KeelServer.class, RaftHost.class)
            .map(source -> (Logger) LoggerFactory.getLogger(source.getPackageName()))
            .toList();

    @Override
    public void beforeAll(ExtensionContext context) {
        LOGGERS.forEach(logger -> logger.setLevel(Level.OFF));
    }

    @Override
    public void afterAll(ExtensionContext context) {
        LOGGERS.forEach(logger -> logger.setLevel(null));
    }
}
