package dev.keelraft.groups.compare;

import java.io.IOException;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** One member's share of a load. {@code load.go} does the same: change both. */
final class Load {
    private static final int ALL_DRAWS = 1 << 18;
    private static final int COMMANDS = 256;

    /** How many requests this member may have open. */
    final int inFlight;

    private final Server server;
    private final boolean isAnywhere;
    private final int[] draws;

    /** Random bytes, so that compression would gain nothing. */
    private final byte[][] commands;

    private final AtomicInteger sent = new AtomicInteger();

    /** Draws groups for the whole cluster, keeps those that this member serves, and takes that share of the requests. */
    Load(Server server, int bytes, int allInFlight, Row.Spread spread, long seed) throws IOException {
        this.server = server;
        isAnywhere = spread == Row.Spread.ALL_PROCESSES;
        boolean isSkewed = spread == Row.Spread.SKEWED;
        boolean[] led = server.led();
        boolean forwards = server.forwards();
        SplittableRandom random = new SplittableRandom(seed);
        int[] own = new int[ALL_DRAWS];
        int count = 0;
        for (int i = 0; i < ALL_DRAWS; i++) {
            double x = random.nextDouble();
            int group = Math.min(led.length - 1, (int) (isSkewed ? Math.pow(led.length + 1, x) - 1 : x * led.length));
            if (isAnywhere || led[group] != forwards) {
                own[count++] = group;
            }
        }
        draws = Arrays.copyOf(own, count);
        int sendersPerGroup = isAnywhere ? 3 : forwards ? 2 : 1;
        inFlight = (int) Math.ceil((double) allInFlight * count / ALL_DRAWS / sendersPerGroup);
        commands = new byte[COMMANDS][bytes];
        Arrays.stream(commands).forEach(random::nextBytes);
    }

    /** Sends the next request. Any thread may call this. It takes no lock, for the libraries that answer on many threads. */
    void send(Call call, long dueNanos) {
        int sequence = sent.getAndIncrement() & Integer.MAX_VALUE;
        call.group = draws[sequence % draws.length];
        call.isAnywhere = isAnywhere;
        call.nanos = dueNanos;
        call.send(server, commands[sequence % COMMANDS]);
    }
}
