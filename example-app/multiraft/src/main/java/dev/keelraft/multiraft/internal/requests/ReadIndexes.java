package dev.keelraft.multiraft.internal.requests;

import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.group.Admission;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Groups;
import dev.keelraft.multiraft.internal.group.Requests;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.peers.Messenger;
import dev.keelraft.multiraft.internal.peers.Outbox;
import dev.keelraft.multiraft.internal.wire.Packet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Answers the questions of {@link FollowerReads} for the groups that this process leads. Each index leaves in the turn that
 * confirms it, so a group without a majority delays no other one.
 *
 * <p>A follower reads its term after its reads have arrived. So its question confirms that term as an answer to the leader
 * would, and with three voters the leader asks no further member. Larger groups use {@link SharedReads}.
 */
public final class ReadIndexes {
    private static final long[] NO_INCARNATION = {0};

    /** The index is 0 if it is refused. {@code knownIndex} is what the follower has applied. */
    private record Result(long number, long group, long index, long knownIndex) {}

    private final Clock clock;
    private final Groups groups;
    private final SharedReads reads;
    private final Outbox outbox;
    private final Admission admission;
    private final Admission.Account account = new Admission.Account();
    private final Map<Integer, List<Result>> unsent = new TreeMap<>();

    /** Creates the part with an admission of its own, so that followers displace no client of this process. */
    public ReadIndexes(Clock clock, Admission admission, Groups groups, SharedReads reads, Outbox outbox) {
        this.clock = clock;
        this.admission = admission;
        this.groups = groups;
        this.reads = reads;
        this.outbox = outbox;
    }

    public void receive(long from, Packet.IndexQuestion question) {
        long[] numbers = question.numbers();
        for (int i = 0; i < numbers.length / Packet.IndexQuestion.NUMBERS_PER_GROUP; i++) {
            int at = Packet.IndexQuestion.NUMBERS_PER_GROUP * i;
            answer(
                    Ids.process(from),
                    question.first() + i,
                    numbers[at],
                    numbers[at + 1],
                    numbers[at + 2],
                    numbers[at + 3]);
        }
    }

    private void answer(int process, long number, long id, long member, long term, long knownIndex) {
        Group group = groups.get(id);
        long index = group != null && !group.hasEnded() && group.node.term() == term && group.others.has(member)
                ? group.node.confirmableIndex()
                : 0;
        if (group == null || index == 0 || group.node.isConfirmed(index, new long[] {member}, NO_INCARNATION, 1)) {
            add(process, new Result(number, id, index, knownIndex));
        } else if (!admission.admits(account)) {
            add(process, new Result(number, id, 0, knownIndex));
        } else {
            reads.add(
                    group,
                    new Requests.Read(
                            admission,
                            account,
                            Messenger.NOTHING,
                            new MembersReader(group),
                            clock.deadline(),
                            false,
                            response -> add(
                                    process,
                                    new Result(
                                            number,
                                            id,
                                            response.kind() == Kind.OK ? group.appliedIndex() : 0,
                                            knownIndex))));
        }
    }

    private void add(int process, Result result) {
        unsent.computeIfAbsent(process, _ -> new ArrayList<>()).add(result);
    }

    public void flush() {
        unsent.forEach(this::send);
        unsent.clear();
    }

    private void send(int process, List<Result> results) {
        long[] numbers = new long[2 * results.size()];
        int at = 0;
        for (Result result : results) {
            numbers[at++] = result.number();
            numbers[at++] = result.index();
            if (result.index() > result.knownIndex()) { // No further append may tell the follower of that commit.
                groups.find(result.group())
                        .ifPresent(leader -> leader.call(node -> node.announceCommit(result.index())));
            }
        }
        outbox.add(process, new Packet.IndexAnswer(numbers));
    }
}
