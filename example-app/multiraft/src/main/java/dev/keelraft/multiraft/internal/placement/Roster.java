package dev.keelraft.multiraft.internal.placement;

import dev.keelraft.multiraft.internal.disk.PeerFile;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.Response;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Knows which processes the cluster has, and their last stores. */
public final class Roster {
    private static final int GONE_TIMEOUTS = 10;

    private final long store;
    private final Clock clock;
    private final FailureDetector detector;
    private final Orders orders;
    private final Supplier<List<Long>> peers;
    private final PeerFile heard;
    private final List<Runnable> waiting = new ArrayList<>();

    /** What each process has said of the others in its last ping. */
    private final Map<Integer, Map<Integer, Long>> said = new HashMap<>();

    /** Creates a roster. {@code peers} returns the processes whose addresses are known. */
    Roster(
            long store,
            Clock clock,
            FailureDetector detector,
            Orders orders,
            Supplier<List<Long>> peers,
            PeerFile heard) {
        this.store = store;
        this.clock = clock;
        this.detector = detector;
        this.orders = orders;
        this.peers = peers;
        this.heard = heard;
        heard.all().keySet().forEach(detector::know);
    }

    void learn(Packet ping) {
        int sender = Ids.process(ping.from());
        Map<Integer, Long> others = ping.stores();
        heard.note(sender, ping.from());
        said.put(sender, others);
        others.forEach((process, itsStore) -> {
            if (!detector.answers(process) && !heard.all().containsKey(process)) {
                heard.note(process, itsStore);
                detector.know(process);
            }
        });
        heard.flush();
    }

    /** Returns what this process tells the others. A new directory learns of a silent process only in this way. */
    public Map<Integer, Long> known() {
        Map<Integer, Long> all = new TreeMap<>(heard.all());
        all.put(Ids.process(store), store);
        return all;
    }

    /** Returns whether any process has ever had a packet of this one. */
    public boolean hasHeardOf(int process) {
        return heard.all().containsKey(process);
    }

    /** Returns the stores that are taken for the last one of a process. They differ if some have missed its new disk. */
    public List<Long> lastStoresOf(int process) {
        if (detector.answers(process)) {
            return List.of(detector.storeOf(process));
        }
        return Stream.concat(
                        Stream.of(heard.all()),
                        detector.running().stream().map(peer -> said.getOrDefault(Ids.process(peer), Map.of())))
                .map(stores -> stores.getOrDefault(process, 0L))
                .filter(each -> each != 0)
                .distinct()
                .toList();
    }

    /** Returns the other processes, also the emptied ones. */
    public List<Integer> others() {
        return detector.processes(peers.get()).sorted().toList();
    }

    /** Returns the other processes that may have members, without those that have answered a question. */
    public List<Integer> absent(Collection<Integer> answered) {
        return othersThat(process -> !answered.contains(process));
    }

    /** Returns the processes that do not answer, and may have members. */
    public List<Integer> silent() {
        return othersThat(process -> !detector.answers(process));
    }

    private List<Integer> othersThat(IntPredicate condition) {
        return detector.processes(peers.get())
                .filter(process -> condition.test(process) && !orders.hasEmptied(process))
                .sorted()
                .toList();
    }

    /** Returns whether an emptied process has long sent nothing. It gets no pings until it does, or is revived. */
    public boolean isGone(int process) {
        return orders.hasEmptied(process) && detector.quietTicks(process) > (long) GONE_TIMEOUTS * clock.timeout;
    }

    boolean isKnown(long process) {
        return process == Ids.process(store) || detector.processes(peers.get()).anyMatch(each -> each == process);
    }

    /** Returns the refusal of a request that names an unknown process. */
    public Optional<Response> refusalOfUnknown(List<Long> processes) {
        return processes.stream()
                .filter(process -> !isKnown(process))
                .findFirst()
                .map(process -> process > 0 && process <= Ids.MAX_PROCESS
                        ? Response.unavailable(
                                "unknown process " + process + ": check its id, or wait until it has met this process")
                        : Response.invalid("unknown process " + process + ": the ids are 1 to " + Ids.MAX_PROCESS));
    }

    /** Runs a job when each process has had the time to answer. Just after a start, a running one may still seem silent. */
    public void afterFirstContact(Runnable job) {
        if (hasHadContact()) {
            job.run();
        } else {
            waiting.add(job);
        }
    }

    private boolean hasHadContact() {
        return clock.now() >= detector.contactTicks() || silent().isEmpty();
    }

    void flush() {
        if (!waiting.isEmpty() && hasHadContact()) {
            List<Runnable> jobs = List.copyOf(waiting);
            waiting.clear();
            jobs.forEach(Runnable::run);
        }
    }
}
