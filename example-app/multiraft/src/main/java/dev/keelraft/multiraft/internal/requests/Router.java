package dev.keelraft.multiraft.internal.requests;

import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.group.Admission;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Groups;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.peers.Messenger;
import dev.keelraft.multiraft.internal.placement.Roster;
import dev.keelraft.multiraft.internal.wire.Response;
import dev.keelraft.multiraft.internal.wire.Response.Reason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Takes writes and reads on any process to the leader of their group. A request goes to the leader that the own member
 * knows, or that has answered last. Otherwise it waits, and all processes are asked. A receiver never forwards. A read first
 * goes to the own member, unless that lags: its result then crosses no line.
 *
 * <p>A write is sent again only after a refusal, which proves that it has had no effect.
 */
public final class Router {
    static final int MAX_HINTS = Groups.MAX_GROUPS;

    /** After so many refusals, a request waits for the next tick. */
    private static final int QUICK_ATTEMPTS = 3;

    private static final Response NO_LEADER = Response.redirect(0);

    /** Explains why no running process has a group. */
    public interface Absence {
        void explain(long id, Consumer<Response> refusal);
    }

    /** The open requests of one group. */
    private static final class Route {
        final long id;
        final Admission.Account account = new Admission.Account();
        final Queue<Request> waiting = new ArrayDeque<>(0);
        boolean isLocating;

        /** True if the last question to all processes has found no leader. */
        boolean lacksLeader;

        Route(long id) {
            this.id = id;
        }
    }

    private final class Request extends Admission.Ticket {
        final Route route;
        final Messenger.Operation operation;
        final byte[] content;
        final long endTick;
        int attempts;
        Response refusal = NO_LEADER;

        /** True if it has waited when the present question to all processes began. */
        boolean isAsked;

        Request(Route route, Messenger.Operation operation, byte[] content, Consumer<Response> reply) {
            admission.super(route.account, content.length, reply);
            this.route = route;
            this.operation = operation;
            this.content = content;
            endTick = clock.deadline(content.length);
        }

        boolean isRead() {
            return operation == Messenger.Operation.READ;
        }

        /** A leader's own reasons against a change of the voters hold at each other leader too. */
        boolean isRepeatedAfter(Response response) {
            if ((operation == Messenger.Operation.SET_VOTERS || operation == Messenger.Operation.SPARE)
                    && response.kind() == Kind.UNAVAILABLE) {
                return response.isWorthRepeating() && response.reason() != Reason.OTHER;
            }
            boolean isHarmless = isRead() || operation == Messenger.Operation.SPARE;
            return response.isWorthRepeating() || (isHarmless && response.kind() == Kind.UNKNOWN);
        }

        /** The last timeout is left to an attempt that has begun. */
        boolean isLate() {
            return clock.now() >= endTick - clock.timeout;
        }
    }

    private final Clock clock;
    private final Admission admission;
    private final Groups groups;
    private final Messenger messenger;
    private final Roster roster;
    private final Absence absence;
    private final Map<Long, Route> routes = new LinkedHashMap<>();

    /** The process that has last said that it leads, by group. The least recently used comes first. */
    private final Map<Long, Integer> hints = new LinkedHashMap<>(16, 0.75f, true);

    /** Creates a router with an admission of its own: the leader counts each request too. */
    public Router(
            Clock clock, Admission admission, Groups groups, Messenger messenger, Roster roster, Absence absence) {
        this.absence = absence;
        this.clock = clock;
        this.admission = admission;
        this.groups = groups;
        this.messenger = messenger;
        this.roster = roster;
    }

    public void submit(Messenger.Operation operation, long id, byte[] content, Consumer<Response> reply) {
        Route route = routes.computeIfAbsent(id, Route::new);
        if (!admission.admits(route.account)) {
            reply.accept(Response.OVERLOADED);
            return;
        }
        Request request = new Request(route, operation, content, reply);
        int leader = route.waiting.isEmpty() ? leaderOf(id) : 0;
        if (leader != 0 && request.isRead() && keepsUp(id)) {
            readHere(request);
        } else if (leader != 0) {
            send(request, leader);
        } else {
            route.waiting.add(request);
            if (route.waiting.size() == 1) {
                locate(route);
            }
        }
    }

    private boolean keepsUp(long id) {
        Group own = groups.get(id);
        return own != null
                && own.isMember()
                && !own.leads()
                && messenger.reaches(Ids.process(own.leader()))
                && !own.lags()
                && !own.requests.delaysReads();
    }

    private void readHere(Request read) {
        long id = read.route.id;
        int self = messenger.self();
        messenger.readHere(id, read.content, response -> {
            int leader = response.kind() == Kind.UNAVAILABLE && !response.isFailedQuery() ? leaderOf(id) : 0;
            if (leader != 0) {
                send(read, leader);
            } else {
                answered(read, self, response);
            }
        });
    }

    /** Returns the process that probably leads, and takes requests, or 0. */
    private int leaderOf(long id) {
        Group own = groups.get(id);
        Integer hint = own != null && own.leads() ? null : hints.get(id);
        int leader = hint != null ? hint : own == null ? 0 : Ids.process(own.leader());
        return leader != 0 && messenger.serves(leader) ? leader : 0;
    }

    private void send(Request request, int process) {
        request.attempts++;
        request.isAsked = false;
        messenger.ask(
                process,
                request.operation,
                request.route.id,
                request.content,
                request.endTick,
                response -> answered(request, process, response));
    }

    private void answered(Request request, int process, Response response) {
        if (request.isRead() && response.isFailedQuery()) {
            askAnother(request, process, response);
            return;
        } else if (!request.isRepeatedAfter(response)) {
            request.accept(response);
            return;
        }
        long id = request.route.id;
        hints.remove(id, process);
        request.refusal = response;
        int named = leaderIn(response);
        boolean isQuick = request.attempts < QUICK_ATTEMPTS && !request.isLate();
        if (isQuick && named != 0 && messenger.serves(named)) {
            remember(id, named);
            send(request, named);
        } else {
            request.route.waiting.add(request);
            if (isQuick) {
                locate(request.route);
            }
        }
    }

    /** One state may have a damaged block. The same query can also fail everywhere, so this blames no member. */
    private void askAnother(Request read, int failed, Response failure) {
        long id = read.route.id;
        askAll(id, Math.min(read.endTick, clock.now() + clock.timeout), reply -> false, replies -> {
            replies.remove(failed);
            int other = firstWith(replies, reply -> reply.kind() == Kind.OK || leaderIn(reply) != 0);
            if (other == 0) {
                read.accept(failure);
            } else {
                messenger.ask(
                        other,
                        read.operation,
                        id,
                        read.content,
                        read.endTick,
                        response -> read.accept(response.kind() == Kind.OK ? response : failure));
            }
        });
    }

    private static int leaderIn(Response response) {
        try {
            return response.kind() == Kind.NOT_LEADER ? Ids.process(response.leader()) : 0;
        } catch (NumberFormatException malformed) {
            return 0;
        }
    }

    private void remember(long id, int leader) {
        hints.put(id, leader);
        if (hints.size() > MAX_HINTS) {
            hints.remove(hints.keySet().iterator().next());
        }
    }

    private void locate(Route route) {
        if (!route.isLocating) {
            route.isLocating = true;
            roster.afterFirstContact(() -> {
                route.waiting.forEach(request -> request.isAsked = true);
                askAll(
                        route.id,
                        clock.now() + clock.timeout,
                        reply -> reply.kind() == Kind.OK,
                        replies -> located(route, replies));
            });
        }
    }

    /** A process that stops may never answer. */
    private void askAll(long id, long endTick, Predicate<Response> suffices, Consumer<Map<Integer, Response>> then) {
        List<Integer> processes =
                messenger.reached().stream().filter(messenger::serves).toList();
        messenger.askUntil(suffices, processes, Messenger.Operation.LOCATE, id, Messenger.NOTHING, endTick, then);
    }

    private void located(Route route, Map<Integer, Response> replies) {
        route.isLocating = false;
        int leader = firstWith(replies, reply -> reply.kind() == Kind.OK);
        int follower = firstWith(replies, reply -> leaderIn(reply) != 0);
        route.lacksLeader = leader == 0;
        if (leader != 0) {
            remember(route.id, leader);
            drain(route, request -> true, request -> send(request, leader));
        } else if (follower != 0) { // The leader is new, or cut off from this process.
            int named = leaderIn(Objects.requireNonNull(replies.get(follower)));
            drain(route, Request::isRead, request -> send(request, follower));
            route.waiting.forEach(request -> request.refusal =
                    Response.unavailable(Reason.NO_LEADER, "the leader, process " + named + ", does not answer"));
        } else if (replies.values().stream().allMatch(reply -> reply.kind() == Kind.NO_MEMBER)) {
            // A process that has returned meanwhile gets the next question.
            if (roster.absent(replies.keySet()).stream().noneMatch(messenger::serves)) {
                drain(route, request -> request.isAsked, request -> absence.explain(route.id, request));
            }
            if (!route.waiting.isEmpty()) {
                locate(route);
            }
        } else {
            replies.values().stream()
                    .filter(reply -> reply.kind() == Kind.UNAVAILABLE)
                    .findFirst()
                    .ifPresent(reply -> route.waiting.forEach(request -> request.refusal = reply));
        }
    }

    private int firstWith(Map<Integer, Response> replies, Predicate<Response> condition) {
        return replies.entrySet().stream()
                .filter(each -> condition.test(each.getValue()) && messenger.serves(each.getKey()))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(0);
    }

    private static void drain(Route route, Predicate<Request> isChosen, Consumer<Request> action) {
        List<Request> chosen = new ArrayList<>();
        for (int left = route.waiting.size(); left > 0; left--) {
            Request next = route.waiting.remove();
            (isChosen.test(next) ? chosen : route.waiting).add(next);
        }
        chosen.forEach(action);
    }

    /** Sends what waits for a group as soon as the own member knows its leader. */
    public void leaderChanged(long id) {
        hints.remove(id);
        Route route = routes.get(id);
        int leader = route == null ? 0 : leaderOf(id);
        if (route != null && leader != 0) {
            drain(route, request -> true, request -> send(request, leader));
        }
    }

    public void tick() {
        routes.values().removeIf(route -> route.account.requests() == 0);
        int[] unitsLeft = {admission.maxUnits() / 2}; // Groups without a majority must leave space for the others.
        for (Route route : routes.values()) {
            if (!route.waiting.isEmpty()) {
                drain(
                        route,
                        Request::isLate,
                        request -> request.accept(Response.unavailable(
                                request.refusal.reason() == Reason.OTHER ? Reason.NO_LEADER : request.refusal.reason(),
                                "no leader of " + Ids.nameOf(route.id)
                                        + " has taken the request in time. The last answer was " + request.refusal)));
                drain(
                        route,
                        request -> route.lacksLeader && (unitsLeft[0] -= request.units()) < 0,
                        request -> request.accept(Response.unavailable(
                                Reason.OPEN_REQUESTS,
                                "too many requests wait for a leader, and " + Ids.nameOf(route.id)
                                        + " has none. The last answer was " + request.refusal)));
                locate(route);
            }
        }
    }

    public boolean isIdle() {
        return admission.isIdle();
    }
}
