package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static dev.keelraft.host.fixtures.VirtualHosts.address;
import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves quiescent groups between whole hosts, with {@link Placement} and {@code onNewGroup}. */
class MovesTest {
    private static final int GROUPS = 20;

    private final VirtualHosts hosts = new VirtualHosts();

    /** By the member and the group. */
    private final Map<List<Long>, RaftGroup<Diary>> started = new LinkedHashMap<>();

    private final Set<Long> neverJoined = new HashSet<>();

    @BeforeEach
    void startGroupsOnThreeOfFourHosts() throws IOException {
        for (long id : List.of(1L, 2L, 3L, 4L)) {
            RaftHost host =
                    hosts.start(id, address(id), HostOptions.builder().onNewGroup(group -> join(id, group)), () -> {});
            for (long group = 1; id < 4 && group <= GROUPS; group++) {
                started.put(List.of(id, group), host.group(group, Diary::new, upTo(3)));
            }
        }
        for (long group = 1; group <= GROUPS; group++) {
            hosts.answer(at(1, group).propose(Diary.bytes("line")));
        }
        hosts.network.run(3 * ELECTION_MILLIS);
    }

    private RaftGroup<Diary> at(long member, long group) {
        return requireNonNull(started.get(List.of(member, group)));
    }

    private void join(long member, long group) {
        try {
            if (!neverJoined.contains(group)) {
                started.put(
                        List.of(member, group),
                        hosts.host(member).join(group, Diary::new, Map.of(member, address(member))));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Takes all suggested steps once in each election timeout, and returns those that are left. */
    private List<Move> move(Set<Long> processes, boolean deletes) {
        List<Move> moves = List.of();
        for (int round = 0; round < 12; round++) {
            Map<Long, GroupStatus> statuses = new TreeMap<>();
            started.forEach((key, group) -> {
                if (!group.ended().isDone() && group.status().leader() == key.get(0)) {
                    statuses.put(group.id(), group.status());
                }
            });
            moves = Placement.suggestMoves(statuses, processes, 3, 1);
            moves.forEach(move ->
                    take(move, requireNonNull(statuses.get(move.group())).leader(), deletes));
            hosts.network.run(ELECTION_MILLIS);
        }
        return moves;
    }

    private void take(Move move, long leader, boolean deletes) {
        var _ = at(leader, move.group())
                .take(move, move.kind() == Move.Kind.ADD_LEARNER ? address(move.member()) : "")
                .thenCompose(done -> deletes && move.kind() == Move.Kind.REMOVE
                        ? hosts.host(move.member()).delete(move.group())
                        : CompletableFuture.completedFuture(null));
    }

    @Test
    void learners_that_never_start_hold_up_no_other_group() {
        neverJoined.addAll(List.of(1L, 2L, 3L));
        assertThat(move(Set.of(2L, 3L, 4L), true))
                .extracting(move -> move.group() + " " + move.kind())
                .containsExactly("1 PROMOTE", "2 PROMOTE", "3 PROMOTE");
        assertThat(hosts.host(1).groups()).containsExactly(1L, 2L, 3L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @LongRun
    void groups_return_to_a_process_again_and_again(boolean deletes) {
        for (long empty : List.of(3L, 4L, 3L, 4L)) {
            assertThat(move(Set.of(1L, 2L, 7 - empty), deletes)).isEmpty();
            for (long group = 1; group <= GROUPS; group++) {
                assertThat(at(empty, group).ended()).isDone();
                assertThat(hosts.answer(at(7 - empty, group).read(Diary::lines)))
                        .containsExactly("line");
            }
        }
    }
}
