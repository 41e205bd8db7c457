package dev.keelraft.pages;

import dev.keelraft.MemoryStorage;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.Status;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/** A group in one thread, on the public API, whose hosts leave out the duties that a test names. */
final class CarelessGroup {
    /** What a host can leave out. */
    enum Duty {
        TICK,
        TAKE_READY,
        SEND_AFTER_PERSIST,
        ADVANCE,
        PERSISTED,
        APPLIED,
        REPORT_SNAPSHOT
    }

    /** A node with its log, and all Readys that it has returned. */
    record Member(RawNode node, MemoryStorage log, Set<Duty> omitted, List<Ready> readys) {
        Status status() {
            return node.status();
        }

        RaftRole role() {
            return status().softState().role();
        }

        long commit() {
            return status().hardState().commit();
        }

        boolean takesReady() {
            return node.hasReady() && !omitted.contains(Duty.TAKE_READY);
        }

        Status.Peer peer(long id) {
            return status().peers().stream()
                    .filter(peer -> peer.id() == id)
                    .findAny()
                    .orElseThrow();
        }
    }

    static final List<Long> THREE = List.of(1L, 2L, 3L);

    Predicate<Message> isLost = message -> false;
    ToLongFunction<Message> receiver = Message::to;
    UnaryOperator<Message> rewrite = message -> message;

    private final Map<Long, Member> members = new TreeMap<>();
    private final boolean isAsync;

    CarelessGroup(boolean isAsync) {
        this.isAsync = isAsync;
    }

    /** Starts a member, which joins if there are no founders. */
    Member start(long id, List<Long> founders) {
        MemoryStorage log = new MemoryStorage();
        return run(
                id,
                founders.isEmpty() ? RawNode.join(config(id), log) : RawNode.bootstrap(config(id), log, founders),
                log);
    }

    private RaftConfig config(long id) {
        return RaftConfig.builder(id, new Random(id))
                .asyncStorageWrites(isAsync)
                .maxCommittedBytes(1 << 10)
                .maxUncommittedBytes(1 << 20)
                .build();
    }

    private Member run(long id, RawNode node, MemoryStorage log) {
        Member member = new Member(node, log, EnumSet.noneOf(Duty.class), new ArrayList<>());
        members.put(id, member);
        return member;
    }

    void startThree(Duty... omitted) {
        THREE.forEach(id -> start(id, THREE).omitted().addAll(List.of(omitted)));
    }

    /** Starts three members, and returns member 1 when it leads. */
    Member startAndElect() {
        startThree();
        settle();
        member(1).node().campaign();
        settle();
        return member(1);
    }

    Member member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    List<Member> members() {
        return List.copyOf(members.values());
    }

    List<Member> leaders() {
        return members().stream()
                .filter(member -> member.role() == RaftRole.LEADER)
                .toList();
    }

    void tick(int count) {
        for (int i = 0; i < count; i++) {
            members().stream()
                    .filter(member -> !member.omitted().contains(Duty.TICK))
                    .forEach(member -> member.node().tick());
            settle();
        }
    }

    void settle() {
        while (members().stream().anyMatch(Member::takesReady)) {
            members().stream().filter(Member::takesReady).forEach(this::handleReady);
        }
    }

    private void handleReady(Member member) {
        RawNode node = member.node();
        Set<Duty> omitted = member.omitted();
        Ready ready = node.ready();
        member.readys().add(ready);
        member.log().append(ready.snapshot(), ready.hardState(), ready.entries());
        for (Entry entry : ready.committedEntries()) {
            if (entry.type().isConfChange()) {
                node.applyConfChange(entry);
            }
        }
        if (!isAsync && !omitted.contains(Duty.ADVANCE)) {
            node.advance(ready);
        }
        if (isAsync && !omitted.contains(Duty.PERSISTED)) {
            node.persisted(ready);
        }
        if (isAsync && !omitted.contains(Duty.APPLIED)) {
            node.applied(ready);
        }
        ready.messages().forEach(message -> send(member, message));
        if (!omitted.contains(Duty.SEND_AFTER_PERSIST) && !omitted.contains(Duty.PERSISTED)) {
            ready.messagesAfterPersist().forEach(message -> send(member, message));
        }
    }

    private void send(Member sender, Message message) {
        Member target = isLost.test(message) ? null : members.get(receiver.applyAsLong(message));
        if (target != null) {
            target.node().step(rewrite.apply(message));
        }
        if (message.type() == MessageType.INSTALL_SNAPSHOT && !sender.omitted().contains(Duty.REPORT_SNAPSHOT)) {
            sender.node().reportSnapshot(message.to(), target != null);
        }
    }
}
