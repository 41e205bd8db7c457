package dev.keelraft.testkit;

import dev.keelraft.Status;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.ProgressState;
import java.util.function.Consumer;

/** A snapshot whose sender reports the outcome to its node itself. Checks that it does. */
final class SnapshotTransfer {
    /** How long a host may keep an outcome in its queues. */
    private static final int REPORT_TIMEOUT_MILLIS = 1_000;

    private final SimulatedMember sender;
    private final SimulatedProcess process;
    private final Message message;
    private final byte[] state;
    private final Consumer<Boolean> outcome;
    private boolean ended;

    SnapshotTransfer(
            SimulatedMember sender,
            SimulatedProcess process,
            Message message,
            byte[] state,
            Consumer<Boolean> outcome) {
        if (message.type() != MessageType.INSTALL_SNAPSHOT) {
            throw new IllegalArgumentException("not a snapshot: " + message + "; send it with Site.send");
        }
        this.sender = sender;
        this.process = process;
        this.message = message;
        this.state = state.clone();
        this.outcome = outcome;
    }

    byte[] state() {
        return state.clone();
    }

    /** Tells the sender the outcome. Only the first of repeated messages counts. */
    void end(boolean arrived) {
        if (!ended) {
            ended = true;
            sender.resume(process, () -> {
                outcome.accept(arrived);
                awaitReport(0);
            });
        }
    }

    private void awaitReport(int waitedMillis) {
        if (sender.status().filter(this::waitsForReport).isEmpty()) {
            return;
        }
        if (waitedMillis == REPORT_TIMEOUT_MILLIS) {
            throw new Violation(
                    Violation.Rule.LIVENESS,
                    "node " + sender.id() + " still waits for the outcome of " + message
                            + ", which its host has known for " + waitedMillis + " ms",
                    Duty.REPORT_SNAPSHOT);
        }
        process.later(1, () -> awaitReport(waitedMillis + 1));
    }

    private boolean waitsForReport(Status status) {
        long index = ((Body.InstallSnapshot) message.body()).snapshot().index();
        return status.hardState().term() == message.term()
                && status.peers().stream()
                        .anyMatch(peer -> peer.id() == message.to()
                                && peer.state() == ProgressState.SNAPSHOT
                                && peer.pendingSnapshot() == index);
    }
}
