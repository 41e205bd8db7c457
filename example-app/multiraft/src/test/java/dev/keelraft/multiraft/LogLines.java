package dev.keelraft.multiraft;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Collects what all processes of this JVM log. A test that uses it must be isolated. */
public final class LogLines extends Handler implements AutoCloseable {
    volatile Runnable afterLine = () -> {};
    private final Logger logger = Logger.getLogger("dev.keelraft.multiraft");
    private final List<String> lines = new CopyOnWriteArrayList<>();

    public LogLines() {
        logger.addHandler(this);
    }

    public List<String> with(String text) {
        return lines.stream().filter(line -> line.contains(text)).toList();
    }

    @Override
    public void publish(LogRecord line) {
        lines.add(line.getMessage());
        afterLine.run();
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
    }
}
