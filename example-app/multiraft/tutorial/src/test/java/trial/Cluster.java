package trial;

import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Starts, asks and kills the processes of a {@link Trial}. Their data is in a new temporary directory. */
final class Cluster implements AutoCloseable {
    private final Path directory = Files.createTempDirectory("keel-trial");
    private final List<String> addresses = new ArrayList<>();
    private final Map<Integer, Process> running = new ConcurrentHashMap<>();
    private final Map<String, CompletableFuture<String>> answers = new ConcurrentHashMap<>();
    private final AtomicLong requests = new AtomicLong();
    private final int founders;
    private final int groups;

    Cluster(int founders, int groups) throws IOException {
        this.founders = founders;
        this.groups = groups;
        while (addresses.size() <= founders) {
            try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                addresses.remove("127.0.0.1:" + free.getLocalPort());
                addresses.add("127.0.0.1:" + free.getLocalPort());
            }
        }
    }

    void start(int id) throws IOException {
        startBare(id);
        untilOk(
                "open " + id + " " + addresses.get(id - 1) + " " + String.join(" ", addresses.subList(0, founders)),
                id);
    }

    void startBare(int id) throws IOException {
        Path data = Files.createDirectories(directory.resolve("" + id));
        List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java", "-Xmx256m"));
        command.addAll(List.of("-Djava.io.tmpdir=" + data, "-cp", System.getProperty("java.class.path")));
        command.addAll(List.of(Child.class.getName(), data.toString(), "" + groups));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        running.put(id, process);
        Runnable reader = () -> {
            for (Scanner lines = new Scanner(process.getInputStream()); lines.hasNextLine(); ) {
                String[] line = lines.nextLine().split(" ", 2);
                Optional.ofNullable(answers.get(line[0])).ifPresent(answer -> answer.complete(line[1]));
            }
        };
        new Thread(reader).start();
    }

    /** Returns the answer of a process. Throws if the process has ended by itself. */
    String ask(int id, String request) {
        Process process = running.get(id);
        if (process == null) {
            return "UNAVAILABLE";
        }
        String number = "" + requests.incrementAndGet();
        CompletableFuture<String> answer = new CompletableFuture<>();
        answers.put(number, answer);
        new PrintStream(process.getOutputStream(), true).print(number + " " + request + "\n");
        while (!answer.isDone() && process.isAlive()) {
            answer.copy().completeOnTimeout("", 100, TimeUnit.MILLISECONDS).join();
        }
        answers.remove(number);
        Trial.require(process.isAlive() || running.get(id) != process, "process " + id + " has failed");
        return answer.getNow("UNKNOWN");
    }

    /** Repeats a request at these processes in turn, and returns its result. */
    String untilOk(String request, int... ids) {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(10);
        while (true) {
            for (int id : ids) {
                String answer = ask(id, request);
                if (answer.startsWith("OK ")) {
                    return answer.substring(3);
                }
                Trial.require(!answer.startsWith("INVALID") && System.nanoTime() < end, request + ": " + answer);
            }
            LockSupport.parkNanos(50_000_000);
        }
    }

    void kill(int id) {
        running.remove(id).destroyForcibly().onExit().join();
    }

    public void close() throws IOException {
        running.keySet().forEach(this::kill);
        delete(directory);
    }

    private static void delete(Path folder) throws IOException {
        try (var files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
