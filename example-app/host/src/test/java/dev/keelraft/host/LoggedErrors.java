package dev.keelraft.host;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Collects the errors that a class logs, and keeps its log from the console, until it is closed. */
public final class LoggedErrors extends Handler {
    /** The log manager alone would not keep the logger, nor its settings. */
    private final Logger logger;

    private final List<String> messages = new CopyOnWriteArrayList<>();

    public LoggedErrors(Class<?> source) {
        logger = Logger.getLogger(source.getName());
        logger.setLevel(Level.SEVERE);
        logger.setUseParentHandlers(false);
        logger.addHandler(this);
    }

    public List<String> messages() {
        return messages;
    }

    @Override
    public void publish(LogRecord logged) {
        messages.add(logged.getMessage());
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
        logger.setUseParentHandlers(true);
        logger.setLevel(null);
    }
}
