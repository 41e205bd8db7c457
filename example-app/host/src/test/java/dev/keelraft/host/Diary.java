package dev.keelraft.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Keeps its commands, which are texts, and answers each with its index. */
public final class Diary implements StateMachine {
    private final List<String> lines = new ArrayList<>();

    public static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    public static String text(byte[] bytes) {
        return new String(bytes, UTF_8);
    }

    public List<String> lines() {
        return List.copyOf(lines);
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        lines.add(text(command));
        return bytes(Long.toString(index));
    }

    @Override
    public SnapshotWriter snapshot() {
        List<String> copy = lines();
        return out -> out.write(bytes(copy.stream().map(line -> line + "\n").collect(Collectors.joining())));
    }

    @Override
    public void restore(InputStream in) throws IOException {
        text(in.readAllBytes()).lines().forEach(lines::add);
    }
}
