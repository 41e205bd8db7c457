package dev.keelraft.example.server;

import dev.keelraft.example.etcd.OtherMember;
import dev.keelraft.example.peer.PeerTransport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Asks the other members how they are, for monitors and for the list of alarms. Callers at the same time share one question. */
final class OtherMembers {
    private static final Duration PATIENCE = Duration.ofMillis(500);

    private final PeerTransport peers;
    private CompletableFuture<List<OtherMember>> answers = CompletableFuture.completedFuture(List.of());

    OtherMembers(PeerTransport peers) {
        this.peers = peers;
    }

    /** Returns the answers of those of these members that give one in time. */
    synchronized CompletableFuture<List<OtherMember>> ask(List<Long> members) {
        if (answers.isDone()) {
            List<CompletableFuture<Optional<OtherMember>>> each = members.stream()
                    .map(id -> peers.describe(id, PATIENCE)
                            .thenApply(said ->
                                    Optional.of(new OtherMember(id, said.getAppliedIndex(), said.getIsDiskFull())))
                            .exceptionally(failure -> Optional.empty()))
                    .toList();
            answers = CompletableFuture.allOf(each.toArray(CompletableFuture[]::new))
                    .thenApply(done -> each.stream()
                            .flatMap(answer -> answer.join().stream())
                            .toList());
        }
        return answers.copy();
    }
}
