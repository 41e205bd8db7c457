package dev.keelraft.multiraft.internal.placement;

import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Numbers;
import dev.keelraft.multiraft.internal.wire.Order;
import dev.keelraft.multiraft.internal.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides for one request whether the machine of a retired process may be destroyed. Each group of the catalog, and the catalog
 * itself, must have had a leader since the order that needs nothing of that process. After a repair, each must have a member.
 */
public final class Release {
    private static final int MAX_NAMED = 20;

    /** Asks the catalog and the leaders. */
    public interface Surveyor {
        /** Returns why the catalog does not serve. */
        Optional<String> problem();

        /** Replies with the {@link Numbers} of the groups for which no leader has vouched. */
        void findUnled(Order order, Consumer<Response> reply);
    }

    private final Clock clock;
    private final Surveyor surveyor;

    /** The stamp of the order for which {@link #unled} holds. */
    private long stamp;

    /** The groups that each survey has named. Null before the first one. */
    private @Nullable Set<Long> unled;

    private String failure = "the leaders have not answered yet";
    private int surveys;
    private long nextTick;

    Release(Clock clock, Surveyor surveyor) {
        this.clock = clock;
        this.surveyor = surveyor;
    }

    /** Continues when no running process has a member left to move. Returns the answer, at the latest if the time is over. */
    Optional<Response> outcome(Order order, boolean isOver) {
        if (stamp != order.stamp()) {
            stamp = order.stamp();
            unled = null;
            surveys = 0;
            nextTick = 0;
        }
        if (unled != null && unled.isEmpty()) {
            return Optional.of(MoveRequests.MOVED);
        } else if (isOver) {
            return Optional.of(refusal(order.kind() == Order.Kind.KEEP));
        } else if (clock.now() >= nextTick) {
            nextTick = Long.MAX_VALUE;
            surveyor.findUnled(order, reply -> note(order, reply));
        }
        return Optional.empty();
    }

    private void note(Order order, Response reply) {
        if (stamp != order.stamp()) {
            return;
        }
        nextTick = clock.now() + clock.timeout / 2;
        if (reply.kind() == Kind.OK) {
            Set<Long> named = new TreeSet<>(Numbers.decode(reply.content()));
            named.retainAll(unled == null ? Set.copyOf(named) : unled);
            unled = named;
            surveys++;
        } else {
            failure = reply.text();
        }
    }

    /** One survey can meet a group in an election. */
    private Response refusal(boolean isRepair) {
        Optional<String> problem = surveyor.problem();
        if (problem.isPresent()) {
            return Response.of(Kind.INCOMPLETE, "moved, but do not destroy it yet: " + problem.get());
        } else if (unled == null || surveys < 2) {
            return MoveRequests.stillMoving(failure);
        }
        List<Long> groups = unled.stream().filter(id -> id != Ids.CATALOG).toList();
        if (groups.isEmpty()) {
            return MoveRequests.stillMoving("the catalog has a voter there, or no leader");
        }
        return Response.of(
                Kind.INCOMPLETE,
                (isRepair ? "repaired, but" : "moved, but do not destroy it yet:") + " the groups "
                        + groups.stream().limit(MAX_NAMED).toList()
                        + (groups.size() > MAX_NAMED ? " and " + (groups.size() - MAX_NAMED) + " more" : "")
                        + (isRepair
                                ? " have no member left. Call removeEverywhere, and restore them under new ids"
                                : " have no running leader, and may need it. Start their processes, rescue them, or give them up with removeEverywhere"));
    }
}
