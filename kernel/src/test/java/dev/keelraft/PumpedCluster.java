package dev.keelraft;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs members on one thread, with their logs on the heap, and a network that delivers every message by reference. This
 * is the usual workload for comparing raft libraries, and it measures only the kernel. Node 1 leads; every log begins
 * after a snapshot at index 1 of term 1.
 *
 * <p>The host allocates nothing of its own once its lists have grown.
 */
final class PumpedCluster {
    /** The number of newly applied entries after which a member compacts its log. */
    static final long COMPACTED_ENTRIES = 10_000;

    private final List<Member> members = new ArrayList<>();
    private List<Message> queue = new ArrayList<>();
    private List<Message> delivered = new ArrayList<>();
    private @Nullable UnaryOperator<Message> wire;

    /** Creates a group of voters with ids from 1 on; the first voter leads when the constructor returns. */
    PumpedCluster(int nodes) {
        this(LongStream.rangeClosed(1, nodes).boxed().toList(), UnaryOperator.identity());
    }

    /**
     * Creates a group of these voters with changes to the settings of {@link #config}; the first voter leads when the
     * constructor returns.
     */
    PumpedCluster(List<Long> voters, UnaryOperator<RaftConfig.Builder> settings) {
        for (long id : voters) {
            RaftConfig config = settings.apply(config(id)).build();
            members.add(new Member(config, voters));
        }
        leader().node.campaign();
        pump();
        if (leader().node.status().softState().role() != RaftRole.LEADER) {
            throw new AssertionError(
                    "the first node does not lead: " + leader().node.status());
        }
    }

    /** Returns the settings of the workload, which are the defaults. */
    static RaftConfig.Builder config(long id) {
        return RaftConfig.builder(id, new Random(id));
    }

    /** Returns a log that begins after a snapshot at index 1 of term 1. */
    static MemoryStorage storage(List<Long> voters) {
        return new MemoryStorage(new Snapshot(1, 1, ConfState.of(voters), new byte[0]));
    }

    /** Passes each further message through a function, such as a codec. */
    void deliverThrough(UnaryOperator<Message> wire) {
        this.wire = wire;
    }

    Member leader() {
        return members.get(0);
    }

    Member member(int place) {
        return members.get(place);
    }

    int size() {
        return members.size();
    }

    /** Returns a message with which the host of the first node proposes several entries at once. */
    Message proposal(List<byte[]> payloads) {
        List<Entry> entries = new ArrayList<>(payloads.size());
        for (byte[] payload : payloads) {
            entries.add(Entry.normal(0, 0, payload));
        }
        long id = leader().id;
        return new Message(MessageType.PROPOSE, id, id, 0, new Body.Propose(List.copyOf(entries)));
    }

    /**
     * Lets all members work, and delivers their messages, until no member has work left. A member may drop a message
     * that arrives too late, such as the second answer to a candidate that has won with the first one.
     */
    void pump() {
        boolean working = true;
        while (working) {
            working = false;
            for (int i = 0; i < members.size(); i++) {
                working |= members.get(i).handleReadys(queue);
            }
            while (!queue.isEmpty()) {
                working = true;
                List<Message> now = queue;
                queue = delivered;
                delivered = now;
                if (wire != null) {
                    now.replaceAll(wire);
                }
                for (int i = 0; i < now.size(); i++) {
                    receiver(now.get(i)).node.step(now.get(i));
                }
                now.clear();
            }
        }
    }

    Member receiver(Message message) {
        for (int i = 0; i < members.size(); i++) {
            if (members.get(i).id == message.to()) {
                return members.get(i);
            }
        }
        throw new AssertionError("no node has the id of the receiver: " + message);
    }

    /** Checks that every member has applied this number of entries with a payload since the start. */
    void checkApplied(long entries) {
        checkApplied(entries, entries);
    }

    /** Checks how many entries with a payload the leader and each follower have applied since the start. */
    void checkApplied(long byLeader, long byFollowers) {
        for (int i = 0; i < members.size(); i++) {
            long entries = i == 0 ? byLeader : byFollowers;
            if (members.get(i).appliedEntries != entries) {
                throw new AssertionError("node " + members.get(i).id + " has applied " + members.get(i).appliedEntries
                        + " entries, not " + entries);
            }
        }
    }

    /** A node with its host. */
    static final class Member {
        final long id;
        final RawNode node;
        private final MemoryStorage storage;
        private long applied = 1;
        private long compacted = 1;
        private long appliedEntries;
        private long confirmedReads;

        private Member(RaftConfig config, List<Long> voters) {
            id = config.id();
            storage = storage(voters);
            node = RawNode.restart(config, storage, new Applied(1, ConfState.of(voters)));
        }

        /** Returns the number of applied entries with a payload. */
        long appliedEntries() {
            return appliedEntries;
        }

        long confirmedReads() {
            return confirmedReads;
        }

        /**
         * Does all work that the node has for its host.
         *
         * @param network receives the node's messages
         * @return whether there was any work
         */
        boolean handleReadys(List<Message> network) {
            boolean any = false;
            while (node.hasReady()) {
                any = true;
                Ready ready = node.ready();
                addAll(network, ready.messages());
                storage.append(ready.snapshot(), ready.hardState(), ready.entries());
                addAll(network, ready.messagesAfterPersist());
                List<Entry> committed = ready.committedEntries();
                for (int i = 0; i < committed.size(); i++) {
                    applied = committed.get(i).index();
                    if (committed.get(i).payloadBytes() > 0) {
                        appliedEntries++;
                    }
                }
                confirmedReads += ready.readStates().size();
                node.advance(ready);
                if (applied - compacted >= COMPACTED_ENTRIES) {
                    storage.compact(applied);
                    compacted = applied;
                }
            }
            return any;
        }

        /* Avoids List.addAll, which first copies the other list. */
        @SuppressWarnings("UseBulkOperation")
        private static void addAll(List<Message> network, List<Message> messages) {
            for (int i = 0; i < messages.size(); i++) {
                network.add(messages.get(i));
            }
        }
    }
}
