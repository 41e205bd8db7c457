package queue;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Jobs that wait, are taken by a worker, or are done. */
public final class JobQueue implements StateMachine {
    /** Names are bounded, because {@code writeUTF} in the snapshot takes at most 65,535 bytes. */
    private static final Pattern COMMAND = Pattern.compile("(put|take|done) (\\S{1,1000})");

    private final TreeMap<String, String> jobs = new TreeMap<>();

    /** Executes "put JOB", "take WORKER" or "done JOB". A name is one word of up to 1,000 characters. */
    @Override
    public byte[] apply(long index, byte[] command) {
        Matcher words = COMMAND.matcher(new String(command, StandardCharsets.UTF_8));
        String answer = words.matches()
                ? execute(words.group(1), words.group(2))
                : "refused: expected put, take or done, and one word of up to 1,000 characters";
        return answer.getBytes(StandardCharsets.UTF_8);
    }

    private String execute(String verb, String name) {
        return switch (verb) {
            case "put" -> jobs.putIfAbsent(name, "waiting") == null ? "queued" : "known";
            case "take" -> take(name);
            default -> jobs.computeIfPresent(name, (job, state) -> "done") == null ? "unknown" : "done";
        };
    }

    private String take(String worker) {
        for (Map.Entry<String, String> job : jobs.entrySet()) {
            if (job.getValue().equals("waiting")) {
                job.setValue("taken by " + worker);
                return job.getKey();
            }
        }
        return "nothing to do";
    }

    public boolean hasWork() {
        return jobs.containsValue("waiting");
    }

    public String stateOf(String job) {
        return jobs.getOrDefault(job, "unknown");
    }

    @Override
    public SnapshotWriter snapshot() {
        Map<String, String> copy = new TreeMap<>(jobs);
        return stream -> {
            DataOutputStream out = new DataOutputStream(stream);
            out.writeInt(copy.size());
            for (Map.Entry<String, String> job : copy.entrySet()) {
                out.writeUTF(job.getKey());
                out.writeUTF(job.getValue());
            }
            out.flush();
        };
    }

    @Override
    public void restore(InputStream stream) throws IOException {
        DataInputStream in = new DataInputStream(stream);
        for (int left = in.readInt(); left > 0; left--) {
            jobs.put(in.readUTF(), in.readUTF());
        }
    }
}
