package dev.keelraft.example.peer;

import dev.keelraft.ProposalResult;
import dev.keelraft.example.peer.wire.Proposal;
import dev.keelraft.example.peer.wire.ProposeResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One peer's stream of proposals. It belongs to the thread of the network. */
final class IncomingProposals extends ServerCall.Listener<Proposal> {
    /** Proposes a command of the peer; a failure is in the future. */
    interface Proposer {
        CompletableFuture<ProposalResult> propose(byte[] command, long timeoutMillis);
    }

    private final ServerCall<Proposal, ProposeResponse> call;
    private final Executor network;
    private final Proposer proposer;
    private final Supplier<Status> refusal;
    private final Bundler<ProposeResponse> answers;

    /** How many proposals have no answer yet. */
    private int open;

    /** How many messages gRPC may still deliver. */
    private int requested;

    private boolean ended;

    /**
     * Accepts the stream.
     *
     * @param headers the headers of the peer
     * @param refusal returns why the peer may propose no more; {@link Status#OK} if it may
     */
    IncomingProposals(
            ServerCall<Proposal, ProposeResponse> call,
            Metadata headers,
            Executor network,
            Proposer proposer,
            Supplier<Status> refusal) {
        this.call = call;
        this.network = network;
        this.proposer = proposer;
        this.refusal = refusal;
        answers = new Bundler<>(
                network, (first, more) -> first.toBuilder().addAllMore(more).build(), call::sendMessage);
        answers.heard(headers);
        call.sendHeaders(Bundler.headers());
        requestMore();
    }

    /* Each message may be a full bundle, so fewer than twice MAX_OPEN proposals are open. */
    private void requestMore() {
        int count = Proposals.MAX_OPEN / Bundler.MAX_MESSAGES - requested;
        if (count > 0 && open < Proposals.MAX_OPEN) {
            requested += count;
            call.request(count);
        }
    }

    @Override
    public void onMessage(Proposal proposal) {
        Status status = refusal.get();
        if (!status.isOk()) {
            end(status);
            return;
        }
        if (proposal.getMoreCount() >= Bundler.MAX_MESSAGES) {
            end(Status.INVALID_ARGUMENT.withDescription("keel: invalid bundle of " + (1 + proposal.getMoreCount())
                    + " proposals: send at most " + Bundler.MAX_MESSAGES));
            return;
        }
        requested--;
        propose(proposal);
        proposal.getMoreList().forEach(this::propose);
        requestMore();
    }

    private void propose(Proposal proposal) {
        open++;
        var _ = proposer.propose(proposal.getCommand().toByteArray(), proposal.getTimeoutMillis())
                .whenComplete(
                        (result, failure) -> network.execute(() -> answer(proposal.getNumber(), result, failure)));
    }

    private void answer(long number, @Nullable ProposalResult result, @Nullable Throwable failure) {
        if (ended) {
            return;
        }
        ProposeResponse.Builder response = ProposeResponse.newBuilder();
        if (result != null) {
            response.mergeFrom(ProposalResults.encode(result));
        } else if (failure != null) {
            Status status = PeerService.status(failure);
            response.setFailureCode(status.getCode().value()).setFailure(String.valueOf(status.getDescription()));
        }
        answers.send(response.setNumber(number).build());
        open--;
        requestMore();
    }

    @Override
    public void onHalfClose() {
        end(Status.OK);
    }

    private void end(Status status) {
        if (!ended) {
            ended = true;
            answers.flush();
            call.close(status, new Metadata());
        }
    }

    @Override
    public void onCancel() {
        ended = true;
    }
}
