package dev.keelraft.search;

import dev.keelraft.Applied;
import dev.keelraft.ForcedConfiguration;
import dev.keelraft.MemoryStorage;
import dev.keelraft.NodeProbe;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.ReadResult;
import dev.keelraft.ReadState;
import dev.keelraft.Ready;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import dev.keelraft.search.Violation.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** A real node, and the smallest host that keeps the contract of Ready. */
final class Member {
    private static final int MAX_READYS_PER_INPUT = 100;

    private final int id;
    private final Start start;
    private final Questions questions = new Questions();
    private long incarnation;
    private RaftConfig config;
    private RawNode node;
    private MemoryStorage written = new MemoryStorage();
    private MemoryStorage synced = new MemoryStorage();
    private MemoryStorage backup = new MemoryStorage();
    private Applied applied = new Applied(0, ConfState.EMPTY);
    private @Nullable Ready open;
    private long reads;
    private boolean isLost;

    /** Creates a member that bootstraps if it is a founder, and otherwise joins. */
    Member(int id, Start start) {
        this.id = id;
        this.start = start;
        this.incarnation = start.hasIncarnations() ? 1 : 0;
        this.config = newConfig();
        List<Long> founders =
                LongStream.rangeClosed(1, start.founders()).boxed().toList();
        this.node =
                id <= founders.size() ? RawNode.bootstrap(config, written, founders) : RawNode.join(config, written);
        work(false, new ArrayList<>());
    }

    private RaftConfig newConfig() {
        // A node draws the first token of its forwarded reads. Tokens must not repeat after a restart.
        RaftConfig.Builder builder = RaftConfig.builder(id, () -> reads << 8).incarnation(incarnation);
        start.settings().accept(builder, id);
        return builder.build();
    }

    View view() {
        return View.of(node, synced, open != null);
    }

    /**
     * Handles an input, and returns the messages that the member sends.
     *
     * @throws Violation if the member breaks a rule on its own, or fails
     */
    List<Message> handle(Input input) {
        List<Message> sent = new ArrayList<>();
        if (isLost) {
            return sent;
        }
        try {
            // A follower never protects its leader here: to ignore a request for a vote is the same as to lose it.
            NodeProbe.setElapsedTicks(node, leads() ? 0 : config.electionTicks());
            call(input, sent);
            questions.check(node);
            work(input.isSlow(), sent);
            questions.check(node);
            NodeProbe.checkInvariants(node);
        } catch (RuntimeException e) {
            throw e instanceof Violation ? e : new Violation(e);
        }
        return sent;
    }

    private boolean leads() {
        return node.status().softState().role() == RaftRole.LEADER;
    }

    private void call(Input input, List<Message> sent) {
        switch (input.kind()) {
            case MESSAGE, FORWARDED_READ -> receive(input.argument(Message.class), sent);
            case TIMEOUT -> {
                NodeProbe.setElapsedTicks(node, 2 * config.electionTicks());
                node.tick();
            }
            case PROPOSAL -> node.propose(new byte[] {1});
            case CHANGE -> node.proposeConfChange(input.argument(ConfChange.class));
            case READ -> {
                byte[] context = {input.argument(Integer.class).byteValue()};
                reads += node.readIndex(context) == ReadResult.FORWARDED ? 1 : 0;
            }
            case QUESTION -> questions.ask(node, input.argument(Integer.class), sent);
            case TRANSFER -> node.transferLeadership(input.argument(Integer.class));
            case HEARTBEAT -> node.tick();
            case QUORUM_LOSS -> {
                for (int check = 0; check < 2 && leads(); check++) {
                    NodeProbe.setElapsedTicks(node, config.electionTicks());
                    node.tick();
                }
            }
            case SNAPSHOT -> compact();
            case RESTART -> restart(written, applied);
            case POWER_LOSS -> restart(synced, stateOf(synced.snapshot()));
            case LOST_COMMIT -> loseCommit(input.argument(Long.class));
            case SLOW_READY -> complete(Objects.requireNonNull(open), sent);
            case LOSS -> isLost = true;
            case RESCUE -> {
                ForcedConfiguration forced = RawNode.forceConfiguration(
                        id, synced, stateOf(synced.snapshot()), List.of(input.argument(Long.class)));
                synced.append(Snapshot.NONE, forced.hardState(), forced.entries());
                restart(synced, stateOf(synced.snapshot()));
            }
            case BACKUP -> backup = copy(synced);
            case NEW_DISK -> {
                incarnation += incarnation == 0 ? 0 : 1;
                restart(backup, stateOf(backup.snapshot()));
            }
        }
    }

    private void receive(Message message, List<Message> sent) {
        if (Questions.isQuestionOrAnswer(message)) {
            questions.receive(node, config, message, sent);
        } else {
            node.step(message);
        }
    }

    private void work(boolean isSlow, List<Message> sent) {
        for (int count = 0; open != null || node.hasReady(); count++) {
            if (count == MAX_READYS_PER_INPUT) {
                throw Rule.NO_FAILURE.broken("member " + id + " still has work after " + count + " Readys");
            }
            Ready ready = open == null ? take(sent) : open;
            if (isSlow && (ready.mustSync() || !ready.committedEntries().isEmpty())) {
                open = ready;
                return;
            }
            complete(ready, sent);
        }
    }

    private Ready take(List<Message> sent) {
        Ready ready = node.ready();
        sent.addAll(ready.messages());
        for (ReadState read : ready.readStates()) {
            if (read.index() < read.context()[0]) {
                throw Rule.FRESH_READS.broken(
                        "a read gets index " + read.index() + ", but began after the commit of " + read.context()[0]);
            }
        }
        return ready;
    }

    private void complete(Ready ready, List<Message> sent) {
        written.append(ready.snapshot(), ready.hardState(), ready.entries());
        if (ready.mustSync()) {
            synced = copy(written);
        }
        sent.addAll(ready.messagesAfterPersist());
        if (!ready.snapshot().isNone()) {
            if (ready.snapshot().index() < applied.index()) {
                throw Rule.STATE_MACHINE_SAFETY.broken(ready.snapshot() + " is older than " + applied);
            }
            applied = stateOf(ready.snapshot());
        }
        ready.committedEntries().forEach(this::apply);
        node.advance(ready);
        open = null;
    }

    private void apply(Entry entry) {
        if (entry.index() != applied.index() + 1 || entry.term() != written.term(entry.index())) {
            throw Rule.STATE_MACHINE_SAFETY.broken(entry + " is not the stored entry after " + applied.index());
        }
        ConfState members =
                entry.type().isConfChange() ? node.applyConfChange(entry).confState() : applied.confState();
        applied = new Applied(entry.index(), members);
    }

    private void compact() {
        long index = applied.index();
        if (index >= written.firstIndex()) {
            written.saveSnapshot(new Snapshot(index, written.term(index), applied.confState(), new byte[0]));
            written.compact(index);
            synced = copy(written);
        }
    }

    private void loseCommit(long oldCommit) {
        HardState stored = synced.hardState();
        synced.setHardState(new HardState(stored.term(), stored.vote(), Math.min(stored.commit(), oldCommit)));
        restart(synced, stateOf(synced.snapshot()));
    }

    private void restart(MemoryStorage disk, Applied state) {
        written = copy(disk);
        synced = copy(disk);
        applied = state;
        open = null;
        questions.forget();
        config = newConfig();
        node = disk.hardState().isEmpty() ? RawNode.join(config, written) : RawNode.restart(config, written, state);
    }

    private static Applied stateOf(Snapshot snapshot) {
        return new Applied(snapshot.index(), snapshot.confState());
    }

    private static MemoryStorage copy(MemoryStorage disk) {
        MemoryStorage copy = new MemoryStorage();
        copy.append(
                disk.snapshot(),
                disk.hardState(),
                disk.entries(disk.firstIndex(), disk.lastIndex() + 1, Long.MAX_VALUE));
        return copy;
    }
}
