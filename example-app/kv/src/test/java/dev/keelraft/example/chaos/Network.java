package dev.keelraft.example.chaos;

import dev.keelraft.host.FaultyProxy;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;

/**
 * The network in front of one member. Each direction between the member and each caller can be slow or cut.
 *
 * <p>Bytes that a cut holds back arrive when the cut ends, as with TCP after a cable was out for a short time.
 */
final class Network implements AutoCloseable {
    /** How bytes flow in one direction; a rate of 0 has no limit. */
    record Flow(boolean cut, long delayMillis, long bytesPerSecond) {
        static final Flow OPEN = new Flow(false, 0, 0);
        static final Flow CUT = new Flow(true, 0, 0);

        private boolean holdsBack(long arrivedNanos, int bytes) {
            long nanos = delayMillis * 1_000_000
                    + (bytesPerSecond == 0 ? 0 : Math.max(0, bytes) * 1_000_000_000L / bytesPerSecond);
            return cut || System.nanoTime() - arrivedNanos < nanos;
        }
    }

    private record Link(String caller, boolean toMember) {}

    private final Map<Link, Flow> flows = new ConcurrentHashMap<>();
    private final FaultyProxy proxy;

    /**
     * Starts a network.
     *
     * @param port the port where others reach the member
     * @param target the port of the member
     * @param callers returns the name of the member that has a connection from this port
     */
    Network(int port, int target, IntFunction<String> callers) throws IOException {
        proxy = new FaultyProxy(port, target, callerPort -> {
            String caller = callers.apply(callerPort);
            return (toMember, arrivedNanos, bytes) ->
                    flows.getOrDefault(new Link(caller, toMember), Flow.OPEN).holdsBack(arrivedNanos, bytes);
        });
    }

    /** Changes both directions between a caller and the member. */
    void set(String caller, Flow toMember, Flow fromMember) {
        flows.put(new Link(caller, true), toMember);
        flows.put(new Link(caller, false), fromMember);
    }

    /** Ends all connections. */
    void reset() {
        proxy.cut();
    }

    @Override
    public void close() throws IOException {
        proxy.close();
    }
}
