package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.VirtualMembers;
import dev.keelraft.host.internal.loop.ScheduledGroup;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.file.Path;
import java.util.Map;
import java.util.logging.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Messages name the true cause, with its values. */
@ExtendWith(QuietHosts.class)
@LongRun
class MessagesTest {
    @Test
    void a_command_that_ends_a_group_is_named_by_its_index(@TempDir Path directory) throws IOException {
        Scripted.Script script = new Scripted.Script();
        try (LogLines errors = new LogLines(ScheduledGroup.class, Level.SEVERE);
                RaftHost host = RaftHost.open(directory, 5, 1, new NoTransport() {}, HostOptions.defaults())) {
            RaftGroup<Scripted> group = host.group(1, script::machine, Map.of(1L, "a"));
            group.propose(new byte[1]).join();
            Await.that(
                    "the group has stored its incarnation",
                    () -> group.kernelStatus().join().confState().incarnation(1) != 0);
            long index = group.kernelStatus().join().lastIndex() + 1;
            script.inApply = () -> {
                throw new BufferUnderflowException();
            };

            String named = "the command at index " + index + " has thrown java.nio.BufferUnderflowException";
            assertThatThrownBy(group.propose(new byte[0])::join).hasMessageContaining(named);
            assertThat(errors.messages).singleElement().asString().contains(named);
        }
    }

    @Test
    void a_member_is_named_as_the_operator_has_typed_it() {
        assertThat(new MemberRemovedException(16, 1)).hasMessageStartingWith("member 16 was removed");
        assertThat(new MemberRemovedException(0x8e9e05c52164694dL, 1))
                .hasMessageStartingWith("member 10276657743932975437 (8e9e05c52164694d) was removed");
    }

    @Test
    void a_member_that_is_behind_its_leader_does_not_say_that_there_is_none() {
        VirtualMembers members = new VirtualMembers();
        long follower = members.follower();
        members.close(follower);
        members.network.drop(message -> message.to() == follower && message.type() == MessageType.APPEND);
        members.startMember(follower);
        members.until(() -> members.group(follower).status().leader() != 0);

        assertThat(members.thrown(members.group(follower).propose(Diary.bytes("late"))))
                .hasMessageContaining("knows a leader, but has applied the log only up to index");
    }
}
