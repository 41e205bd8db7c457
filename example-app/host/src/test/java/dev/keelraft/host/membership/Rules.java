package dev.keelraft.host.membership;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.GroupStatus;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.Fleet.Pod;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** What the operator has decided, and the rules that follow from that. They are checked ten times a second. */
final class Rules {
    /** The processes that should be members. */
    final List<Pod> pods;

    final Set<Pod> learners = new HashSet<>();

    private final Fleet fleet;

    /** The members that have their disks, and that the operator wants to keep. */
    private final Set<Long> healthy = new TreeSet<>();

    private final Set<Long> removed = new TreeSet<>();
    private final Set<Long> demoted = new TreeSet<>();

    /** The addresses that the operator has ever given to each member. */
    private final Map<Long, Set<String>> configured = new HashMap<>();

    private final List<String> answered;
    private long highestIndex;

    Rules(Fleet fleet, List<Pod> pods) {
        this.fleet = fleet;
        this.pods = pods;
        this.answered = new ArrayList<>(ask(group -> group.read(Diary::lines)));
        keepChecking();
    }

    private void keepChecking() {
        check();
        fleet.hosts.sent.clear();
        fleet.hosts.network.in(100, this::keepChecking);
    }

    private void check() {
        pods.forEach(pod -> allow(pod, pod.address));
        for (Pod pod : pods) {
            pod.group()
                    .map(RaftGroup::status)
                    .filter(status -> status.appliedIndex() > highestIndex)
                    .ifPresent(this::check);
        }
    }

    private void check(GroupStatus latest) {
        highestIndex = latest.appliedIndex();
        List<Long> ids = latest.members().stream().map(GroupMember::id).toList();
        require(ids.containsAll(healthy), "a healthy member is removed");
        require(ids.stream().noneMatch(removed::contains), "a removed member is back");
        for (GroupMember member : latest.members()) {
            require(!member.isVoter() || !demoted.contains(member.id()), "a demoted member votes");
            Set<String> given = configured.get(member.id());
            require(given == null || given.contains(member.address()), "a member has an address that it was not given");
        }
    }

    void allow(Pod pod, String address) {
        configured.computeIfAbsent(pod.id, any -> new HashSet<>()).add(address);
    }

    void wipe(Pod pod) {
        healthy.remove(pod.id);
        pod.wipe();
    }

    void remove(Pod pod) {
        long id = pod.id;
        healthy.remove(id);
        pods.remove(pod);
        learners.remove(pod);
        ask(group -> group.remove(id));
        check();
        removed.add(id);
    }

    void demote(Pod pod) {
        ask(group -> group.addLearner(pod.id, pod.address));
        check();
        demoted.add(pod.id);
        learners.add(pod);
    }

    void promote(Pod pod) {
        demoted.remove(pod.id);
        learners.remove(pod);
        ask(group -> group.promote(pod.id));
    }

    /** Repeats a request at one running member after the other, until it succeeds. */
    <T> T ask(Function<RaftGroup<Diary>, CompletableFuture<T>> request) {
        for (int attempt = 0; ; attempt++) {
            require(attempt < 60, "the majority does not serve");
            Optional<CompletableFuture<T>> answer =
                    pods.get(attempt % pods.size()).group().map(request);
            answer.ifPresent(future -> fleet.hosts.until(future::isDone));
            if (answer.isPresent() && !answer.get().isCompletedExceptionally()) {
                return answer.get().join();
            }
            fleet.pass(300);
        }
    }

    /** Executes a command that is large enough to cause a snapshot. */
    void write() {
        String line = answered.size() + "x".repeat(600);
        ask(group -> group.propose(Diary.bytes(line)));
        answered.add(line);
    }

    /** Demands that all processes become the members, with their roles and addresses, and serve all commands. */
    void requireAll() {
        for (int waited = 0; !pods.stream().allMatch(this::knowsAll); waited += 100) {
            require(waited < 90_000, "the members do not become those that the operator wants");
            fleet.pass(100);
        }
        check();
        pods.forEach(pod -> healthy.add(pod.id));
        write();
        for (Pod pod : pods) {
            require(!pod.group().orElseThrow().ended().isDone(), "a healthy member has stopped");
            require(
                    ask(any -> pod.group().orElseThrow().read(Diary::lines)).containsAll(answered),
                    "a command is lost");
        }
    }

    private boolean knowsAll(Pod pod) {
        List<GroupMember> wanted = pods.stream()
                .map(each -> new GroupMember(each.id, each.address, !learners.contains(each)))
                .sorted(Comparator.comparingLong(GroupMember::id))
                .toList();
        return pod.group()
                .map(RaftGroup::status)
                .filter(status -> status.leader() != 0 && status.members().equals(wanted))
                .isPresent();
    }

    void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise + ": "
                    + pods.stream()
                            .map(pod -> "\n" + pod + " " + pod.group().map(RaftGroup::status))
                            .toList());
        }
    }
}
