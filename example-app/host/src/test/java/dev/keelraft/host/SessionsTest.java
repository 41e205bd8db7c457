package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.fixtures.VirtualMembers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The sessions of clients: many commands at a time, the end of a session, and the limit. */
@ExtendWith(QuietHosts.class)
class SessionsTest {
    private final VirtualMembers members =
            new VirtualMembers(options -> options.maxSessions(3).snapshotLogBytes(100_000));

    private long open() {
        return members.answer(members.group(1).openSession());
    }

    private CompletableFuture<byte[]> propose(long member, long session, long number, long lowest, String line) {
        return members.group(member).propose(new CommandName(session, number, lowest), Diary.bytes(line));
    }

    @Test
    void commands_come_in_any_order_and_at_any_member_and_each_is_executed_once() {
        long session = open();
        byte[] third = members.answer(propose(1, session, 3, 1, "c"));
        byte[] first = members.answer(propose(2, session, 1, 1, "a"));

        assertThat(members.answer(propose(3, session, 3, 1, "c"))).isEqualTo(third);
        assertThat(members.answer(propose(3, session, 1, 1, "a"))).isEqualTo(first);
        members.answer(propose(1, session, 4, 3, "d"));

        assertThat(members.failure(propose(2, session, 2, 1, "given up"))).isEqualTo(RequestFailure.SESSION_EXPIRED);
        assertThat(members.lines(1)).containsExactly("c", "a", "d");
    }

    @Test
    void a_session_of_another_group_executes_nothing() throws IOException {
        VirtualHosts hosts = new VirtualHosts();
        RaftGroup<Diary> orders = hosts.startDiary(1, 1);
        RaftGroup<Diary> invoices = hosts.host(1).group(2, Diary::new, VirtualHosts.upTo(1));
        hosts.answer(orders.openSession());

        long session = hosts.answer(invoices.openSession());

        assertThat(hosts.failure(orders.propose(session, 1, Diary.bytes("a"))))
                .isEqualTo(RequestFailure.SESSION_EXPIRED);
    }

    @Test
    void another_command_under_a_used_number_is_refused() {
        long session = open();
        members.answer(propose(1, session, 1, 1, "a"));
        members.answer(propose(1, session, 2, 1, "b"));

        assertThat(members.thrown(propose(2, session, 1, 1, "other")))
                .hasMessageContaining("has used the number 1 for another command");
        assertThat(members.thrown(members.group(1).propose(session, 2, Diary.bytes("other"))))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> propose(1, session, 3, 4, "c").join())
                .hasMessageContaining("must not be higher than sequence");
    }

    @Test
    void a_session_with_too_many_answers_takes_only_its_lowest_number() {
        long session = open();
        long leader = members.leader();
        for (long from = 2; from < 2 + 16_384; from += 4096) {
            LongStream.range(from, from + 4096)
                    .mapToObj(number -> propose(leader, session, number, 1, ""))
                    .toList()
                    .forEach(members::answer);
        }

        assertThat(members.failure(propose(leader, session, 20_000, 1, "")))
                .isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
        members.answer(propose(leader, session, 1, 1, ""));
        members.answer(propose(leader, session, 20_000, 20_000, ""));
    }

    @Test
    void a_closed_session_executes_nothing_and_frees_its_place() {
        long kept = open();
        long closed = open();
        open();

        members.answer(members.group(2).closeSession(closed));
        open();

        assertThat(members.failure(propose(1, closed, 1, 1, "a"))).isEqualTo(RequestFailure.SESSION_EXPIRED);
        members.answer(propose(1, kept, 1, 1, "b"));
        assertThat(members.lines(1)).containsExactly("b");
    }

    @Test
    void beyond_the_limit_the_session_expires_that_was_unused_for_longest() {
        List<Long> sessions = new ArrayList<>(List.of(open(), open(), open(), open()));
        members.answer(propose(1, sessions.get(1), 1, 1, "a"));

        sessions.add(open());

        assertThat(sessions.stream()
                        .map(session -> members.answer(
                                propose(1, session, 2, 2, "b").handle((answer, failure) -> failure == null))))
                .containsExactly(false, true, false, true, true);
    }
}
