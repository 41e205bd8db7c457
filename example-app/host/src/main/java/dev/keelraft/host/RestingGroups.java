package dev.keelraft.host;

import dev.keelraft.host.Neighbours.Kind;
import dev.keelraft.host.Neighbours.News;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which groups get ticks. A group without work rests: no member of it ticks, sends anything or is touched, until one of them has
 * something to do. So it costs nothing but its memory. Belongs to one thread of the host, as its groups do.
 *
 * <p>A leader that has had nothing to do for a few ticks asks the other members to rest. Each agrees if it has the whole log, and
 * nothing to do. The leader rests when all agree whose processes are running; otherwise it goes on. From then on, {@link Neighbours} watches
 * the processes for all groups together:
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
final class RestingGroups implements Neighbours.Listener {
    /**
     * Numbers of groups.
     *
     * @param fewest with fewer groups, none rests: the conversation of the processes would cost as much as the groups' own
     * @param mostAwake with more groups awake, each rests as soon as its work is done, because heartbeats would cost more than commands
     * @param mostRecovering how many groups recover at a time. They share syncs and packets, so fewer would take longer; more would delay clients
     * @param batch how many groups begin to recover together while there are clients
     * @param examined how many groups one turn examines after the loss of a process. All of them at once would make clients wait
     */
    record Limits(int fewest, int mostAwake, int mostRecovering, int batch, int examined) {
        static final Limits USUAL = new Limits(16, 256, 128, 16, 256);
        static final Limits NO_REST =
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
    private record Loss(long member, long heardAt, Iterator<GroupLoop<?, ?, ?>> unexamined) {}

    /** The leader's question, as long as an answer is missing. */
    private static final class Question {
        private final News asked;
        private final List<Long> missing;
        private int ticks;

        /** Whether all members were asked, and none of them has come back since. */
        private boolean isToAll;

        Question(News asked, List<Long> missing, boolean isToAll) {
            this.isToAll = isToAll;
            this.asked = asked;
            this.missing = missing;
        }
    }

    /** The question of a leader to this member. */
    private record Asked(GroupLoop<?, ?, ?> group, long leader, News question) {}

    private final Limits limits;

    private final int electionTicks;

    private final Neighbours neighbours;
    private final Map<Long, GroupLoop<?, ?, ?>> groups = new LinkedHashMap<>();

    /** How many groups all threads of the host have together. */
    private final AtomicInteger count;

    /** The groups that get ticks, and some that have begun to rest since the last tick. */
    private final List<GroupLoop<?, ?, ?>> ticking = new ArrayList<>();

    private final Map<Long, Question> questions = new LinkedHashMap<>();

    /** The questions that have come while their groups had work, often the last message of the leader. The next tick tries once more. */
    private final List<Asked> unanswered = new ArrayList<>();

    private final Recoveries recoveries;
    private final Orphans orphans;

    /** The groups that have just begun, and are to ask the other members who leads them. */
    private final Queue<GroupLoop<?, ?, ?>> seeking = new ArrayDeque<>();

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
    RestingGroups(long self, long start, int electionTicks, Consumer<Message> network, Limits limits) {
        this.limits = limits;
        this.electionTicks = electionTicks;
        this.count = new AtomicInteger();
        this.neighbours = new Neighbours(self, start, electionTicks, network, this);
        this.recoveries = new Recoveries(limits.mostRecovering, limits.batch, electionTicks);
        this.orphans = new Orphans(electionTicks, this::nextLeader);
    }

    private RestingGroups(RestingGroups first) {
        this.limits = first.limits;
        this.electionTicks = first.electionTicks;
        this.count = first.count;
        this.neighbours = first.neighbours.another(this);
        this.recoveries = first.recoveries.another();
        this.orphans = new Orphans(electionTicks, this::nextLeader);
    }

    /** Returns an object for the groups of another thread of the host. */
    RestingGroups another() {
        return new RestingGroups(this);
    }

    /** Adds a group. With many groups, it rests until it has a leader, or is to elect one. */
    void add(GroupLoop<?, ?, ?> group) {
        if (groups.put(group.group(), group) == null) {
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

    private void findLeader(GroupLoop<?, ?, ?> group) {
        if (group.leader() != NodeId.NONE || group.isAwaited()) {
            wake(group);
            return;
        }
        group.rest.isResting = true;
        group.loseLeader(now);
        seeking.add(group);
    }

    /* Returns whether a new group has asked for its leader, or need not. First it learns its members from its log. */
    private boolean hasAsked(GroupLoop<?, ?, ?> group) {
        if (!group.isOrphan()) {
            return true;
        }
        if (group.isDue || group.isReplaying()) {
            // A full disk may have interrupted it.
            group.host().touch(group);
            return false;
        }
        if (group.confState().voters().equals(List.of(group.member()))) {
            group.leadFirst();
        }
        if (!group.leadsFirst()) {
            running(group).forEach(member -> askForLeader(group, member));
        }
        orphans.add(group, now);
        return true;
    }

    /** Returns what limits the groups that recover. */
    Recoveries recoveries() {
        return recoveries;
    }

    /** Returns whether {@link #recover} has something to do. */
    boolean canRecover() {
        return canSearch() || canWake();
    }

    private boolean canSearch() {
        return (loss != null || orphans.hasDue(now)) && recoveries.maySearch();
    }

    private boolean canWake() {
        return recoveries.hasRoom() && ((orphans.hasNext() && recoveries.mayElect()) || recoveries.hasLeaders());
    }

    /** Finds the next groups that must recover, and wakes as many as {@link Recoveries} allows. */
    void recover() {
        if (canSearch()) {
            recoveries.searched();
            examine(limits.examined);
            orphans.decide(now, limits.examined);
        }
        while (canWake()) {
            GroupLoop<?, ?, ?> group =
                    recoveries.hasLeaders() ? recoveries.nextLeader(neighbours::isLost) : orphans.next();
            if (group != null) {
                recoveries.begin(group, now, canLead(group));
                // One tick lets a leader send heartbeats.
                disturb(group, 1);
                group.resume();
            }
        }
    }

    private boolean canLead(GroupLoop<?, ?, ?> group) {
        return group.confState().voters().contains(group.member())
                && !neighbours.isLong(silenceOfQuorum(group.confState()));
    }

    /** Notes that a group has had a turn. If it has recovered, it rests at once: heartbeats until it is calm would double its cost. */
    void turned(GroupLoop<?, ?, ?> group) {
        if (!recoveries.isRunning(group) || !group.hasLeader() || group.hasEnded()) {
            return;
        }
        if (group.rest.isResting || !group.leads() || group.isAwaited()) {
            recoveries.finish(group);
        } else if (group.isReplicatedTo(running(group))) {
            recoveries.finish(group);
            ask(group);
        }
    }

    /** Queues a leader to wake for a member; see {@link Rest#wakesFor}. */
    private void wakeSoon(GroupLoop<?, ?, ?> group, long member) {
        Question question = questions.get(group.group());
        if (question != null) {
            question.isToAll = false;
        }
        recoveries.addLeader(group, member);
    }

    private void askForLeader(GroupLoop<?, ?, ?> group, long member) {
        neighbours.send(member, new News(Kind.SEEKS, group.group(), group.lastTerm(), group.lastIndex()));
    }

    private long nextLeader(GroupLoop<?, ?, ?> group) {
        List<Long> running = new ArrayList<>(group.confState().voters());
        running.removeIf(neighbours::isLost);
        return running.isEmpty() ? NodeId.NONE : Orphans.chosen(group.group(), running);
    }

    private void forget(GroupLoop<?, ?, ?> group) {
        if (groups.remove(group.group(), group)) {
            count.decrementAndGet();
        }
        questions.remove(group.group());
        if (group.leads()) {
            neighbours.noLongerLeads(group.group());
        }
    }

    /** Returns all groups of this thread. */
    List<GroupLoop<?, ?, ?>> all() {
        return List.copyOf(groups.values());
    }

    /** Returns the groups of this thread that do not rest. */
    List<GroupLoop<?, ?, ?>> awake() {
        return ticking.stream().filter(group -> !group.rest.isResting).toList();
    }

    /** Returns whether a group rests, and does not wait for another member to agree. */
    boolean restsAsAgreed(GroupLoop<?, ?, ?> group) {
        return group.rest.isResting && !questions.containsKey(group.group());
    }

    /** Returns the group with an id; null if there is none. */
    @Nullable
    GroupLoop<?, ?, ?> find(long group) {
        return groups.get(group);
    }

    /** Returns how many groups the host has, on all of its threads. */
    int count() {
        return count.get();
    }

    /** Returns whether there are so many groups that they rest. */
    boolean areMany() {
        return count() >= limits.fewest;
    }

    private void wake(GroupLoop<?, ?, ?> group) {
        group.rest.isResting = false;
        if (!group.rest.isTicking) {
            group.rest.isTicking = true;
            ticking.add(group);
        }
    }

    /**
     * Lets a group have ticks from now on, because it has something to do. The time for which it would not have heard from the others counts
     * towards the time-out after which a member campaigns, or a leader steps down.
     */
    void disturb(GroupLoop<?, ?, ?> group) {
        disturb(group, 0);
    }

    private void disturb(GroupLoop<?, ?, ?> group, int leastTicksOfLeader) {
        if (!group.rest.isResting) {
            return;
        }
        noticeLoss(group);
        Question question = questions.remove(group.group());
        int ticks;
        if (group.isOrphan()) {
            ticks = orphans.ticksToPass(group, now);
        } else if (group.leads()) {
            ticks = Math.max(
                    silenceOfQuorum(group.confState()), question == null ? leastTicksOfLeader : question.ticks);
            // The silence may have begun before the rest, and the leader has had those ticks.
            ticks = (int) Math.min(ticks, now - group.rest.askedAt);
        } else {
            ticks = neighbours.silentTicks(group.leader());
        }
        wake(group);
        group.passTicks(ticks);
    }

    /* A client waits, and so the member that is to lead next campaigns now. */
    private void hurry(GroupLoop<?, ?, ?> group) {
        if (group.awaitsCandidate() && !group.isReplaying() && nextLeader(group) == group.member()) {
            disturb(group);
            group.leadFirst();
        }
    }

    /* The others may rest: a leader that this member has not heard of, or the member that is to lead next. */
    private void demandLeader(GroupLoop<?, ?, ?> group) {
        hurry(group);
        running(group).forEach(member -> neighbours.send(member, new News(Kind.AWAITS, group.group(), 0, 0)));
    }

    /**
     * Prepares a group for a message. A group without a leader goes on to rest when another member asks for its vote. If it got ticks, it
     * would soon ask for votes too.
     */
    void prepareFor(GroupLoop<?, ?, ?> group, MessageType type) {
        noticeLoss(group);
        if (group.isOrphan() && (type == MessageType.PRE_VOTE || type == MessageType.VOTE)) {
            group.passTicks(orphans.ticksToPass(group, now));
            if (now - group.rest.orphanedAt >= electionTicks) {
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
    void prepareForClient(GroupLoop<?, ?, ?> group) {
        noticeLoss(group);
        if (group.isOrphan() && now - group.rest.orphanedAt >= electionTicks) {
            group.forgetLeader();
            wake(group);
            group.passTicks(orphans.ticksToPass(group, now) / 2);
            demandLeader(group);
        }
    }

    /** Returns for how many ticks a majority of the voters has not been heard. */
    private int silenceOfQuorum(ConfState members) {
        return Math.max(silenceOfMajority(members.voters()), silenceOfMajority(members.votersOutgoing()));
    }

    private int silenceOfMajority(List<Long> voters) {
        int[] silence = new int[voters.size()];
        for (int i = 0; i < silence.length; i++) {
            silence[i] = neighbours.silentTicks(voters.get(i));
        }
        Arrays.sort(silence);
        return silence.length == 0 ? 0 : silence[silence.length / 2];
    }

    /**
     * Lets a tick pass.
     *
     * @param members the processes that share a group with this one
     * @return the groups that get the tick
     */
    List<GroupLoop<?, ?, ?>> tick(Iterable<Long> members) {
        now++;
        noticeMany();
        unanswered.forEach(this::agree);
        unanswered.clear();
        if (areMany() || isWatched) {
            neighbours.tick(members);
        }
        recoveries.tick(now, ticking);
        for (int left = Math.min(seeking.size(), MOST_SEEKING); left > 0; left--) {
            GroupLoop<?, ?, ?> next = seeking.remove();
            if (!hasAsked(next)) {
                seeking.add(next);
            }
        }
        for (Question question : List.copyOf(questions.values())) {
            question.ticks++;
            GroupLoop<?, ?, ?> group = groups.get(question.asked.group());
            // Meanwhile the leader is silent, and a member that does not rest would campaign.
            if (question.ticks > electionTicks / 2 && group != null) {
                disturb(group);
            }
        }
        List<GroupLoop<?, ?, ?>> due = new ArrayList<>(ticking.size());
        for (GroupLoop<?, ?, ?> group : ticking) {
            if (areMany() && !group.rest.isResting && !group.hasEnded() && group.leads() && isTimeToRest(group)) {
                ask(group);
            } else if (hasMany && !group.hasLeader() && group.isAwaited()) {
                demandLeader(group);
            }
            group.rest.isTicking = !group.rest.isResting && !group.hasEnded();
            if (group.rest.isTicking) {
                due.add(group);
            } else if (group.hasEnded()) {
                forget(group);
            }
        }
        ticking.clear();
        ticking.addAll(due);
        return due;
    }

    /* Only once for each end of the log before the group is calm: a member that has not agreed needs heartbeats. */
    private boolean isTimeToRest(GroupLoop<?, ?, ?> group) {
        return group.isCalm()
                || (ticking.size() > limits.mostAwake
                        && group.rest.askedIndex != group.lastIndex()
                        && group.isReplicatedTo(running(group)));
    }

    /* Lets a leader that has had nothing to do ask the others to rest. */
    private void ask(GroupLoop<?, ?, ?> group) {
        if (!canLead(group)) {
            // It must step down, and after the loss of its majority nothing would wake it.
            return;
        }
        for (long member : others(group)) {
            if (neighbours.isLost(member)) {
                group.reportUnreachable(member);
            }
        }
        if (!group.beginRest()) {
            return;
        }
        News question = new News(Kind.ASKS, group.group(), group.status().term(), group.lastIndex());
        group.rest.askedIndex = question.index();
        group.rest.askedAt = now;
        List<Long> missing = running(group);
        missing.forEach(member -> neighbours.send(member, question));
        group.rest.isResting = true;
        if (!missing.isEmpty()) {
            questions.put(
                    group.group(),
                    new Question(
                            question, missing, missing.size() == others(group).size()));
        } else {
            group.saveMemory();
        }
    }

    /** Lets a follower rest as its leader has asked; returns false if it cannot. */
    private boolean agree(Asked asked) {
        GroupLoop<?, ?, ?> group = asked.group;
        News question = asked.question;
        if (!group.hasLeader()
                || !group.follows(asked.leader, question.term(), question.index())
                || !group.beginRest()) {
            return false;
        }
        group.rest.isResting = true;
        group.saveMemory();
        neighbours.send(asked.leader, new News(Kind.RESTS, question.group(), question.term(), question.index()));
        return true;
    }

    /** Returns a new list of the other members. The learners to be are among the outgoing voters. */
    private static List<Long> others(GroupLoop<?, ?, ?> group) {
        ConfState members = group.confState();
        List<Long> others = new ArrayList<>(members.voters());
        if (members.isJoint()) {
            others.removeAll(members.votersOutgoing());
            others.addAll(members.votersOutgoing());
        }
        others.addAll(members.learners());
        others.remove(Long.valueOf(group.member()));
        return others;
    }

    /** Returns a new list of the other members whose processes are not lost. */
    private List<Long> running(GroupLoop<?, ?, ?> group) {
        List<Long> running = others(group);
        running.removeIf(neighbours::isLost);
        return running;
    }

    /** Tells the others that this member no longer leads a group. Those that rest would not notice. */
    void noLongerLeads(GroupLoop<?, ?, ?> group) {
        if (areMany()) {
            neighbours.noLongerLeads(group.group());
        }
    }

    /** Takes a message of {@link Neighbours}. */
    void received(Message message) {
        isWatched = true;
        neighbours.received(message);
    }

    @Override
    public void lost(long member) {
        unanswered.removeIf(asked -> asked.leader == member);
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
            GroupLoop<?, ?, ?> group = last.unexamined.next();
            if (group.rest.isResting && group.leads() && neighbours.isLong(silenceOfQuorum(group.confState()))) {
                wakeSoon(group, group.member());
            } else {
                noticeLoss(group);
            }
        }
        loss = last.unexamined.hasNext() ? last : null;
    }

    /** Makes a group an orphan if the lost process has led it. Requests and messages call this method too, and do not wait for the search. */
    private void noticeLoss(GroupLoop<?, ?, ?> group) {
        Loss last = loss;
        if (last == null || !group.rest.isResting || group.leader() != last.member) {
            return;
        }
        if (group.hasLeader() || group.rest.orphanedAt != last.heardAt) {
            group.loseLeader(last.heardAt);
            orphans.add(group, last.heardAt);
        }
    }

    @Override
    public void found(long member, boolean isNew) {
        // Later, a group that follows this process again would look like one that has lost it.
        examine(Integer.MAX_VALUE);
        for (GroupLoop<?, ?, ?> group : groups.values()) {
            if (!isNew && group.isOrphan() && group.leader() == member) {
                group.regainLeader();
            }
            if (group.rest.isResting
                    && (group.leads() || group.leader() == NodeId.NONE)
                    && others(group).contains(member)) {
                if (group.leads() && group.lastIndex() != group.rest.agreedIndex) {
                    wakeSoon(group, member);
                } else if (group.leader() == NodeId.NONE) {
                    askForLeader(group, member);
                }
            }
        }
    }

    @Override
    public void heard(long member, News news) {
        GroupLoop<?, ?, ?> group = groups.get(news.group());
        if (group == null || group.hasEnded()) {
            return;
        }
        switch (news.kind()) {
            case ASKS -> {
                Asked asked = new Asked(group, member, news);
                if (!agree(asked)) {
                    unanswered.add(asked);
                }
            }
            case AWAITS -> {
                noticeLoss(group);
                hurry(group);
                // The chosen member may lack entries. Then another one must campaign after its time-out.
                if (group.leads()
                        || (group.isOrphan()
                                && now - group.rest.orphanedAt > electionTicks
                                && ++group.rest.demands > electionTicks / 2)) {
                    disturb(group);
                }
            }
            case RESTS -> {
                Question question = questions.get(news.group());
                if (question != null
                        && question.asked.term() == news.term()
                        && question.asked.index() == news.index()
                        && question.missing.remove(Long.valueOf(member))
                        && question.missing.isEmpty()) {
                    questions.remove(news.group());
                    if (question.isToAll) {
                        group.rest.agreedIndex = news.index();
                    }
                    group.saveMemory();
                }
            }
            case NO_LONGER_LEADS -> {
                if (group.rest.isResting && group.leader() == member) {
                    disturb(group);
                }
            }
            case SEEKS -> {
                // A leader that is awake sends heartbeats.
                if (group.rest.isResting && group.leads()) {
                    if (group.lastIndex() == news.index() && group.lastTerm() == news.term()) {
                        long term = group.status().term();
                        neighbours.send(member, new News(Kind.LEADS, news.group(), term, news.index()));
                    } else {
                        wakeSoon(group, member);
                    }
                }
            }
            case LEADS -> {
                // One that is awake finds its leader by itself, and wakes it.
                if (group.isOrphan() && group.leader() == NodeId.NONE && group.lastIndex() == news.index()) {
                    group.follow(member, news.term());
                }
            }
        }
    }
}
