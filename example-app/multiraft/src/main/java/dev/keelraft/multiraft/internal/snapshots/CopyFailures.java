package dev.keelraft.multiraft.internal.snapshots;

import dev.keelraft.multiraft.internal.disk.Export;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.model.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;
import java.util.function.LongPredicate;

/**
 * Lets another voter lead while a leader cannot provide a copy. If the state itself is the cause, the member is
 * <i>damaged</i>.
 */
public final class CopyFailures {
    private static final int ATTEMPTS = 3;
    private static final int MAX_PAUSE_TIMEOUTS = 64;

    private static final class Failures {
        int count;
        int transfers;
        long transferTick;
        Optional<Exception> damage = Optional.empty();
    }

    private final Clock clock;
    private final BiPredicate<Group, LongPredicate> handOver;
    private final Map<Group, Failures> byGroup = new LinkedHashMap<>();
    private final Set<Group> slow = new HashSet<>();

    /** Creates the part. {@code handOver} transfers a leadership to one of some voters, or returns false. */
    public CopyFailures(Clock clock, BiPredicate<Group, LongPredicate> handOver) {
        this.clock = clock;
        this.handOver = handOver;
    }

    void note(Group leader, Export export) {
        if (export.outgoing().isPresent() || leader.hasEnded()) {
            byGroup.remove(leader);
            return;
        }
        Failures failures = byGroup.computeIfAbsent(leader, key -> new Failures());
        if (failures.count++ == 0) {
            failures.transferTick = clock.now() + clock.timeout;
        } else if (failures.count >= ATTEMPTS) {
            failures.damage = export.stateFailure().or(() -> failures.damage);
            passOn(leader, failures);
        }
    }

    /** Notes at each tick that a copy makes no progress. */
    void noteHang(Group group, boolean isNeeded) {
        Failures failures = byGroup.computeIfAbsent(group, key -> new Failures());
        failures.damage = failures.damage.or(() -> Optional.of(new TimeoutException("the copy makes no progress")));
        if (isNeeded) {
            passOn(group, failures);
        }
    }

    private void passOn(Group leader, Failures failures) {
        if (clock.now() >= failures.transferTick && leader.leads() && transfer(leader, failures.transfers)) {
            // Each voter may fail, and a transfer interrupts the writes.
            failures.transferTick =
                    clock.now() + clock.timeout * Math.min(MAX_PAUSE_TIMEOUTS, 2L << Math.min(++failures.transfers, 6));
        }
    }

    /** Transfers a group, first to the best voter. Each later attempt begins with another, so that two that fail do not pass it between them. */
    public boolean transfer(Group leader, int attempt) {
        LongPredicate hasLog = voter -> !leader.lacks(voter, leader.storage.firstIndex() - 1);
        if (attempt == 0) {
            return handOver.test(leader, hasLog);
        }
        List<Long> voters = new ArrayList<>(leader.members().state().voters());
        Collections.rotate(voters, -voters.indexOf(leader.member) - attempt);
        return voters.stream().filter(hasLog::test).anyMatch(voter -> handOver.test(leader, each -> each == voter));
    }

    public Optional<Exception> damageOf(Group group) {
        return Optional.ofNullable(byGroup.get(group)).flatMap(failures -> failures.damage);
    }

    /** Notes a copy that has ended although it seemed to hang. Slow voters would otherwise pass the group on for ever. */
    void noteSlow(Group group) {
        if (!group.hasEnded()) {
            slow.add(group);
        }
    }

    boolean isSlow(Group group) {
        return slow.contains(group);
    }

    /** Forgets a member that has ended. */
    public void remove(Group group) {
        slow.remove(group);
        byGroup.remove(group);
    }
}
