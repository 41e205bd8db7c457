package dev.keelraft.multiraft.internal.tcp;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.SSLContext;

/** A transport whose packets are strings, with queues for all that it reports. */
final class Member implements Transport.Receiver<String>, Transport.Codec<String>, AutoCloseable {
    /** Only a test that fails waits this long. */
    static final int WAIT_SECONDS = 20;

    final long id;
    final String address;
    final Addresses addresses;
    final Transport<String> transport;
    final BlockingQueue<String> packets = new LinkedBlockingQueue<>();
    final BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
    final BlockingQueue<Long> ended = new LinkedBlockingQueue<>();
    final BlockingQueue<Long> callers = new LinkedBlockingQueue<>();
    final BlockingQueue<Runnable> untaken = new LinkedBlockingQueue<>();
    volatile boolean takes = true;
    volatile boolean allowsFurtherCalls;
    volatile Transport.Call<?> answer = (in, out) -> in.transferTo(out);

    Member(String cluster, Addresses addresses, ServerSocket port, Optional<SSLContext> tls, SocketLimits limits) {
        this.addresses = addresses;
        id = addresses.self;
        address = "127.0.0.1:" + port.getLocalPort();
        transport = new Transport<>(cluster, addresses, port, tls, false, this, this, limits);
        transport.start();
    }

    static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        T next = queue.poll(WAIT_SECONDS, SECONDS);
        if (next == null) {
            throw new AssertionError("nothing has arrived");
        }
        return next;
    }

    void send(long to, String packet) {
        transport.send(to, packet, packet.length());
    }

    /** Pings, as a host does, until the queue has an element. Returns that element. */
    <T> T pingUntil(long to, BlockingQueue<T> queue) throws InterruptedException {
        for (int pings = 0; pings < 100 * WAIT_SECONDS; pings++) {
            send(to, "ping");
            T next = queue.poll(10, MILLISECONDS);
            if (next != null) {
                return next;
            }
        }
        throw new AssertionError("nothing has arrived");
    }

    @Override
    public void encode(String packet, CodedOutputStream out) throws IOException {
        if (packet.equals("too large")) {
            byte[] mebibyte = new byte[1 << 20];
            for (int count = 0; count < 64; count++) {
                out.writeRawBytes(mebibyte);
            }
        }
        out.writeStringNoTag(packet);
        if (packet.equals("unencodable")) {
            throw new IllegalStateException("the codec has failed");
        }
    }

    @Override
    public String decode(CodedInputStream in) throws IOException {
        String packet = in.readStringRequireUtf8();
        if (packet.equals("invalid")) {
            throw new IllegalArgumentException("the codec refuses it");
        }
        return packet;
    }

    @Override
    public void receive(long from, List<String> received, Runnable taken) {
        if (takes) {
            taken.run();
        } else {
            untaken.add(taken);
        }
        received.forEach(packet -> packets.add(from + ":" + packet));
    }

    @Override
    public void ended(long process) {
        ended.add(process);
    }

    @Override
    public boolean converse(long from, DataInputStream in, DataOutputStream out) throws IOException {
        callers.add(from);
        answer.run(in, out);
        return allowsFurtherCalls;
    }

    @Override
    public void inform(String line) {
        warn("INFO " + line);
    }

    @Override
    public void warn(String problem) {
        warnings.add(problem);
    }

    @Override
    public void close() {
        transport.close();
    }
}
