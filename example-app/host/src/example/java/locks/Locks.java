package locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.LeaderJob;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Fair locks that expire unless their owners renew them. {@link Lease} is the client. Each member serves {@link #query}, and registers
 * {@link #job}. No wall clock is used: the leader measures the time that passes, and subtracts it from the claims.
 */
public final class Locks implements StateMachine {
    static final String WAITING = "waiting";

    private static final Pattern CLAIM =
            Pattern.compile("(take|renew|release) (\\S{1,100}) (\\d{1,18}) (.{1,1000})", Pattern.DOTALL);
    private static final Pattern TICK = Pattern.compile("tick (\\d{1,18}) (\\d{1,18}) (\\d{1,18})");
    /** A new leader continues from the last tick, so an election does not start the leases again. */
    private static final long MAX_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    /** The token is {@link #WAITING} until the lock is granted. */
    private record Claim(long renewedIndex, long leftNanos, String token) {}

    /** For each lock, the claims by their owners, in the order of arrival. */
    private final Map<String, Map<String, Claim>> locks = new TreeMap<>();

    private long lastIndex;

    /** Returns the leader's job, which ends the claims that have expired, and grants the free locks. */
    public static LeaderJob job(RaftGroup<Locks> group) {
        return lead -> {
            long seenIndex = 0;
            long begin = lead.nanoTime();
            long since = begin;
            while (!lead.isOver()) {
                // The index first: only the claims that existed before an interval may be charged for it.
                long index = group.read(state -> state.lastIndex).get();
                long now = lead.nanoTime();
                // A stalled leader could take no renewals either.
                long passed = Math.min(now - since, 2 * MAX_PAUSE_NANOS);
                String tick = "tick " + lead.fence() + " " + seenIndex + " " + passed;
                long pause = Long.parseLong(
                        new String(lead.propose(tick.getBytes(UTF_8)).get(), UTF_8));
                seenIndex = index;
                since = now;
                // A new leader ticks sooner, so that short terms count too.
                group.withTimeout(Duration.ofNanos(Math.min(pause, now - begin + MAX_PAUSE_NANOS / 50)))
                        .awaitChange(Locks::pauseNanos, pause)
                        .get();
            }
        };
    }

    /** Returns how long the next tick can wait. */
    private long pauseNanos() {
        long pause = locks.isEmpty() ? Long.MAX_VALUE : MAX_PAUSE_NANOS;
        for (Map<String, Claim> claims : locks.values()) {
            Claim first = claims.values().iterator().next();
            pause = Math.min(pause, first.token.equals(WAITING) ? 0 : first.leftNanos);
        }
        return pause;
    }

    /** Answers "OWNER NAME" with the owner's token, with "waiting", or with "none". */
    public byte[] query(byte[] query) {
        String[] words = new String(query, UTF_8).split(" ", 2);
        return tokenOf(words[0], words.length < 2 ? "" : words[1]).getBytes(UTF_8);
    }

    private String tokenOf(String owner, String name) {
        Claim claim = locks.getOrDefault(name, Map.of()).get(owner);
        return claim == null ? "none" : claim.token;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        lastIndex = index;
        Matcher claim = CLAIM.matcher(new String(command, UTF_8));
        Matcher tick = TICK.matcher(new String(command, UTF_8));
        String answer =
                "refused: expected take, renew or release, an owner, nanoseconds, and a name of 1 to 1,000 characters";
        if (claim.matches()) {
            answer = claim(claim.group(1), claim.group(2), Long.parseLong(claim.group(3)), claim.group(4));
        } else if (tick.matches()) {
            answer = tick(Long.parseLong(tick.group(1)), Long.parseLong(tick.group(2)), Long.parseLong(tick.group(3)));
        }
        return answer.getBytes(UTF_8);
    }

    private String claim(String verb, String owner, long nanos, String name) {
        Map<String, Claim> claims = locks.computeIfAbsent(name, any -> new LinkedHashMap<>());
        Claim old = claims.get(owner);
        if (verb.equals("release")) {
            claims.remove(owner);
        } else if (old != null) {
            claims.put(owner, new Claim(lastIndex, Math.max(nanos, old.leftNanos), old.token));
        } else if (verb.equals("take")) {
            claims.put(owner, new Claim(lastIndex, nanos, WAITING));
        }
        locks.remove(name, Map.of());
        return tokenOf(owner, name);
    }

    /* A rescue uses indexes again, but no term. Only the leader's job knows its term, so only a tick grants a lock. */
    private String tick(long fence, long seenIndex, long nanos) {
        String token = String.format(Locale.ROOT, "%016x-%016x", fence, lastIndex);
        for (Map<String, Claim> claims : locks.values()) {
            claims.replaceAll((owner, claim) -> claim.renewedIndex > seenIndex
                    ? claim
                    : new Claim(claim.renewedIndex, claim.leftNanos - nanos, claim.token));
            claims.values().removeIf(claim -> claim.leftNanos <= 0);
            claims.entrySet().stream()
                    .findFirst()
                    .filter(first -> first.getValue().token.equals(WAITING))
                    .ifPresent(first -> first.setValue(
                            new Claim(first.getValue().renewedIndex, first.getValue().leftNanos, token)));
        }
        locks.values().removeIf(Map::isEmpty);
        return Long.toString(pauseNanos());
    }

    @Override
    public SnapshotWriter snapshot() {
        StringBuilder text = new StringBuilder().append(lastIndex);
        locks.forEach(
                (name, claims) -> claims.forEach((owner, claim) -> text.append("\n" + URLEncoder.encode(name, UTF_8)
                        + " " + owner + " " + claim.renewedIndex + " " + claim.leftNanos + " " + claim.token)));
        return out -> out.write(text.toString().getBytes(UTF_8));
    }

    @Override
    public void restore(InputStream in) throws IOException {
        String[] lines = new String(in.readAllBytes(), UTF_8).split("\n", -1);
        lastIndex = Long.parseLong(lines[0]);
        for (int i = 1; i < lines.length; i++) {
            String[] words = lines[i].split(" ", -1);
            locks.computeIfAbsent(URLDecoder.decode(words[0], UTF_8), any -> new LinkedHashMap<>())
                    .put(words[1], new Claim(Long.parseLong(words[2]), Long.parseLong(words[3]), words[4]));
        }
    }
}
