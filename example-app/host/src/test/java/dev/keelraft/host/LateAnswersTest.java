package dev.keelraft.host;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The network delays the answer of a leader for so long that the answer is no longer true. */
@ExtendWith(QuietHosts.class)
class LateAnswersTest {
    private final VirtualHosts hosts = new VirtualHosts();
    private final Map<Long, RaftGroup<Diary>> groups = new TreeMap<>();

    private RaftGroup<Diary> group(long member) {
        return requireNonNull(groups.get(member));
    }

    @Test
    void the_answer_to_a_read_before_a_restart_confirms_no_read_after_it() {
        LongStream.rangeClosed(1, 3).forEach(id -> groups.put(id, hosts.startDiary(id, 3)));
        long leader = hosts.leaderOf(groups);
        long follower = leader % 3 + 1;
        hosts.network.run(VirtualHosts.ELECTION_MILLIS);
        Predicate<Message> confirmsRead = message -> message.type() == MessageType.READ_INDEX_RESPONSE;
        List<Message> late = hosts.hold(confirmsRead);
        var _ = group(follower).read(Diary::lines);
        hosts.until(() -> !late.isEmpty());
        hosts.kill(follower);
        hosts.answer(group(leader).propose(Diary.bytes("new")));

        Predicate<Message> catchesUp = message -> message.to() == follower && message.type() == MessageType.APPEND;
        List<Message> held = hosts.hold(catchesUp.or(confirmsRead));
        CompletableFuture<List<String>> read = hosts.startDiary(follower, 3).read(Diary::lines);
        hosts.until(() -> held.stream().anyMatch(confirmsRead));
        hosts.network.drop(catchesUp);
        hosts.send(late.get(0));
        hosts.network.run(100);
        hosts.network.heal();

        assertThat(hosts.answer(read)).containsExactly("new");
    }
}
