package dev.keelraft.host.tcp;

import java.text.MessageFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Collects what the transport logs. */
final class LogLines extends Handler implements AutoCloseable {
    private final Logger logger = Logger.getLogger(TcpTransport.class.getName());
    private final List<String> lines = new CopyOnWriteArrayList<>();

    /** While a test holds the permit, the threads that log a warning wait. */
    final Semaphore warnings = new Semaphore(1);

    LogLines() {
        logger.addHandler(this);
    }

    /** Returns how many lines contain all these words. */
    long count(String... words) {
        return lines.stream()
                .filter(line -> List.of(words).stream().allMatch(line::contains))
                .count();
    }

    @Override
    public void publish(LogRecord line) {
        if (line.getLevel().equals(Level.WARNING)) {
            warnings.acquireUninterruptibly();
            warnings.release();
        }
        lines.add(
                line.getParameters() == null
                        ? line.getMessage()
                        : MessageFormat.format(line.getMessage(), line.getParameters()));
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
    }

    @Override
    public String toString() {
        return String.join("\n", lines);
    }
}
