package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Requests.Request;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reports each election in the log, and this member's {@link Leadership} to the user. */
final class Leaders {
    private final class Term implements Leadership {
        private final long term = node.term();
        private final CompletableFuture<Void> end = new CompletableFuture<>();
        private final CompletableFuture<Void> ended = new LoopFuture.Shared<>(jobs, end);

        @Override
        public long term() {
            return term;
        }

        @Override
        public CompletableFuture<Outcome<byte[]>> propose(byte[] command) {
            return requests.submit(Objects.requireNonNull(command, "command").clone(), request -> {
                if (lasts()) {
                    proposer.accept(request);
                } else {
                    request.fail(Outcome.Kind.INVALID, "the leadership of term " + term + " has ended");
                }
            });
        }

        boolean lasts() {
            return node.leader() == self && node.term() == term;
        }

        @Override
        public CompletableFuture<Void> ended() {
            return ended;
        }
    }

    private final RawNode node;
    private final long self;
    private final Progress progress;
    private final Jobs jobs;
    private final Requests requests;
    private final Consumer<Request<byte[]>> proposer;
    private final Consumer<Leadership> listener;
    private @Nullable Term current;
    private long loggedTerm;

    Leaders(
            AsyncLoop.Builder settings,
            RawNode node,
            Progress progress,
            Jobs jobs,
            Requests requests,
            Consumer<Request<byte[]>> proposer) {
        this.node = node;
        this.progress = progress;
        this.jobs = jobs;
        this.requests = requests;
        this.proposer = proposer;
        self = settings.config.id();
        listener = settings.onLeadership;
    }

    /** Call this before the machine gets further entries, which may be those of the next leader. */
    void noteElection() {
        if (current != null && !current.lasts()) {
            end();
        }
        if (node.leader() != 0 && node.term() != loggedTerm) {
            loggedTerm = node.term();
            String role = node.leader() == self ? "leads" : "follows member " + Long.toUnsignedString(node.leader());
            jobs.log(role + " in term " + loggedTerm);
        }
    }

    /** The state is complete when it has the first entry of this term. */
    void maybeBegin() {
        if (current == null && node.leader() == self && progress.term == node.term() && !jobs.isStopping()) {
            current = new Term();
            try {
                listener.accept(current);
            } catch (Throwable e) {
                jobs.warn("leads, but the callback of onLeadership has failed", e);
            }
        }
    }

    void end() {
        if (current != null) {
            current.end.complete(null);
            current = null;
        }
    }
}
