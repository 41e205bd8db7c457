package dev.keelraft.host.internal.group;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.ReadResult;
import dev.keelraft.ReadState;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.StateSource;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A read counts as waiting at each of its stages, and no longer when it has ended. */
class WaitingReadsTest implements Reads.Question {
    private static final long DEADLINE = 1_000;

    private final Reads reads = new Reads(this, 1);
    private final AppliedState applied =
            new AppliedState(1, 1, new StateSource.First(SingleMember.emptyStore(), Snapshot.NONE));
    private ReadResult result = ReadResult.ACCEPTED;
    private byte[] context = {};

    /** Where a read waits. */
    enum Stage {
        FOR_A_QUESTION,
        FOR_THE_LEADER,
        FOR_ITS_INDEX,
        LOCALLY
    }

    @Override
    public ReadResult ask(byte[] name) {
        context = name;
        return result;
    }

    @Override
    public boolean isHopeless() {
        return false;
    }

    private CompletableFuture<Object> add(Stage stage) {
        CompletableFuture<Object> read = new CompletableFuture<>();
        if (stage == Stage.LOCALLY) {
            reads.addLocal(1, 5, DEADLINE, read);
            return read;
        }
        reads.add(DEADLINE, read);
        if (stage != Stage.FOR_A_QUESTION) {
            reads.ask();
        }
        if (stage == Stage.FOR_ITS_INDEX) {
            reads.confirmed(new ReadState(5, context));
        }
        return read;
    }

    private static RequestFailedException failureOf(CompletableFuture<?> read) {
        assertThat(read).isCompletedExceptionally();
        return (RequestFailedException)
                requireNonNull(catchThrowable(read::join).getCause());
    }

    @ParameterizedTest
    @EnumSource
    void a_read_keeps_its_group_busy(Stage stage) {
        assertThat(reads.isIdle()).isTrue();

        var _ = add(stage);

        assertThat(reads.isIdle()).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void nothing_is_kept_of_a_read_that_has_timed_out(Stage stage) {
        CompletableFuture<Object> read = add(stage);

        reads.tick(DEADLINE, RequestFailure.TIMEOUT);
        reads.tickLocal(DEADLINE, applied);

        assertThat(read).isCompletedExceptionally();
        assertThat(reads.isIdle()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void a_stop_fails_a_read_and_forgets_it(Stage stage) {
        CompletableFuture<Object> read = add(stage);

        reads.stop(new RequestFailedException(RequestFailure.STOPPED));

        assertThat(failureOf(read).failure()).isEqualTo(RequestFailure.STOPPED);
        assertThat(reads.isIdle()).isTrue();
    }

    @Test
    void the_reads_of_all_stages_count_for_the_bound_until_their_deadline() {
        var _ = List.of(add(Stage.FOR_ITS_INDEX), add(Stage.FOR_THE_LEADER), add(Stage.FOR_A_QUESTION));
        assertThat(reads.size()).isEqualTo(3);

        reads.tick(DEADLINE, RequestFailure.TIMEOUT);

        assertThat(reads.size()).isZero();
    }

    @Test
    void a_read_that_the_kernel_has_refused_is_forgotten() {
        result = ReadResult.TOO_MANY;

        var _ = add(Stage.FOR_THE_LEADER);

        assertThat(reads.isIdle()).isTrue();
    }

    /** The health of a member that is behind needs it. */
    @Test
    void the_commit_index_in_the_last_answer_is_known() {
        var _ = add(Stage.FOR_ITS_INDEX);

        assertThat(reads.confirmedIndex()).isEqualTo(5);
    }

    @Test
    void local_reads_complete_by_their_indexes_and_not_in_their_order() {
        CompletableFuture<Object> far = add(Stage.LOCALLY);
        CompletableFuture<Object> near = new CompletableFuture<>();
        reads.addLocal(1, 4, DEADLINE, near);

        reads.applied(4, 4, "state");

        assertThat(near).isCompletedWithValue("state");
        assertThat(far).isNotDone();
    }

    @Test
    void a_local_read_waits_until_its_deadline_and_is_forgotten_then() {
        CompletableFuture<Object> read = add(Stage.LOCALLY);

        reads.tickLocal(DEADLINE - 1, applied);
        assertThat(List.of(read.isDone(), reads.isIdle())).containsOnly(false);
        reads.tickLocal(DEADLINE, applied);
        assertThat(List.of(read.isDone(), reads.isIdle())).containsOnly(true);
    }

    @Test
    void a_local_read_that_has_its_index_and_is_late_names_the_command_that_runs() {
        CompletableFuture<Object> read = add(Stage.LOCALLY);
        applied.moveTo(Entry.empty(1, 5));

        reads.tickLocal(DEADLINE, applied);

        assertThat(failureOf(read)).hasMessageEndingWith("the command after index 5 has not returned yet");
    }

    @Test
    void local_reads_beyond_the_limit_are_refused() {
        CompletableFuture<Object> last = Stream.generate(() -> add(Stage.LOCALLY))
                .limit(Reads.MAX_WAITING)
                .reduce((a, b) -> b)
                .orElseThrow();

        assertThat(last).isNotDone();
        assertThat(failureOf(add(Stage.LOCALLY)).failure()).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
    }
}
