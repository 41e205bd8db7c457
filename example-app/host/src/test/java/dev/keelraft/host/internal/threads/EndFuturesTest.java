package dev.keelraft.host.internal.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.VirtualHosts;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EndFuturesTest {
    private final VirtualHosts hosts = new VirtualHosts();
    private final RaftGroup<Diary> group = hosts.startDiary(1, 1);

    @Test
    void polling_makes_a_bounded_number_of_futures() {
        assertThat(Set.copyOf(poll(1000))).hasSizeLessThanOrEqualTo(EndFutures.MAX_COPIES + 1);
    }

    @Test
    void a_cancelled_future_does_not_count() {
        for (int i = 0; i < 1000; i++) {
            assertThat(group.ended().cancel(false)).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1000})
    void only_the_end_completes_the_futures_of_other_callers(int calls) {
        List<CompletableFuture<Optional<Throwable>>> others = poll(calls);
        CompletableFuture<Optional<Throwable>> timed = group.ended().orTimeout(1, TimeUnit.DAYS);

        group.ended().cancel(true);
        group.ended().complete(Optional.empty());
        group.ended().completeExceptionally(new IllegalStateException());
        group.ended().obtrudeValue(Optional.empty());
        group.ended().obtrudeException(new IllegalStateException());
        assertThat(group.ended().completeAsync(Optional::empty, Runnable::run)).isDone();
        assertThat(plain(group.ended().completeOnTimeout(Optional.empty(), 0, TimeUnit.SECONDS))
                        .join())
                .isEmpty();
        assertThatThrownBy(plain(group.ended().orTimeout(0, TimeUnit.SECONDS))::join)
                .hasCauseInstanceOf(TimeoutException.class);
        assertThat(others).noneMatch(CompletableFuture::isDone);

        hosts.close(1);
        assertThat(others).allSatisfy(other -> assertThat(other).isCompletedWithValue(Optional.empty()));
        assertThat(timed).isCompleted();
        assertThat(group.ended()).isCompleted();
    }

    private List<CompletableFuture<Optional<Throwable>>> poll(int calls) {
        return Stream.generate(group::ended).limit(calls).toList();
    }

    /* This thread turns the host, and so must not wait for the host's own futures. */
    private static <T> CompletableFuture<T> plain(CompletableFuture<T> ofHost) {
        CompletableFuture<T> plain = new CompletableFuture<>();
        HostFuture.forward(ofHost, plain);
        return plain;
    }
}
