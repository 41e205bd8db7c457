package dev.keelraft.host.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.testsupport.Await;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Asks the members of {@link ChaosMember}, one after the other, until it has an answer. Belongs to one thread. */
final class ChaosClient implements AutoCloseable {
    /** A member may be frozen. */
    private static final int ATTEMPT_MILLIS = 2_000;

    private final List<Integer> ports;
    private int member;
    private Socket socket = new Socket();
    private BufferedReader in = new BufferedReader(Reader.nullReader());

    ChaosClient(List<Integer> ports, int first) {
        this.ports = ports;
        this.member = first;
    }

    String ask(String line) {
        return Await.value("an answer to " + line, Duration.ofMillis(50), () -> attempt(line));
    }

    private Optional<String> attempt(String line) {
        try {
            if (!socket.isConnected()) {
                socket.connect(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), ports.get(member % ports.size())));
                socket.setSoTimeout(ATTEMPT_MILLIS);
                in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            }
            socket.getOutputStream().write((line + "\n").getBytes(UTF_8));
            return Optional.of(Optional.ofNullable(in.readLine()).orElseThrow(EOFException::new));
        } catch (IOException e) {
            close();
            socket = new Socket();
            member++;
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
