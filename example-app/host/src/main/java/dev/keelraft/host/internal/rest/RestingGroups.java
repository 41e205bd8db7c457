package dev.keelraft.host.internal.rest;

import dev.keelraft.host.internal.member.Campaigns;
import dev.keelraft.host.internal.rest.Neighbours.Kind;
import dev.keelraft.host.internal.rest.Neighbours.News;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which groups get ticks. A group without work rests (quiescence): no member of it ticks, sends anything or is touched, until one of
 * them has something to do. So it costs nothing but its memory. Belongs to one thread of the host, as its groups do.
 *
 * <p>A leader that has had nothing to do for a few ticks asks the other members to rest: see {@link Agreements}. From then on, {@link
 * Neighbours} watches the processes for all groups together:
 *
 * <ul>
 *   <li>If a process is lost, the groups that it led are {@link Orphans}, which elect a new leader. The others go on to rest, unless they lack
 *       a quorum.
 *   <li>If a process comes back, the groups wake on their leaders whose log it lacks a part of. The others only tell it who leads.
 *   <li>A member that gets a message, a command or a read wakes. The first heartbeat of its leader wakes the others.
 * </ul>
 *
 * <p>{@link Recoveries} limits how many groups wake at a time because of a process. A group that a client waits for does not wait for its turn.
 */
public final class RestingGroups implements Neighbours.Listener {
    /**
     * Numbers of groups.
     *
     * @param fewest with fewer groups, none rests: the conversation of the processes would cost as much as the groups' own
     * @param mostAwake with more groups awake, each rests as soon as its work is done, because heartbeats would cost more than commands
     * @param mostRecovering how many groups recover at a time. They share syncs and packets, so fewer would take longer; more would delay clients
     * @param batch how many groups begin to recover together while there are clients
     * @param examined how many groups one turn examines after the loss of a process. All of them at once would make clients wait
     */
    public record Limits(int fewest, int mostAwake, int mostRecovering, int batch, int examined) {
        public static final Limits USUAL = new Limits(16, 256, 128, 16, 256);
        public static final Limits NO_REST =
                new Limits(Integer.MAX_VALUE, USUAL.mostAwake, USUAL.mostRecovering, USUAL.batch, USUAL.examined);
    }

    /** How many groups ask for their leaders in one tick. All questions at once would keep the other processes busy for a second or more. */
    private static final int MOST_SEEKING = 2000;

    /**
     * The loss of a process.
     *
     * @param heardAt the tick at which the process was last heard
     * @param unexamined the groups that may depend on the process
     */
    private record Loss(long member, long heardAt, Iterator<RestableGroup> unexamined) {}

    private final Limits limits;

    private final int electionTicks;

    private final Neighbours neighbours;
    private final Map<Long, RestableGroup> groups = new LinkedHashMap<>();

    /** How many groups all threads of the host have together. */
    private final AtomicInteger count;

    /** The groups that get ticks, and some that have begun to rest since the last tick. */
    private final List<RestableGroup> ticking = new ArrayList<>();

    private final Agreements agreements;
    private final Recoveries recoveries;
    private final Orphans orphans;

    /** The groups that have just begun, and are to ask the other members who leads them. */
    private final Queue<RestableGroup> seeking = new ArrayDeque<>();

    /** The last loss, until all groups are examined. */
    private @Nullable Loss loss;

    /** The number of the current tick. */
    private long now;

    /** Whether there are many groups, or were. */
    private boolean hasMany;

    /** Whether another process has many groups, and counts on hearing from this one. */
    private boolean isWatched;

    /**
     * Begins without groups.
     *
     * @param self the id of this member
     * @param start a random number, which no other start of this member has
     * @param electionTicks the shortest election time-out
     * @param network sends the messages of {@link Neighbours}
     */
    public RestingGroups(long self, long start, int electionTicks, Consumer<Message> network, Limits limits) {
        this.limits = limits;
        this.electionTicks = electionTicks;
        this.count = new AtomicInteger();
        this.neighbours = new Neighbours(self, start, electionTicks, network, this);
        this.recoveries = new Recoveries(limits.mostRecovering, limits.batch, electionTicks);
        this.agreements = new Agreements(neighbours, electionTicks);
        this.orphans = new Orphans(electionTicks, this::nextLeader);
    }

    private RestingGroups(RestingGroups first) {
        this.limits = first.limits;
        this.electionTicks = first.electionTicks;
        this.count = first.count;
        this.neighbours = first.neighbours.another(this);
        this.recoveries = first.recoveries.another();
        this.agreements = new Agreements(neighbours, electionTicks);
        this.orphans = new Orphans(electionTicks, this::nextLeader);
    }

    /** Returns an object for the groups of another thread of the host. */
    public RestingGroups another() {
        return new RestingGroups(this);
    }

    /** Adds a group. With many groups, it rests until it has a leader, or is to elect one. */
    public void add(RestableGroup group) {
        if (groups.put(group.id(), group) == null) {
            count.incrementAndGet();
        }
        if (hasMany) {
            findLeader(group);
        } else {
            wake(group);
            noticeMany();
        }
    }

    private void noticeMany() {
        if (areMany() && !hasMany) {
            hasMany = true;
            all().forEach(this::findLeader);
        }
    }

    private void findLeader(RestableGroup group) {
        if (group.view().leader() != NodeId.NONE || group.work().isAwaited()) {
            wake(group);
            return;
        }
        group.rest();
        group.loseLeader(now);
        seeking.add(group);
    }

    /* Returns whether a new group has asked for its leader, or need not. First it learns its members from its log. */
    private boolean hasAsked(RestableGroup group) {
        if (!group.isOrphan()) {
            return true;
        }
        if (group.scheduler().isDue() || group.view().isReplaying()) {
            // A full disk may have interrupted it.
            group.scheduler().touch();
            return false;
        }
        if (group.confState().voters().equals(List.of(group.member()))) {
            group.campaigns().leadFirst();
        }
        if (!group.campaigns().leadsFirst()) {
            neighbours.running(group).forEach(member -> askForLeader(group, member));
        }
        orphans.add(group, now);
        return true;
    }

    /** Returns what limits the groups that recover. */
    public Recoveries recoveries() {
        return recoveries;
    }

    /** Returns whether {@link #recover} has something to do. */
    public boolean canRecover() {
        return canSearch() || canWake();
    }

    private boolean canSearch() {
        return (loss != null || orphans.hasDue(now)) && recoveries.maySearch();
    }

    private boolean canWake() {
        return recoveries.hasRoom() && ((orphans.hasNext() && recoveries.mayElect()) || recoveries.hasLeaders());
    }

    /** Finds the next groups that must recover, and wakes as many as {@link Recoveries} allows. */
    public void recover() {
        if (canSearch()) {
            recoveries.searched();
            examine(limits.examined);
            orphans.decide(now, limits.examined);
        }
        while (canWake()) {
            RestableGroup group = recoveries.hasLeaders() ? recoveries.nextLeader(neighbours::isLost) : orphans.next();
            if (group != null) {
                recoveries.begin(group, now, neighbours.canLead(group));
                // One tick lets a leader send heartbeats.
                disturb(group, 1);
                group.resume();
            }
        }
    }

    /** Notes that a group has had a turn. If it has recovered, it rests at once: heartbeats until it is calm would double its cost. */
    public void turned(RestableGroup group) {
        if (!recoveries.isRunning(group)
                || !group.view().hasLeader()
                || group.work().hasEnded()) {
            return;
        }
        if (group.isResting() || !group.view().leads() || group.work().isAwaited()) {
            recoveries.finish(group);
        } else if (group.isReplicatedTo(neighbours.running(group))) {
            recoveries.finish(group);
            agreements.ask(group, now);
        }
    }

    /** Queues a leader to wake for a member; see {@link RestableGroup#wakesFor}. */
    private void wakeSoon(RestableGroup group, long member) {
        agreements.isNeeded(group);
        recoveries.addLeader(group, member);
    }

    private void askForLeader(RestableGroup group, long member) {
        neighbours.send(member, new News(Kind.SEEKS, group.id(), group.lastTerm(), group.lastIndex()));
    }

    private long nextLeader(RestableGroup group) {
        List<Long> running = new ArrayList<>(group.confState().voters());
        running.removeIf(neighbours::isLost);
        return running.isEmpty() ? NodeId.NONE : Campaigns.chosen(group.id(), running);
    }

    private void forget(RestableGroup group) {
        if (groups.remove(group.id(), group)) {
            count.decrementAndGet();
        }
        agreements.withdraw(group);
        if (group.view().leads()) {
            neighbours.noLongerLeads(group.id());
        }
    }

    /** Returns all groups of this thread. */
    public List<RestableGroup> all() {
        return List.copyOf(groups.values());
    }

    /** Returns the groups of this thread that do not rest. */
    public List<RestableGroup> awake() {
        return ticking.stream().filter(group -> !group.isResting()).toList();
    }

    /** Returns whether a group rests, and does not wait for another member to agree. */
    public boolean restsAsAgreed(RestableGroup group) {
        return group.isResting() && !agreements.isOpen(group);
    }

    /** Returns the group with an id; null if there is none. */
    public @Nullable RestableGroup find(long group) {
        return groups.get(group);
    }

    /** Returns how many groups the host has, on all of its threads. */
    public int count() {
        return count.get();
    }

    /** Returns whether there are so many groups that they rest. */
    public boolean areMany() {
        return count() >= limits.fewest;
    }

    private void wake(RestableGroup group) {
        if (group.wake()) {
            ticking.add(group);
        }
    }

    /**
     * Lets a group have ticks from now on, because it has something to do. The time for which it would not have heard from the others counts
     * towards the time-out after which a member campaigns, or a leader steps down.
     */
    public void disturb(RestableGroup group) {
        disturb(group, 0);
    }

    private void disturb(RestableGroup group, int leastTicksOfLeader) {
        if (!group.isResting()) {
            return;
        }
        noticeLoss(group);
        OptionalInt askedTicks = agreements.withdraw(group);
        int ticks;
        if (group.isOrphan()) {
            ticks = orphans.ticksToPass(group, now);
        } else if (group.view().leads()) {
            ticks = Math.max(neighbours.silenceOfQuorum(group), askedTicks.orElse(leastTicksOfLeader));
            // The silence may have begun before the rest, and the leader has had those ticks.
            ticks = (int) Math.min(ticks, now - group.askedAt);
        } else {
            ticks = neighbours.silentTicks(group.view().leader());
        }
        wake(group);
        group.passTicks(ticks);
    }

    /* A client waits, and so the member that is to lead next campaigns now. */
    private void hurry(RestableGroup group) {
        if (group.view().awaitsCandidate() && !group.view().isReplaying() && nextLeader(group) == group.member()) {
            disturb(group);
            group.campaigns().leadFirst();
        }
    }

    /* The others may rest: a leader that this member has not heard of, or the member that is to lead next. */
    private void demandLeader(RestableGroup group) {
        hurry(group);
        neighbours.running(group).forEach(member -> neighbours.send(member, new News(Kind.AWAITS, group.id(), 0, 0)));
    }

    /**
     * Prepares a group for a message. A group without a leader goes on to rest when another member asks for its vote. If it got ticks, it
     * would soon ask for votes too.
     */
    public void prepareFor(RestableGroup group, MessageType type) {
        noticeLoss(group);
        if (group.isOrphan() && (type == MessageType.PRE_VOTE || type == MessageType.VOTE)) {
            group.passTicks(orphans.ticksToPass(group, now));
            if (now - group.orphanedAt >= electionTicks) {
                group.forgetLeader();
            }
        } else {
            disturb(group);
        }
    }

    /**
     * Prepares a group for a request. If the group has had no leader for an election time-out, this member passes only half of the missed
     * ticks. Otherwise it could campaign at the same time as the chosen member, and the two would split the votes.
     */
    public void prepareForClient(RestableGroup group) {
        noticeLoss(group);
        if (group.isOrphan() && now - group.orphanedAt >= electionTicks) {
            group.forgetLeader();
            wake(group);
            group.passTicks(orphans.ticksToPass(group, now) / 2);
            demandLeader(group);
        }
    }

    /**
     * Lets a tick pass.
     *
     * @param members the processes that share a group with this one
     * @return the groups that get the tick
     */
    public List<RestableGroup> tick(Iterable<Long> members) {
        now++;
        noticeMany();
        agreements.answerAgain();
        if (areMany() || isWatched) {
            neighbours.tick(members);
        }
        recoveries.tick(now, ticking);
        for (int left = Math.min(seeking.size(), MOST_SEEKING); left > 0; left--) {
            RestableGroup next = seeking.remove();
            if (!hasAsked(next)) {
                seeking.add(next);
            }
        }
        agreements.tick(this::disturb);
        List<RestableGroup> due = new ArrayList<>(ticking.size());
        for (RestableGroup group : ticking) {
            if (areMany()
                    && !group.isResting()
                    && !group.work().hasEnded()
                    && group.view().leads()
                    && isTimeToRest(group)) {
                agreements.ask(group, now);
            } else if (hasMany && !group.view().hasLeader() && group.work().isAwaited()) {
                demandLeader(group);
            }
            if (group.staysListed()) {
                due.add(group);
            } else if (group.work().hasEnded()) {
                forget(group);
            }
        }
        ticking.clear();
        ticking.addAll(due);
        return due;
    }

    /* Only once for each end of the log before the group is calm: a member that has not agreed needs heartbeats. */
    private boolean isTimeToRest(RestableGroup group) {
        return group.isCalm()
                || (ticking.size() > limits.mostAwake
                        && group.askedIndex != group.lastIndex()
                        && group.isReplicatedTo(neighbours.running(group)));
    }

    /** Tells the others that this member no longer leads a group. Those that rest would not notice. */
    public void noLongerLeads(long group) {
        if (areMany()) {
            neighbours.noLongerLeads(group);
        }
    }

    /** Takes a message of {@link Neighbours}. */
    public void received(Message message) {
        isWatched = true;
        neighbours.received(message);
    }

    @Override
    public void lost(long member) {
        agreements.lost(member);
        examine(Integer.MAX_VALUE);
        loss = new Loss(member, now - neighbours.silentTicks(member), all().iterator());
        examine(limits.examined);
        orphans.chooseAgain(now);
    }

    /** Looks for groups that have lost their leader or their majority with the last loss, among so many groups at most. */
    private void examine(int most) {
        Loss last = loss;
        if (last == null) {
            return;
        }
        for (int i = 0; i < most && last.unexamined.hasNext(); i++) {
            RestableGroup group = last.unexamined.next();
            if (group.isResting() && group.view().leads() && neighbours.isLong(neighbours.silenceOfQuorum(group))) {
                wakeSoon(group, group.member());
            } else {
                noticeLoss(group);
            }
        }
        loss = last.unexamined.hasNext() ? last : null;
    }

    /** Makes a group an orphan if the lost process has led it. Requests and messages call this method too, and do not wait for the search. */
    private void noticeLoss(RestableGroup group) {
        Loss last = loss;
        if (last == null || !group.isResting() || group.view().leader() != last.member) {
            return;
        }
        if (group.view().hasLeader() || group.orphanedAt != last.heardAt) {
            group.loseLeader(last.heardAt);
            orphans.add(group, last.heardAt);
        }
    }

    @Override
    public void found(long member, boolean isNew) {
        // Later, a group that follows this process again would look like one that has lost it.
        examine(Integer.MAX_VALUE);
        for (RestableGroup group : groups.values()) {
            if (!isNew && group.isOrphan() && group.view().leader() == member) {
                group.view().regainLeader();
            }
            if (group.isResting()
                    && (group.view().leads() || group.view().leader() == NodeId.NONE)
                    && group.others().contains(member)) {
                if (group.view().leads() && group.lastIndex() != group.agreedIndex) {
                    wakeSoon(group, member);
                } else if (group.view().leader() == NodeId.NONE) {
                    askForLeader(group, member);
                }
            }
        }
    }

    @Override
    public void heard(long member, News news) {
        RestableGroup group = groups.get(news.group());
        if (group == null || group.work().hasEnded()) {
            return;
        }
        switch (news.kind()) {
            case ASKS -> agreements.asked(group, member, news);
            case AWAITS -> {
                noticeLoss(group);
                hurry(group);
                // The chosen member may lack entries. Then another one must campaign after its time-out.
                if (group.view().leads()
                        || (group.isOrphan()
                                && now - group.orphanedAt > electionTicks
                                && ++group.demands > electionTicks / 2)) {
                    disturb(group);
                }
            }
            case RESTS -> agreements.answered(group, member, news);
            case NO_LONGER_LEADS -> {
                if (group.isResting() && group.view().leader() == member) {
                    disturb(group);
                }
            }
            case SEEKS -> {
                // A leader that is awake sends heartbeats.
                if (group.isResting() && group.view().leads()) {
                    if (group.lastIndex() == news.index() && group.lastTerm() == news.term()) {
                        long term = group.view().status().term();
                        neighbours.send(member, new News(Kind.LEADS, news.group(), term, news.index()));
                    } else {
                        wakeSoon(group, member);
                    }
                }
            }
            case LEADS -> {
                // One that is awake finds its leader by itself, and wakes it.
                if (group.isOrphan() && group.view().leader() == NodeId.NONE && group.lastIndex() == news.index()) {
                    group.follow(member, news.term());
                }
            }
        }
    }
}
