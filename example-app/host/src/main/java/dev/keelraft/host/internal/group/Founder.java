package dev.keelraft.host.internal.group;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.internal.member.Campaigns;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.Applier;
import dev.keelraft.model.Message;
import dev.keelraft.model.NodeId;
import dev.keelraft.wal.WalStorage;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The part of this member in the founding of its group. It waits for its own {@link Founding}, and answers the questions of other founders.
 * Belongs to the host's thread.
 */
public final class Founder {
    private final GroupContext context;
    private final GroupView view;
    private final Campaigns campaigns;
    private final Applier<?, ?> applier;
    private @Nullable Founding founding;

    Founder(GroupContext context, GroupView view, Campaigns campaigns, Applier<?, ?> applier) {
        this.context = context;
        this.view = view;
        this.campaigns = campaigns;
        this.applier = applier;
    }

    /** Lets this founder take no part before it has asked the others. Only before the first turn of the group. */
    public void askFirst(Founding asking) {
        founding = asking;
    }

    /** Returns whether this founder takes no part yet. */
    public boolean waits() {
        return founding != null;
    }

    /** Returns whether this founder waits for an answer that is probably on its way. */
    public boolean expectsAnswer() {
        return founding != null && founding.expectsAnswer();
    }

    /** Gives the founding that this member {@linkplain #waits waits} for some news, and does what it decides then. */
    public void decideAfter(Consumer<Founding> news) {
        Founding asked = requireNonNull(founding);
        news.accept(asked);
        Founding.Decision decision = asked.decision();
        if (decision == Founding.Decision.FOUND) {
            context.found(asked.found(context.storage()));
            // No member leads a new group, so one founder need not wait for that long.
            if (Campaigns.chosen(context.group(), asked.founders()) == context.member()) {
                campaigns.leadFirst();
            }
        }
        founding = decision == Founding.Decision.WAIT ? asked : null;
    }

    /** Answers the question of a founder without data, also if the group has ended. */
    public void answer(Message question, boolean hasEnded) {
        List<Long> voters = founding != null
                ? founding.founders()
                : hasEnded ? List.of() : context.node().status().confState().voters();
        context.transport().send(context.group(), Founding.answer(question, knowledgeOf(question, voters), voters));
    }

    private Founding.Answer knowledgeOf(Message question, List<Long> voters) {
        WalStorage storage = context.storage();
        AppliedState<?, ?> applied = context.applied();
        long last = storage.lastIndex();
        // The first leader has term 2.
        if (view.leader() == NodeId.NONE && storage.snapshot().isNone() && (last == 0 || storage.term(last) <= 1)) {
            boolean founds = founding != null || (!voters.isEmpty() && (last == 0 || !view.isReplaying()));
            return founds ? Founding.Answer.FOUNDS : Founding.Answer.NO_DATA;
        }
        if (applier.isAway() || applied.index() == 0) {
            return Founding.Answer.HAS_DATA;
        }
        long asker = question.from();
        long known = applied.confState().incarnation(asker);
        known = known != 0
                ? known
                : applied.members().getOrDefault(asker, new MemberInfo("", 0)).incarnation();
        if ((known != 0 && known != Founding.incarnationOf(question)) || applied.hasTakenPart(asker)) {
            return Founding.Answer.KNOWS_YOU;
        }
        if (view.isReplaying()) {
            return Founding.Answer.HAS_DATA;
        }
        return view.members().stream().anyMatch(member -> member.id() == asker)
                ? Founding.Answer.AWAITS_YOU
                : Founding.Answer.WITHOUT_YOU;
    }
}
