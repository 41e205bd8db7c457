package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.INVALID;
import static dev.keelraft.loop.Outcome.Kind.OK;
import static dev.keelraft.loop.Outcome.Kind.UNKNOWN;

import dev.keelraft.loop.Requests.Request;
import dev.keelraft.model.ConfState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The open calls of {@link AsyncLoop#addVoter}. Each asks for its next step at each tick, so it outlives a leader: see {@link Promotions}. */
final class Additions {
    /** After so many election timeouts in which no step has succeeded, a call ends. */
    private static final int MAX_IDLE_TIMEOUTS = 10;

    private static final class Open {
        final Request<ConfState> request;
        final Addition addition;
        boolean isAsking;
        boolean mayHaveEffect;
        boolean isDone;

        /** The leader's index at the last successful step, or 0. */
        long index;

        long idleTicks;
        String reason = "no majority answers";

        Open(Request<ConfState> request, Addition addition) {
            this.request = request;
            this.addition = addition;
        }
    }

    private final List<Open> open = new ArrayList<>();
    private final Requests requests;
    private final Consumer<Request<byte[]>> steps;
    private final Progress progress;
    private final int electionTicks;

    Additions(Requests requests, Consumer<Request<byte[]>> steps, Progress progress, int electionTicks) {
        this.requests = requests;
        this.steps = steps;
        this.progress = progress;
        this.electionTicks = electionTicks;
    }

    void add(Request<ConfState> request, Addition addition) {
        if (addition.id() == 0 || addition.id() == addition.replaced()) {
            request.fail(INVALID, "a new member needs an id that is not 0, and that the group has never had");
        } else if (!Addresses.isValid(addition.address())) {
            request.fail(INVALID, Addresses.RULE);
        } else {
            open.add(new Open(request, addition));
            ask(open.getLast());
        }
    }

    private void ask(Open each) {
        each.isAsking = true;
        var _ = requests.begin(each.request.bytes, steps).thenAccept(step -> note(each, step));
    }

    private void note(Open each, Outcome<byte[]> step) {
        each.isAsking = false;
        each.mayHaveEffect |= step.kind() == OK || step.kind() == UNKNOWN;
        if (step.kind() == OK) {
            each.index = step.index();
            each.isDone = Promotions.isLast(step);
            each.idleTicks = 0;
            each.reason = "this member has not caught up";
        } else if (step.kind() == INVALID || !each.mayHaveEffect) {
            end(each, step.withoutResult());
        } else {
            each.reason = step.reason();
        }
    }

    void tick() {
        for (Open each : List.copyOf(open)) {
            if (++each.idleTicks > (long) MAX_IDLE_TIMEOUTS * electionTicks || each.request.outcome.isDone()) {
                end(each, Outcome.failed(UNKNOWN, 0, "the call has not ended, and may be repeated: " + each.reason));
            } else if (!each.isAsking && !each.isDone) {
                ask(each);
            }
        }
    }

    /** A member that is replaced learns the end only from its own state. */
    void proceed() {
        for (int i = open.size() - 1; i >= 0; i--) {
            Open each = open.get(i);
            if (each.index > 0 && progress.index >= each.index && (each.isDone || each.addition.isDone(progress))) {
                end(each, Outcome.ok(progress.members, progress.index));
            }
        }
    }

    private void end(Open each, Outcome<ConfState> outcome) {
        if (open.remove(each)) {
            each.request.end(outcome);
        }
    }

    void endAll() {
        List.copyOf(open).forEach(each -> end(each, Outcome.failed(UNKNOWN, 0, Requests.STOPPED)));
    }
}
