package tickets;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.loop.Machine;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;

/** Hands out numbers. The commands are "take NAME" and "drop NAME"; a query is a name. */
public class Tickets implements Machine {
    final Map<String, Long> held = new TreeMap<>();
    private long last;

    @Override
    public byte[] apply(long index, byte[] command) {
        String text = new String(command, UTF_8);
        if (text.matches("take \\w+")) { // A repeated command returns the same number.
            return bytes(held.computeIfAbsent(text.substring(5), name -> ++last));
        }
        if (text.matches("drop \\w+")) {
            held.remove(text.substring(5));
            return bytes("dropped");
        }
        return bytes("invalid command");
    }

    @Override
    public byte[] query(byte[] name) {
        return bytes(held.getOrDefault(new String(name, UTF_8), 0L));
    }

    @Override
    public Capture capture() {
        StringBuilder text = new StringBuilder().append(last);
        held.forEach((name, number) -> text.append(" " + name + " " + number));
        return snapshot -> snapshot.write(bytes(text));
    }

    @Override
    public void clear() {
        last = 0;
        held.clear();
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
        String[] words = new String(snapshot.readAllBytes(), UTF_8).split(" ", -1);
        last = Long.parseLong(words[0]);
        for (int i = 1; i < words.length; i += 2) {
            held.put(words[i], Long.parseLong(words[i + 1]));
        }
    }

    static byte[] bytes(Object value) {
        return value.toString().getBytes(UTF_8);
    }
}
