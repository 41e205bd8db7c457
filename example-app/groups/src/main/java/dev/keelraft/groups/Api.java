package dev.keelraft.groups;

import static dev.keelraft.map.Refusal.require;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import dev.keelraft.map.Endpoint;
import dev.keelraft.map.Refusal;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Passes packets and requests to the loop. A client posts one request in each line, and gets one {@link Outcome} for each. */
final class Api implements Endpoint.Service {
    static final int MAX_LINES = 1000;
    static final int MAX_NOTE_BYTES = 1024;
    private static final int MAX_BODY_BYTES = 256 << 10;
    private static final int MAX_CLIENTS = 64;
    private static final int TIMEOUT_SECONDS = 5;
    private static final String USAGE =
            "post lines of: create GROUP, add GROUP NUMBER [NOTE], read GROUP, remove GROUP, status";
    private static final Pattern SPACES = Pattern.compile("\\s+");
    private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

    private final Host host;
    private final Semaphore clients = new Semaphore(MAX_CLIENTS);
    private final Semaphore batches;

    Api(Host host) {
        this.host = host;
        batches = new Semaphore(2 * host.peers.size());
    }

    @Override
    public void receive(List<byte[]> encoded) {
        List<Packet> packets = encoded.stream().map(Packet::decode).toList();
        for (Packet packet : packets) {
            require(
                    packet.to() == host.id && host.peers.contains(packet.from()),
                    "a packet of member " + packet.from() + " for member " + packet.to() + " has reached member "
                            + host.id);
        }
        acquire(batches, "packets");
        try {
            onLoop(() -> packets.forEach(host::receive));
        } finally {
            batches.release();
        }
    }

    @Override
    public Endpoint.Answer serveClient(HttpExchange exchange, boolean isForwarded) throws IOException {
        acquire(clients, "clients");
        try {
            String body = new String(Endpoint.body(exchange, MAX_BODY_BYTES), UTF_8).replace("\uFEFF", "");
            List<String> lines = body.lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .toList();
            require(
                    !lines.isEmpty() && lines.size() <= MAX_LINES,
                    "the body has " + lines.size() + " lines, not 1 to " + MAX_LINES + "; " + USAGE);
            return new Endpoint.Answer(
                    HTTP_OK, serve(lines.stream().map(this::parse).toList()));
        } finally {
            clients.release();
        }
    }

    private String serve(List<Consumer<Consumer<Outcome>>> requests) {
        List<CompletableFuture<Outcome>> outcomes = requests.stream()
                .map(request -> new CompletableFuture<Outcome>())
                .toList();
        onLoop(() ->
                IntStream.range(0, requests.size()).forEach(i -> requests.get(i).accept(outcomes.get(i)::complete)));
        CompletableFuture.allOf(outcomes.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> true)
                .completeOnTimeout(false, TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
        Outcome late = Outcome.of(Outcome.Kind.UNKNOWN, "no answer within " + TIMEOUT_SECONDS + " seconds");
        return outcomes.stream().map(outcome -> outcome.getNow(late).toString()).collect(Collectors.joining("\n"));
    }

    private Consumer<Consumer<Outcome>> parse(String line) {
        String[] words = SPACES.split(line, 4);
        long group = words.length > 1 ? number(words[1]) : 0;
        return switch (words[0].toLowerCase(Locale.ROOT) + "/" + words.length) {
            case "create/2" -> reply -> host.create(group, reply);
            case "remove/2" -> reply -> host.remove(group, reply);
            case "read/2" -> reply -> host.read(group, new byte[0], reply);
            case "add/3", "add/4" -> {
                byte[] command = Numbers.add(number(words[2]), words.length == 4 ? words[3] : "");
                require(
                        command.length <= Long.BYTES + MAX_NOTE_BYTES,
                        "a note has at most " + MAX_NOTE_BYTES + " bytes");
                yield reply -> host.write(group, command, reply);
            }
            case "status/1" -> reply -> reply.accept(Outcome.of(Outcome.Kind.OK, host.status()));
            default -> throw new IllegalArgumentException("unknown request '" + line + "'; " + USAGE);
        };
    }

    private static long number(String word) {
        if (!NUMBER.matcher(word).matches()) {
            throw new IllegalArgumentException("invalid number '" + word + "': write 1 to 18 digits, and " + USAGE);
        }
        return Long.parseLong(word);
    }

    private static void acquire(Semaphore permits, String what) {
        if (!permits.tryAcquire()) {
            throw Refusal.tryAgain("overloaded: too many " + what + " are waiting");
        }
    }

    /** Waits for the loop, so that each permit stands for at most one job in its queue. */
    private void onLoop(Runnable job) {
        CompletableFuture<Boolean> taken = new CompletableFuture<>();
        host.post(() -> {
            taken.complete(true);
            job.run();
        });
        taken.join();
    }
}
