package dev.keelraft.host.internal.group;

import dev.keelraft.ProposalResult;
import dev.keelraft.ProposalResult.Outcome;
import dev.keelraft.host.GroupMember;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.protocol.Hindrance;
import dev.keelraft.host.internal.protocol.ReplicaMark;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfChange.Transition;
import dev.keelraft.model.ConfState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Changes the members of a group, one at a time, until they are as a caller wants them. Belongs to the loop thread.
 *
 * <p>A request names a goal and not a step, for example "4 is a voter at this address". So it does not matter how far
 * an earlier attempt has got, or whether a step is in the log twice: this class compares the goal with the members as
 * they are now, and proposes the next step. A new voter is a learner first, and becomes a voter when it has caught up.
 * The other members never wait for an empty one.
 */
public final class MemberChanges {
    /** A goal needs four steps at most. Without this limit, a state that forgets addresses would fill the log. */
    private static final int MOST_STEPS = 32;

    /** What a member is to be. */
    public enum Goal {
        VOTER,
        /** A voter, unless it was demoted or replaces a demoted member. Only the leader takes these steps. */
        JOINED,
        LEARNER,
        /** A learner that is never promoted. */
        REPLICA,
        /** As it is now, at another address. */
        MOVED,
        REMOVED
    }

    /** The group, as this class needs it. */
    interface Group {
        /** Proposes a change to the leader. The answer may get lost. */
        void propose(ConfChange change, Consumer<ProposalResult> answer);

        /** Returns the members after the last applied entry. */
        ConfState confState();

        /** Returns what the group knows about its members. */
        Map<Long, MemberInfo> members();

        /** Returns whether a member has sent commands. Such a member has told the group of its own incarnation. */
        boolean isUsed();

        /** Returns whether the address of a member is in the state, and not only in the list of founders. */
        default boolean hasStoredAddress(long member) {
            return true;
        }

        /** Returns whether a learner was demoted. */
        default boolean wasDemoted(long member) {
            return false;
        }

        /** Returns whether learners get a vote by themselves, unless they were demoted. */
        default boolean promotesLearners() {
            return false;
        }

        /** Returns whether this member leads. */
        boolean leads();

        /** Tells whether this member has applied all that was committed at the call. By default it has. */
        default void catchUp(Consumer<Boolean> done) {
            done.accept(true);
        }

        /** Tells the operator why a change has waited for an election timeout. */
        default void waitsFor(String reason) {}
    }

    /**
     * What a caller wants.
     *
     * @param member the member that the goal is about
     * @param replaced a member to remove in the same step that gives the new one its vote; 0 for none
     * @param address where the others reach the member; not needed to remove it, or to promote a learner
     * @param basis if there are any, the request fails when the group has other members, or this member does not lead
     */
    public record Wish(long member, Goal goal, long replaced, String address, List<GroupMember> basis) {
        public Wish(long member, Goal goal, String address) {
            this(member, goal, 0, address, List.of());
        }
    }

    private static final class Request {
        private final Wish wish;
        private final boolean isPatient;
        private final long deadlineNanos;
        private final CompletableFuture<List<GroupMember>> done;

        /** For how many ticks the leader has refused the next step for now; 0 if it has not. */
        private int refusedTicks;

        /** Whether a step may be in the log, without being applied here. */
        private boolean isProposed;

        /** Whether a step was given up for lost. The leader may refuse its copy because it has that step. */
        private boolean isInDoubt;

        /** Whether this member has all changes before the request, and whether it is finding out. */
        private boolean hasCaughtUp;

        private boolean isCatchingUp;
        /** What the leader has named when it has last refused the next step. */
        private Optional<Hindrance> hindrance = Optional.empty();

        /** What the log has said. A slow member is silent and behind in turns. */
        private final Set<Hindrance> logged = new HashSet<>();
        /** Whether the group has had the member since the request began. */
        private boolean wasMember;

        /** Whether the group has lacked the member since then. */
        private boolean wasMissing;

        /** Whether the member has had the wanted address since then. Another one is from a later move, and stays. */
        private boolean hadAddress;

        /** How many changes of the members were applied while a step of this request was out. */
        private int steps;

        Request(Wish wish, boolean isPatient, long deadlineNanos, CompletableFuture<List<GroupMember>> done) {
            this.wish = wish;
            this.isPatient = isPatient;
            this.deadlineNanos = deadlineNanos;
            this.done = done;
        }
    }

    private final Group group;
    private final int answerTicks;
    private final ArrayDeque<Request> requests = new ArrayDeque<>(1);

    /** Whether a step is proposed, and neither applied nor refused. */
    private boolean isOut;

    /** Whether the members may have changed since the last step. */
    private boolean hasChanged;

    /**
     * Whether the group may lack the incarnation of a member. Nothing has been applied since it was found to lack none.
     */
    private boolean mayLackIncarnation = true;

    /** The incarnations that this leader knows, and that the group may lack. */
    private Map<Long, Long> heard = Map.of();

    /** The ticks since the last step was proposed. */
    private int ticks;

    /** Counts the steps, to tell a late answer from one to the last step. */
    private long step;

    /**
     * Begins without requests.
     *
     * @param answerTicks after how many ticks a step that is not applied is proposed again
     */
    MemberChanges(Group group, int answerTicks) {
        this.group = group;
        this.answerTicks = answerTicks;
    }

    /**
     * Adds a request.
     *
     * @param isPatient whether to wait until the members are ready for the change. If false, the request fails with
     *     {@link RequestFailure#NOT_READY} after an election timeout. Its message says what the leader waits for
     * @param done gets the members when the goal is reached. If the caller cancels it, there are no further steps
     */
    public void add(Wish wish, boolean isPatient, long deadlineNanos, CompletableFuture<List<GroupMember>> done) {
        requests.add(new Request(wish, isPatient, deadlineNanos, done));
        advance();
    }

    /** Returns whether no caller waits for a change. */
    boolean hasNoRequests() {
        return requests.isEmpty();
    }

    /** Returns whether there is no change to make. */
    boolean isIdle() {
        return requests.isEmpty()
                && !isOut
                && !(group.leads() && mayLackIncarnation && nextIncarnation().isPresent());
    }

    /** Notes that the members may have changed. The next call of {@link #applied} or {@link #tick} continues. */
    void changed() {
        if (isOut && !requests.isEmpty()) {
            requests.element().steps++;
        }
        isOut = false;
        hasChanged = true;
        mayLackIncarnation = true;
        if (!heard.isEmpty()) {
            heard.keySet().removeIf(member -> !isMember(member));
        }
        requests.forEach(request -> {
            request.refusedTicks = 0;
            request.isInDoubt = false;
            request.hindrance = Optional.empty();
        });
    }

    /**
     * Continues after entries were applied. The kernel has been notified of it: before that it accepts no other change
     * of the members.
     */
    void applied() {
        // A member tells the group of its incarnation with a command.
        mayLackIncarnation = true;
        if (hasChanged) {
            advance();
        }
    }

    /**
     * Notes the incarnation of a member, while this member leads. The group needs it from its first command on. A group
     * without any has nothing to lose, and of 100,000 groups most may never get one.
     */
    void heard(long member, long incarnation) {
        // A removed member still answers for a moment. If it returns, it may have another directory.
        if (incarnation != 0 && group.confState().incarnation(member) == 0 && isMember(member) && group.isUsed()) {
            heard = heard.isEmpty() ? new TreeMap<>() : heard;
            heard.put(member, incarnation);
            mayLackIncarnation = true;
            hasChanged = true;
        }
    }

    /** Lets a tick pass. */
    void tick(long nowNanos) {
        requests.removeIf(request -> {
            boolean late = request.deadlineNanos - nowNanos <= 0;
            if (late) {
                request.done.completeExceptionally(
                        new RequestFailedException(RequestFailure.TIMEOUT, whyLate(request)));
            }
            return late;
        });
        ticks++;
        requests.forEach(request -> request.refusedTicks += request.refusedTicks == 0 ? 0 : 1);
        if (ticks > answerTicks && isOut) {
            requests.forEach(request -> request.isInDoubt |= request.isProposed);
            isOut = false;
        }
        advance();
    }

    private String whyLate(Request request) {
        if (!request.hasCaughtUp) {
            return "this member has no leader, or lags behind the leader";
        }
        return request.hindrance.map(Hindrance::toString).orElse("a membership change is not committed yet");
    }

    /** Tries again at once, because a member has reported, or this one has caught up. */
    void retry() {
        advance();
    }

    /**
     * Completes the requests that the removal of this member fulfils. The leader stops sending to a member that it has
     * removed, so that member may learn of it from another one, and never apply the entry.
     */
    void removed(long self) {
        List<GroupMember> others =
                withoutReplicas().stream().filter(member -> member.id() != self).toList();
        for (Request request : requests) {
            Wish wish = request.wish;
            boolean isReplaced =
                    wish.replaced == self && group.confState().voters().contains(wish.member);
            if (isReplaced || (wish.goal == Goal.REMOVED && wish.member == self)) {
                request.done.complete(others);
            }
        }
    }

    /** Fails all requests, because the member stops. */
    void stop(RequestFailedException why) {
        requests.forEach(request -> request.done.completeExceptionally(why));
        requests.clear();
    }

    private void fail(Request request, RequestFailure failure) {
        request.done.completeExceptionally(new RequestFailedException(failure));
    }

    private void advance() {
        hasChanged = false;
        while (!isOut && !requests.isEmpty()) {
            Request request = requests.peek();
            if (request.done.isDone()) {
                requests.remove();
                continue;
            }
            if (!hasCaughtUp(request)) {
                return;
            }
            if (group.confState().isJoint()) {
                // The leader leaves the joint configuration by itself.
                return;
            }
            Wish wish = request.wish;
            boolean isMember = isMember(wish.member);
            if (!isMember && wish.goal != Goal.REMOVED && (request.wasMember || wish.address.isEmpty())) {
                // Another request has removed the member. It must not come back, as its id is used up.
                requests.remove();
                fail(request, RequestFailure.CHANGE_REFUSED);
                continue;
            }
            if (mixesReplicas(wish)) {
                requests.remove();
                request.done.completeExceptionally(
                        new RequestFailedException(
                                RequestFailure.CHANGE_REFUSED,
                                "a replica never becomes another kind of member, nor the other way round: remove it, and add a new member"));
                continue;
            }
            request.wasMember |= isMember;
            request.wasMissing |= !isMember;
            request.hadAddress |= isMember && hasAddress(wish);
            Optional<ConfChange> next = nextStep(request);
            if (next.isEmpty()) {
                requests.remove();
                request.done.complete(wish.goal == Goal.REPLICA ? replicas() : withoutReplicas());
                continue;
            }
            if (isOutdated(wish)) {
                requests.remove();
                fail(
                        request,
                        request.isProposed || request.isInDoubt
                                ? RequestFailure.TIMEOUT
                                : RequestFailure.CHANGE_REFUSED);
                continue;
            }
            if (request.steps > MOST_STEPS) {
                requests.remove();
                request.done.completeExceptionally(
                        new RequestFailedException(
                                RequestFailure.TIMEOUT,
                                "the changes have no effect: Application.members must return the address that was passed to withMember"));
                continue;
            }
            request.isProposed = true;
            propose(next.get(), result -> refused(request, result));
            return;
        }
        if (!isOut && mayLackIncarnation && group.leads() && !group.confState().isJoint()) {
            Optional<ConfChange> next = nextIncarnation();
            mayLackIncarnation = next.isPresent();
            if (!mayLackIncarnation) {
                heard = Map.of();
            }
            next.ifPresent(change -> propose(change, result -> isOut = false));
        }
    }

    /*
     * Only the leader knows the members for certain: the kernel accepts no change before it has applied the one before.
     */
    private boolean isOutdated(Wish wish) {
        if (wish.goal == Goal.JOINED) {
            return !group.leads();
        }
        return !wish.basis.isEmpty() && !(group.leads() && wish.basis.equals(withoutReplicas()));
    }

    /* A member that is behind would judge by old members: it could report a removal that it has not made. */
    private boolean hasCaughtUp(Request request) {
        if (!request.hasCaughtUp && !request.isCatchingUp) {
            request.isCatchingUp = true;
            group.catchUp(done -> {
                request.isCatchingUp = false;
                request.hasCaughtUp = done;
            });
        }
        return request.hasCaughtUp;
    }

    private void propose(ConfChange change, Consumer<ProposalResult> refused) {
        isOut = true;
        ticks = 0;
        long number = ++step;
        group.propose(change, result -> {
            if (number == step && !result.isAccepted()) {
                refused.accept(result);
            }
        });
    }

    /* A later tick tries again, unless that is of no use. */
    private void refused(Request request, ProposalResult result) {
        isOut = false;
        request.isProposed = false;
        boolean isInvalid = result.outcome() == Outcome.CONF_CHANGE_INVALID || result.outcome() == Outcome.TOO_LARGE;
        if (result.outcome() == Outcome.CONF_CHANGE_PENDING) {
            request.refusedTicks = Math.max(1, request.refusedTicks);
        }
        request.hindrance = Hindrance.in(result);
        if (request.refusedTicks > answerTicks) {
            request.hindrance.filter(request.logged::add).ifPresent(hindrance -> group.waitsFor(hindrance.toString()));
        }
        boolean isOver = !request.isPatient && !request.isInDoubt && request.refusedTicks > answerTicks;
        if (!requests.remove(request)) {
            return;
        }
        if (isInvalid || isOver) {
            RequestFailure refusal = isInvalid ? RequestFailure.CHANGE_REFUSED : RequestFailure.NOT_READY;
            RequestFailure failure = request.isInDoubt ? RequestFailure.TIMEOUT : refusal;
            request.done.completeExceptionally(request.hindrance
                    .map(hindrance -> new RequestFailedException(failure, hindrance.toString()))
                    .orElseGet(() -> new RequestFailedException(failure)));
        } else {
            // The others do not wait for it: a new member may never start, and then one of them wants to remove it.
            requests.add(request);
        }
    }

    private boolean mixesReplicas(Wish wish) {
        return switch (wish.goal) {
            case VOTER, JOINED, LEARNER -> isReplica(wish.member) || isReplica(wish.replaced);
            case REPLICA -> isMember(wish.member) && !isReplica(wish.member);
            case MOVED, REMOVED -> false;
        };
    }

    /* A rescue can give a replica a vote. Its mark does not count then. */
    boolean isReplica(long id) {
        return group.confState().learners().contains(id)
                && ReplicaMark.isOn(
                        group.members().getOrDefault(id, new MemberInfo("", 0)).address());
    }

    boolean isMember(long id) {
        ConfState now = group.confState();
        return now.voters().contains(id) || now.learners().contains(id);
    }

    private boolean hasAddress(Wish wish) {
        MemberInfo known = group.members().getOrDefault(wish.member, new MemberInfo("", 0));
        return ReplicaMark.addressIn(wish.address).equals(ReplicaMark.addressIn(known.address()))
                && (wish.goal != Goal.MOVED || group.hasStoredAddress(wish.member));
    }

    /** Returns the next step to a goal; empty if the goal is reached. */
    private Optional<ConfChange> nextStep(Request request) {
        Wish wish = request.wish;
        ConfState now = group.confState();
        boolean isVoter = now.voters().contains(wish.member);
        boolean isLearner = now.learners().contains(wish.member);
        boolean isMember = isVoter || isLearner;
        if (wish.goal == Goal.REMOVED) {
            return isMember ? change(ChangeType.REMOVE, wish.member, 0, "") : Optional.empty();
        }
        String stored = ReplicaMark.stored(wish.address, wish.goal == Goal.REPLICA || isReplica(wish.member));
        if (!isVoter && wish.goal == Goal.JOINED && group.wasDemoted(wish.replaced)) {
            return replacement(ChangeType.ADD_LEARNER, wish, isMember ? "" : stored);
        }
        if (!isMember) {
            return wish.goal == Goal.MOVED ? Optional.empty() : change(ChangeType.ADD_LEARNER, wish.member, 0, stored);
        }
        if (!wish.address.isEmpty() && !request.hadAddress) {
            return change(ChangeType.UPDATE, wish.member, 0, stored);
        }
        boolean votes = wish.goal == Goal.VOTER || (wish.goal == Goal.JOINED && !group.wasDemoted(wish.member));
        if (wish.goal == Goal.JOINED && isMember(wish.replaced) && !votes) {
            return change(ChangeType.REMOVE, wish.replaced, 0, "");
        }
        if (votes && isMember(wish.replaced)) {
            // Even if the new member votes already: the leader then checks that it can take the old one's place.
            return replacement(ChangeType.ADD_VOTER, wish, "");
        }
        if (votes && isLearner) {
            return change(ChangeType.ADD_VOTER, wish.member, 0, "");
        }
        // One entry in any case: other members may have forgotten a demotion that this one remembers.
        boolean isRecorded = request.steps > 0 && group.wasDemoted(wish.member);
        boolean mayGetVote = group.promotesLearners() && !request.wasMissing && !isRecorded;
        return wish.goal == Goal.LEARNER && (isVoter || mayGetVote)
                ? change(ChangeType.ADD_LEARNER, wish.member, 0, "")
                : Optional.empty();
    }

    /**
     * Returns the change that gives the group the incarnation of a member that it lacks. From then on, the others
     * ignore the votes of that member if it comes back with an empty disk (fencing).
     */
    private Optional<ConfChange> nextIncarnation() {
        ConfState now = group.confState();
        for (Map.Entry<Long, MemberInfo> member : group.members().entrySet()) {
            long id = member.getKey();
            long known = member.getValue().incarnation();
            long incarnation = known == 0 ? heard.getOrDefault(id, 0L) : known;
            boolean isMember = isMember(id);
            if (isMember && incarnation != 0 && now.incarnation(id) == 0) {
                return change(ChangeType.UPDATE, id, incarnation, "");
            }
        }
        return Optional.empty();
    }

    private static Optional<ConfChange> replacement(ChangeType type, Wish wish, String address) {
        return Optional.of(ConfChange.of(
                Transition.AUTO,
                List.of(new Change(type, wish.member), new Change(ChangeType.REMOVE, wish.replaced)),
                address.getBytes(StandardCharsets.UTF_8)));
    }

    private static Optional<ConfChange> change(ChangeType type, long member, long incarnation, String address) {
        return Optional.of(ConfChange.of(
                Transition.AUTO,
                List.of(new Change(type, member, incarnation)),
                address.getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns the members as they are now, in ascending order of their ids. */
    List<GroupMember> members() {
        ConfState now = group.confState();
        Map<Long, MemberInfo> known = group.members();
        List<GroupMember> members = new ArrayList<>();
        now.voters().forEach(id -> members.add(memberOf(known, id, true)));
        now.learners().forEach(id -> members.add(memberOf(known, id, false)));
        members.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
        return List.copyOf(members);
    }

    /** Returns those of them that are replicas. */
    List<GroupMember> replicas() {
        return group.confState().learners().isEmpty()
                ? List.of()
                : members().stream().filter(member -> isReplica(member.id())).toList();
    }

    private List<GroupMember> withoutReplicas() {
        return members().stream().filter(member -> !isReplica(member.id())).toList();
    }

    private static GroupMember memberOf(Map<Long, MemberInfo> known, long id, boolean isVoter) {
        return new GroupMember(
                id,
                ReplicaMark.addressIn(
                        known.getOrDefault(id, new MemberInfo("", 0)).address()),
                isVoter);
    }
}
