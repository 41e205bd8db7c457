package dev.keelraft.multiraft.internal.catalog;

import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.group.Admission;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Groups;
import dev.keelraft.multiraft.internal.group.Requests;
import dev.keelraft.multiraft.internal.model.Catalog;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Numbers;
import dev.keelraft.multiraft.internal.peers.Messenger;
import dev.keelraft.multiraft.internal.placement.Placement;
import dev.keelraft.multiraft.internal.requests.MembersReader;
import dev.keelraft.multiraft.internal.requests.SharedReads;
import dev.keelraft.multiraft.internal.wire.Order;
import dev.keelraft.multiraft.internal.wire.Response;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Finds the groups that may need a retired process. A leader vouches for its group if it has no member there, and a majority
 * of its voters has stored the order: each later leader hears of that order from one of them. The catalog refuses new groups
 * there before it lists the present ones.
 */
public final class LeaderSurvey {
    /** The reads for one answer. */
    private final class Round {
        final Admission.Account open = new Admission.Account();
        final List<Long> confirmed = new ArrayList<>();
        final long endTick = clock.now() + clock.timeout;
        final Consumer<Response> reply;

        Round(Consumer<Response> reply) {
            this.reply = reply;
        }
    }

    private final Clock clock;
    private final Groups groups;
    private final Messenger messenger;
    private final SharedReads reads;
    private final Placement placement;
    private final CatalogClient client;
    private final Queue<Round> rounds = new ArrayDeque<>();

    /** These reads do not count against the users' requests. */
    private final Admission admission = new Admission(Integer.MAX_VALUE);

    public LeaderSurvey(
            Clock clock,
            Groups groups,
            Messenger messenger,
            SharedReads reads,
            Placement placement,
            CatalogClient client) {
        this.clock = clock;
        this.groups = groups;
        this.messenger = messenger;
        this.reads = reads;
        this.placement = placement;
        this.client = client;
    }

    /** Replies with the listed groups, and perhaps the catalog, for which no leader vouches. For a repair, any member does. */
    public void findUnled(Order order, Consumer<Response> reply) {
        if (order.kind() == Order.Kind.KEEP) {
            client.list(reply, listed -> askAll(Messenger.Operation.HELD, order, listed, reply));
        } else {
            client.write(
                    Catalog.release(order.from(), order.stamp()),
                    reply,
                    done -> client.list(
                            reply, listed -> askAll(Messenger.Operation.LED_WITHOUT, order, listed, reply)));
        }
    }

    private void askAll(Messenger.Operation operation, Order order, List<Long> listed, Consumer<Response> reply) {
        byte[] content = Numbers.encode(List.of((long) order.from(), order.stamp()));
        long endTick = clock.now() + 2L * clock.timeout;
        messenger.askAll(messenger.reached(), operation, Ids.CATALOG, content, endTick, replies -> {
            Set<Long> unled = new TreeSet<>(listed);
            unled.add(Ids.CATALOG);
            for (Response each : replies.values()) {
                if (each.kind() == Kind.OK) {
                    Numbers.decode(each.content()).forEach(unled::remove);
                } else if (operation == Messenger.Operation.HELD) {
                    unled.clear(); // That process may have any group.
                }
            }
            reply.accept(Response.ok(Numbers.encode(unled)));
        });
    }

    /** Replies with the groups for which this process vouches. A read shows that it still leads them, and wakes none. */
    public void serve(int process, long stamp, Consumer<Response> reply) {
        Set<Long> informed = placement.storesThatRetire(process, stamp);
        List<Group> led = groups.all().stream()
                .filter(group -> isFreeOf(process, group) && isMajority(informed, group))
                .toList();
        Round round = new Round(reply);
        rounds.add(round);
        for (Group group : led) {
            Consumer<Response> done = outcome -> {
                if (outcome.kind() == Kind.OK && isFreeOf(process, group)) {
                    round.confirmed.add(group.id);
                }
            };
            reads.add(
                    group,
                    new Requests.Read(
                            admission,
                            round.open,
                            Messenger.NOTHING,
                            new MembersReader(group),
                            clock.deadline(),
                            false,
                            done));
        }
    }

    /** Continues in each turn. One group that has just lost its majority must not delay the answer for the others. */
    public void flush() {
        while (!rounds.isEmpty()
                && (rounds.element().open.requests() == 0 || rounds.element().endTick <= clock.now())) {
            Round round = rounds.remove();
            round.reply.accept(Response.ok(Numbers.encode(round.confirmed)));
        }
    }

    private static boolean isFreeOf(int process, Group group) {
        return group.leadsSettled() && group.isMember() && !group.members().involves(process);
    }

    private static boolean isMajority(Set<Long> stores, Group group) {
        List<Long> voters = group.members().state().voters();
        return 2 * voters.stream().map(Ids::store).filter(stores::contains).count() > voters.size();
    }
}
