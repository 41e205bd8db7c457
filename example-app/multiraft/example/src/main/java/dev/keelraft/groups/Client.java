package dev.keelraft.groups;

import static java.net.HttpURLConnection.HTTP_OK;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Writes the numbers 0, 1, 2 and so on to each group, and checks them. The processes have the ids from 1 on. Thread-safe. */
final class Client {
    /** So many of the first processes are the founders. */
    static final int FOUNDERS = 3;

    private static final int LINES_PER_POST = 200;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(5);

    private record Request(int group, String line, String expected) {}

    /** How many writes have had no certain outcome, and were sent again. */
    final AtomicLong unknownOutcomes = new AtomicLong();

    private final List<String> addresses;
    private final AtomicLongArray written;
    private final AtomicIntegerArray leaders;

    Client(List<String> addresses, int groups) {
        this.addresses = addresses;
        written = new AtomicLongArray(groups);
        leaders =
                new AtomicIntegerArray(IntStream.generate(() -> 1).limit(groups).toArray());
    }

    void create(int firstGroup, int endGroup) {
        IntFunction<Request> create = group -> new Request(group, "create " + group, "ok created");
        IntStream.rangeClosed(1, Math.min(FOUNDERS, addresses.size()))
                .forEach(member -> complete(IntStream.range(firstGroup, endGroup), create, group -> member));
    }

    /** Adds the next number to each of these groups. An acknowledged number is never sent again. */
    void write(IntStream groups, String note) {
        IntFunction<String> line = group -> "add " + group + " " + written.getAndIncrement(group) + " " + note;
        complete(groups, group -> new Request(group, line.apply(group), "ok added"), this::leader);
    }

    /** Posts a request that moves members, until they have moved. */
    void move(int member, String line) {
        complete(IntStream.of(0), group -> new Request(group, line, "ok moved"), group -> member);
    }

    /** Gives each group its voters on these processes. */
    void changeVoters(String processes) {
        IntFunction<Request> change = group -> new Request(group, "voters " + group + " " + processes, "ok moved");
        complete(IntStream.range(0, written.length()), change, this::leader);
    }

    int leader(int group) {
        return leaders.get(group);
    }

    /** Reads each group at one member, while no write runs. Returns the number of writes, or throws if one is missing. */
    long check(int member) {
        IntFunction<Request> read =
                group -> new Request(group, "read " + group, "ok all below " + written.get(group) + ", and 0 more");
        complete(IntStream.range(0, written.length()), read, group -> member);
        return IntStream.range(0, written.length()).mapToLong(written::get).sum();
    }

    private void complete(IntStream groups, IntFunction<Request> requestOf, IntUnaryOperator memberOf) {
        long start = System.nanoTime();
        for (List<Request> open = groups.mapToObj(requestOf).toList(); !open.isEmpty(); ) {
            Map<Request, String> failed = new LinkedHashMap<>();
            open.stream()
                    .collect(Collectors.groupingBy(request -> memberOf.applyAsInt(request.group())))
                    .forEach((member, its) -> {
                        for (int from = 0; from < its.size(); from += LINES_PER_POST) {
                            attempt(member, its.subList(from, Math.min(its.size(), from + LINES_PER_POST)), failed);
                        }
                    });
            open = List.copyOf(failed.keySet());
            if (!open.isEmpty() && System.nanoTime() - start > TIMEOUT_NANOS) {
                throw new IllegalStateException(
                        "'" + open.get(0).line() + "' keeps failing: " + failed.get(open.get(0)));
            }
            LockSupport.parkNanos(open.isEmpty() ? 0 : PAUSE_NANOS);
        }
    }

    private void attempt(int member, List<Request> requests, Map<Request, String> failed) {
        Iterator<String> answers =
                post(member, requests.stream().map(Request::line).toList()).iterator();
        for (Request request : requests) {
            String answer = answers.next();
            if (!answer.startsWith("ok ")) {
                failed.put(request, answer);
                unknownOutcomes.addAndGet(
                        answer.startsWith("unknown ") && request.line().startsWith("add ") ? 1 : 0);
                leaders.set(
                        request.group(),
                        answer.startsWith("leader ")
                                ? Integer.parseInt(answer.substring("leader ".length()))
                                : member % addresses.size() + 1);
            } else if (!answer.equals(request.expected())) {
                throw new IllegalStateException("member " + member + " answers '" + request.line() + "' with '" + answer
                        + "', not with '" + request.expected() + "'");
            }
        }
    }

    /** Returns an answer for each line. */
    List<String> post(int member, List<String> lines) {
        byte[] body = String.join("\n", lines).getBytes(UTF_8);
        try {
            var http = (HttpURLConnection) URI.create("http://" + addresses.get(member - 1) + "/")
                    .toURL()
                    .openConnection(Proxy.NO_PROXY);
            http.setReadTimeout(2000 * Api.TIMEOUT_SECONDS);
            http.setDoOutput(true);
            http.setFixedLengthStreamingMode(body.length); // So the JDK does not repeat the request by itself.
            http.getOutputStream().write(body);
            boolean isOk = http.getResponseCode() == HTTP_OK;
            byte[] answer;
            try (InputStream in = isOk ? http.getInputStream() : http.getErrorStream()) {
                answer = in.readAllBytes();
            }
            // The JDK does not report that the server has ended in the middle of its answer.
            if (answer.length != http.getContentLengthLong()) {
                throw new EOFException("the answer ends after " + answer.length + " bytes");
            }
            String text = new String(answer, UTF_8);
            return isOk ? text.lines().toList() : Collections.nCopies(lines.size(), "refused " + text.strip());
        } catch (ConnectException e) {
            return Collections.nCopies(lines.size(), "refused " + e);
        } catch (IOException e) {
            return Collections.nCopies(lines.size(), "unknown " + e);
        }
    }
}
