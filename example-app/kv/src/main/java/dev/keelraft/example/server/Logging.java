package dev.keelraft.example.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import org.slf4j.LoggerFactory;

/** What a member logs, and in which format. */
final class Logging {
    /** The name in {@code logback.xml} of what writes the lines. */
    private static final String APPENDER = "STDERR";

    private Logging() {}

    /**
     * Sets the lowest level that is logged. The levels of etcd above errors count as that of errors, which say why a member ends.
     *
     * @return false if there is no such level
     */
    static boolean setLevel(String name) {
        Level level = name.matches("dpanic|panic|fatal") ? Level.ERROR : Level.toLevel(name, null);
        if (level != null) {
            root().setLevel(level);
        }
        return level != null;
    }

    /** Logs an object in JSON for each line, instead of text. */
    static void useJson() {
        LoggerContext context = root().getLoggerContext();
        JsonEncoder encoder = new JsonEncoder();
        encoder.setContext(context);
        encoder.setWithSequenceNumber(false);
        encoder.setWithNanoseconds(false);
        encoder.setWithContext(false);
        encoder.setWithMDC(false);
        encoder.setWithMessage(false);
        encoder.setWithFormattedMessage(true);
        encoder.setWithArguments(false);
        encoder.start();
        if (root().getAppender(APPENDER) instanceof ConsoleAppender<ILoggingEvent> appender) {
            appender.stop();
            appender.setEncoder(encoder);
            appender.start();
        }
    }

    private static Logger root() {
        return (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    }
}
