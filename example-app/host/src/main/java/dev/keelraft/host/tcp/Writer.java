package dev.keelraft.host.tcp;

import dev.keelraft.host.transport.SendQueue;
import dev.keelraft.host.transport.Traffic;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Writes the frames that wait for one connection, and signs of life when there are none. */
final class Writer implements Runnable {
    private final Connection connection;
    private final SendQueue<Frame> queue;
    private final long signMillis;
    private final Traffic traffic;

    Writer(Connection connection, SendQueue<Frame> queue, long signMillis, Traffic traffic) {
        this.connection = connection;
        this.queue = queue;
        this.signMillis = signMillis;
        this.traffic = traffic;
    }

    /** Writes until the queue is closed or the connection breaks, and closes the connection. */
    @Override
    public void run() {
        List<Frame> batch = new ArrayList<>();
        try {
            while (queue.take(batch, signMillis)) {
                write(batch);
                batch.clear();
            }
        } catch (IOException e) {
            // The thread that reads notices the end too, and reports it.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            connection.close();
        }
    }

    private void write(List<Frame> batch) throws IOException {
        if (batch.isEmpty()) {
            connection.out.empty(FrameType.ALIVE);
        }
        int messages = 0;
        for (Frame frame : batch) {
            frame.write(connection.out.begin(frame.type(), frame.bytes()));
            connection.out.end();
            messages += frame instanceof Frame.OfMessage ? 1 : 0;
        }
        connection.out.flush();
        traffic.send(messages);
    }
}
