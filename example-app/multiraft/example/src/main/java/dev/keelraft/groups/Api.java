package dev.keelraft.groups;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_ENTITY_TOO_LARGE;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.keelraft.multiraft.MultiRaft;
import dev.keelraft.multiraft.Outcome;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A client posts one request in each line, and gets one line for each. {@code GET} without a body is a health probe. */
record Api(MultiRaft raft) implements HttpHandler {
    static final int MAX_LINES = 1000;
    static final int MAX_NOTE_BYTES = 1024;
    static final int MAX_BODY_BYTES = 256 << 10;

    /** The library answers earlier, unless a state blocks its thread. */
    static final int TIMEOUT_SECONDS = 10;

    private static final String USAGE =
            "post lines of: create GROUP [PROCESS,...], add GROUP NUMBER [NOTE], read GROUP,"
                    + " delete GROUP (removeEverywhere), remove GROUP, discard GROUP, groups, voters GROUP PROCESS,...,"
                    + " replace FROM TO, empty PROCESS, repair PROCESS, meet PROCESS ADDRESS, status";
    private static final Pattern SPACES = Pattern.compile("\\s+");
    private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

    /** A valid line, which has had no effect yet. */
    private interface Request {
        CompletableFuture<String> send();
    }

    private record Answer(int status, String text) {}

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String method = exchange.getRequestMethod();
            byte[] body = exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
            // A close with unread bytes resets the connection, and the answer is lost. The server's timeout ends this
            // read.
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            // Any web page can let a browser post to 127.0.0.1. The browser then adds this header.
            Answer answer = exchange.getRequestHeaders().containsKey("Origin")
                    ? new Answer(HTTP_FORBIDDEN, "this server refuses requests of web pages: send no header Origin")
                    : answer(method, body);
            byte[] text = (answer.text() + "\n").getBytes(UTF_8);
            // An answer can repeat a line of the request, which a browser must not run as a page.
            exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
            exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
            exchange.sendResponseHeaders(answer.status(), method.equals("HEAD") ? -1 : text.length);
            if (!method.equals("HEAD")) {
                exchange.getResponseBody().write(text);
            }
        }
    }

    private Answer answer(String method, byte[] body) {
        if (body.length > MAX_BODY_BYTES) {
            return new Answer(HTTP_ENTITY_TOO_LARGE, "the body is over the limit of " + MAX_BODY_BYTES + " bytes");
        } else if (body.length == 0 && (method.equals("GET") || method.equals("HEAD"))) {
            return probe();
        }
        try {
            List<String> lines = new String(body, UTF_8)
                    .replace("\uFEFF", "")
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .toList();
            if (lines.isEmpty() || lines.size() > MAX_LINES) {
                throw new IllegalArgumentException(
                        "the body has " + lines.size() + " lines, not 1 to " + MAX_LINES + "; " + USAGE);
            }
            return new Answer(HTTP_OK, serve(lines.stream().map(this::parse).toList()));
        } catch (IllegalArgumentException invalid) {
            return new Answer(HTTP_BAD_REQUEST, String.valueOf(invalid.getMessage()));
        }
    }

    private Answer probe() {
        return raft.problem()
                .map(problem -> new Answer(HTTP_UNAVAILABLE, problem))
                .orElse(new Answer(HTTP_OK, "ok"));
    }

    private static String serve(List<Request> requests) {
        List<CompletableFuture<String>> answers =
                requests.stream().map(Request::send).toList();
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> true)
                .completeOnTimeout(false, TIMEOUT_SECONDS, SECONDS)
                .join();
        String late = "unknown no answer within " + TIMEOUT_SECONDS + " seconds";
        return answers.stream().map(answer -> answer.getNow(late)).collect(Collectors.joining("\n"));
    }

    private Request parse(String line) {
        String[] words = SPACES.split(line, 3);
        return switch (words[0].toLowerCase(Locale.ROOT) + "/" + words.length) {
            case "add/3" -> {
                long group = number(words[1]);
                byte[] command = command(SPACES.split(words[2], 2));
                yield () -> raft.write(group, command).thenApply(Api::withResult);
            }
            case "read/2" -> {
                long group = number(words[1]);
                yield () -> raft.read(group, new byte[0]).thenApply(Api::withResult);
            }
            case "create/2" -> {
                long group = number(words[1]);
                yield order("created", () -> raft.create(group));
            }
            case "create/3" -> {
                long group = number(words[1]);
                List<Integer> voters = Flags.parseProcesses(words[2]);
                yield order("created", () -> raft.createOn(group, voters));
            }
            case "remove/2" -> {
                long group = number(words[1]);
                yield order("removed", () -> raft.remove(group));
            }
            case "discard/2" -> {
                long group = number(words[1]);
                yield order("removed", () -> raft.discard(group));
            }
            case "delete/2" -> {
                long group = number(words[1]);
                yield order("removed", () -> raft.removeEverywhere(group));
            }
            case "groups/1" ->
                () -> raft.listGroups()
                        .thenApply(
                                list -> textOf(list.outcome(), () -> list.ids().toString()));
            case "voters/3" -> {
                long group = number(words[1]);
                List<Integer> voters = Flags.parseProcesses(words[2]);
                yield order("moved", () -> raft.setVoters(group, voters));
            }
            case "replace/3" -> {
                int from = Flags.parseProcess(words[1]);
                int to = Flags.parseProcess(words[2]);
                yield order("moved", () -> raft.replace(from, to));
            }
            case "empty/2" -> {
                int process = Flags.parseProcess(words[1]);
                yield order("moved", () -> raft.empty(process));
            }
            case "repair/2" -> {
                int process = Flags.parseProcess(words[1]);
                yield order("moved", () -> raft.repair(process));
            }
            case "meet/3" -> {
                int process = Flags.parseProcess(words[1]);
                String address = Flags.parseValidAddress("address", words[2]);
                yield () -> CompletableFuture.completedFuture(meet(process, address));
            }
            case "status/1" -> () -> raft.status().thenApply(status -> "ok " + status);
            default -> throw new IllegalArgumentException("no such request '" + line + "'; " + USAGE);
        };
    }

    private static byte[] command(String[] numberAndNote) {
        byte[] command = Numbers.add(number(numberAndNote[0]), numberAndNote.length == 2 ? numberAndNote[1] : "");
        if (command.length > Long.BYTES + MAX_NOTE_BYTES) {
            throw new IllegalArgumentException("a note has at most " + MAX_NOTE_BYTES + " bytes");
        }
        return command;
    }

    private static long number(String word) {
        if (!NUMBER.matcher(word).matches()) {
            throw new IllegalArgumentException("invalid number '" + word + "': write 1 to 18 digits, and " + USAGE);
        }
        return Long.parseLong(word);
    }

    private String meet(int process, String address) {
        try {
            raft.meet(process, address);
            return "ok met";
        } catch (IllegalArgumentException | IllegalStateException e) {
            return "refused " + e.getMessage();
        }
    }

    private static Request order(String done, Supplier<CompletableFuture<Outcome>> call) {
        return () -> call.get().thenApply(outcome -> textOf(outcome, () -> done));
    }

    private static String withResult(Outcome outcome) {
        return textOf(outcome, () -> new String(outcome.result(), UTF_8));
    }

    private static String textOf(Outcome outcome, Supplier<String> result) {
        return switch (outcome.kind()) {
            case OK -> "ok " + result.get();
            case NOT_LEADER -> "leader " + outcome.leader();
            case NO_MEMBER, UNAVAILABLE, INVALID -> "refused " + outcome;
            case UNKNOWN, INCOMPLETE -> "unknown " + outcome;
        };
    }
}
