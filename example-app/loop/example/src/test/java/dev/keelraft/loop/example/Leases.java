package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.loop.Leadership;
import dev.keelraft.loop.Machine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The recipes of {@code example-app/loop/docs/recipes.md}. The commands are "second", "use VERSION", and "take CLIENT NUMBER NAME". From
 * version 2 on, names ignore their case. A query returns the state's time.
 */
final class Leases implements Machine {
    static final int LEASE_SECONDS = 3;

    private record Session(long number, String result) {}

    private final Map<String, Long> ends = new TreeMap<>();
    private final Map<String, Session> sessions = new TreeMap<>();
    private final int newestVersion;
    private long now;
    private int version = 1;

    Leases(int newestVersion) {
        this.newestVersion = newestVersion;
    }

    static void keepTime(Leadership leadership, Executor afterOneSecond) {
        afterOneSecond.execute(() -> {
            if (!leadership.ended().isDone()) {
                var _ = leadership.propose("second".getBytes(UTF_8));
                keepTime(leadership, afterOneSecond);
            }
        });
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        String[] words = new String(command, UTF_8).split(" ", -1);
        String result = switch (words[0]) {
            case "second" -> passSecond();
            case "use" -> use(Integer.parseInt(words[1]));
            default -> once(words[1], Long.parseLong(words[2]), () -> take(words[3]));
        };
        return result.getBytes(UTF_8);
    }

    private String passSecond() {
        now++;
        ends.values().removeIf(end -> end <= now);
        return "";
    }

    private String take(String name) {
        String key = version >= 2 ? name.toLowerCase(Locale.ROOT) : name;
        return ends.putIfAbsent(key, now + LEASE_SECONDS) == null ? "taken" : "held";
    }

    private String once(String client, long number, Supplier<String> command) {
        Session last = sessions.get(client);
        if (last == null || number > last.number()) {
            last = new Session(number, command.get());
            sessions.put(client, last);
        }
        return number == last.number() ? last.result() : "outdated";
    }

    private String use(int wanted) {
        if (wanted > newestVersion) {
            throw new IllegalStateException("the group uses version " + wanted + ": upgrade this member");
        }
        version = Math.max(version, wanted);
        return "version " + version;
    }

    @Override
    public byte[] query(byte[] question) {
        return Long.toString(now).getBytes(UTF_8);
    }

    @Override
    public Capture capture() {
        StringBuilder text = new StringBuilder().append(version).append(' ').append(now);
        ends.forEach((name, end) -> text.append("\n" + name + " " + end));
        sessions.forEach((client, last) -> text.append("\n" + client + " " + last.number() + " " + last.result()));
        return out -> new DataOutputStream(out).writeUTF(text.toString());
    }

    @Override
    public void clear() {
        ends.clear();
        sessions.clear();
        now = 0;
        version = 1;
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
        String[] lines = new DataInputStream(snapshot).readUTF().split("\n", -1);
        String[] head = lines[0].split(" ", -1);
        use(Integer.parseInt(head[0]));
        now = Long.parseLong(head[1]);
        for (int i = 1; i < lines.length; i++) {
            String[] words = lines[i].split(" ", -1);
            if (words.length == 2) {
                ends.put(words[0], Long.parseLong(words[1]));
            } else {
                sessions.put(words[0], new Session(Long.parseLong(words[1]), words[2]));
            }
        }
    }
}
