package dev.keelraft.host.internal.group;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.protocol.Fate;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.Applier;
import dev.keelraft.host.internal.state.Overrun;
import dev.keelraft.host.internal.state.Proposal;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Decides <b>what becomes of a command that exceeds a limit of this member</b>: see {@link Overrun}. Another member may
 * have executed it, and told the client. Then it runs again without the limit. It is refused only if it is held
 * everywhere. Until either is known, this member executes nothing. Belongs to the loop thread.
 *
 * <p>A member that is down must not let runaway SQL stop the group. So a majority is enough if it includes the process
 * that has proposed the command, and so has told no client a result.
 */
final class Overruns {
    /** For how many ticks the word of a member counts. */
    private static final int FRESH_TICKS = 3;

    private record Word(Fate.Kind kind, long heardNanos) {}

    private final GroupContext context;
    private final GroupView view;
    private final Applier applier;
    private final Writes writes;
    private final Writes.Proposer proposer;
    private final Map<Long, Word> words = new TreeMap<>();

    /** The command that the words are about. */
    private long command;

    /** The refused command that the log may not name yet; 0 if there is none. */
    private long unrecorded;

    Overruns(GroupContext context, GroupView view, Applier applier, Writes writes, Writes.Proposer proposer) {
        this.context = context;
        this.view = view;
        this.applier = applier;
        this.writes = writes;
        this.proposer = proposer;
    }

    /** Says what this member waits for; empty if it does not. */
    Optional<String> trouble() {
        return Optional.ofNullable(applier.unsettled())
                .map(held -> "command " + held.command() + " has no result here, because " + held.getMessage()
                        + ". This member waits until another one has executed it, or all others have failed too."
                        + " If this lasts, start the members that are down");
    }

    /** Lets a tick pass. */
    void tick() {
        Overrun held = applier.unsettled();
        if (held != null) {
            if (command != held.command()) {
                command = held.command();
                words.clear();
                context.log(Level.WARNING, trouble().orElseThrow());
            }
            others().forEach(member -> send(member, command, ownWordOn(held)));
            if (isHeldEverywhere(held)) {
                settle(true);
            }
        } else if (unrecorded != 0 && context.applied().commandIndex() >= unrecorded && proposer.canPropose()) {
            long refused = unrecorded;
            unrecorded = 0;
            proposer.propose(
                    Proposal.encodeRefusal(refused),
                    attempt -> unrecorded = attempt == Writes.Attempt.IN_LOG ? unrecorded : refused);
        }
    }

    private List<Long> others() {
        return view.members().stream()
                .map(GroupMember::id)
                .filter(member -> member != context.member())
                .toList();
    }

    private Fate.Kind ownWordOn(Overrun held) {
        return writes.hasSession(held.session()) ? Fate.Kind.HELD_BY_PROPOSER : Fate.Kind.HELD;
    }

    private void send(long member, long index, Fate.Kind kind) {
        context.transport().send(context.group(), new Fate(context.member(), member, index, kind).encode());
    }

    private boolean isHeldEverywhere(Overrun held) {
        long now = context.host().clock().nanos();
        Map<Long, Fate.Kind> known = new TreeMap<>(Map.of(context.member(), ownWordOn(held)));
        words.forEach((member, word) -> {
            if (now - word.heardNanos <= FRESH_TICKS * context.timing().tickNanos()) {
                known.put(member, word.kind);
            }
        });
        List<Long> holding = known.keySet().stream()
                .filter(member -> known.getOrDefault(member, Fate.Kind.ABSTAINS).isHeld())
                .toList();
        List<Long> voters = context.applied().confState().voters();
        return holding.containsAll(others())
                || (known.containsValue(Fate.Kind.HELD_BY_PROPOSER)
                        && 2 * voters.stream().filter(holding::contains).count() > voters.size()
                        && others().stream()
                                .allMatch(member -> known.containsKey(member)
                                        || !context.transport().isReachable(member)));
    }

    /** Takes the word of another member, and answers if that one waits. The group may have ended. */
    void heard(Fate fate, boolean hasEnded) {
        Overrun held = hasEnded ? null : applier.unsettled();
        if (held == null || held.command() != fate.command()) {
            if (fate.kind().isHeld()) {
                answerTo(fate.command(), hasEnded).ifPresent(kind -> send(fate.from(), fate.command(), kind));
            }
        } else if (fate.kind() == Fate.Kind.EXECUTED || fate.kind() == Fate.Kind.REFUSED) {
            settle(fate.kind() == Fate.Kind.REFUSED);
        } else if (command == fate.command()) {
            words.put(fate.from(), new Word(fate.kind(), context.host().clock().nanos()));
        }
    }

    private Optional<Fate.Kind> answerTo(long index, boolean hasEnded) {
        AppliedState applied = context.applied();
        Overrun held = applied.held();
        if (applied.state().facts().refused().contains(index)) {
            return Optional.of(Fate.Kind.REFUSED);
        }
        if (context.isTrusted() && (applied.commandIndex() >= index || (held != null && held.command() > index))) {
            return Optional.of(Fate.Kind.EXECUTED);
        }
        return hasEnded || !context.isTrusted() ? Optional.of(Fate.Kind.ABSTAINS) : Optional.empty();
    }

    private void settle(boolean isRefused) {
        long index = requireNonNull(applier.unsettled()).command();
        context.log(
                Level.WARNING,
                "command " + index
                        + (isRefused
                                ? " is refused, because no member has executed it within the limits"
                                : " runs again without the limits, because another member has executed it"));
        unrecorded = isRefused ? index : unrecorded;
        applier.resume(isRefused);
        context.scheduler().requestTurn();
    }

    /** Returns whether the log needs no further entry. */
    boolean isIdle() {
        return unrecorded == 0;
    }
}
