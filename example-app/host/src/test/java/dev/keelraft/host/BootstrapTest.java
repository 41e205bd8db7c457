package dev.keelraft.host;

import static dev.keelraft.host.fixtures.TcpMembers.GROUP;
import static dev.keelraft.host.fixtures.TcpMembers.read;
import static dev.keelraft.host.fixtures.TcpMembers.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group is founded once. */
@LongRun
class BootstrapTest {
    @AutoClose
    private final TcpMembers members;

    BootstrapTest(@TempDir Path directory) {
        members = new TcpMembers(directory);
    }

    private static void assertHasNoLeader(RaftGroup<Scripted> group) {
        // The request fails after three election time-outs, and a founding would need two.
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(group.read(Scripted::count)::join).hasMessageContaining("no leader");
        }
        assertThat(group.status().term()).as("the founder has written nothing").isZero();
    }

    private void writeAndStopThree() throws IOException {
        List<RaftGroup<Scripted>> groups = members.startThree();
        groups.forEach(TcpMembers::write);
        read(groups.get(2));
        members.wipe(1);
        members.wipe(2);
        members.host(3).close();
    }

    @Test
    void wiped_founders_end_and_say_what_to_do_also_after_another_restart() throws IOException {
        writeAndStopThree();
        members.start(3, members.upTo(3));
        for (int start = 0; start < 2; start++) {
            List<RaftGroup<Scripted>> wiped = List.of(strict(1), strict(2));
            for (RaftGroup<Scripted> group : wiped) {
                assertThat(group.ended().join().orElseThrow())
                        .isInstanceOf(MemberDataLostException.class)
                        .hasMessageContaining("member 3 knows that it has taken part");
            }
            members.host(1).close();
            members.host(2).close();
        }
    }

    private RaftGroup<Scripted> strict(long member) throws IOException {
        return members.start(member, members.upTo(3));
    }

    private RaftGroup<Scripted> lenient(long member) throws IOException {
        return members.open(member, TcpMembers.options().requireAllFounders(false))
                .group(GROUP, new Scripted.Script()::machine, members.upTo(3));
    }

    @Test
    void on_request_a_majority_founds_the_group_and_a_late_founder_gets_the_data_and_votes() throws IOException {
        lenient(1);
        assertThat(write(lenient(2))).isEqualTo(1);
        members.host(1).close();

        assertThat(write(members.start(3, members.upTo(3)))).isEqualTo(2);
    }

    @Test
    void a_majority_waits_for_all_founders() throws IOException {
        RaftGroup<Scripted> first = strict(1);
        strict(2);
        assertHasNoLeader(first);

        strict(3);

        assertThat(write(first)).isEqualTo(1);
    }

    @Test
    void founders_with_different_lists_found_nothing_until_the_list_is_corrected() throws IOException {
        RaftGroup<Scripted> first = members.start(1, members.upTo(3));
        RaftGroup<Scripted> second = members.start(2, members.upTo(2));
        assertHasNoLeader(first);
        assertHasNoLeader(second);

        members.host(2).close();
        strict(2);
        strict(3);

        assertThat(write(first)).isEqualTo(1);
    }

    @Test
    void a_late_founder_with_a_wrong_list_gets_the_members_of_the_group() throws IOException {
        lenient(1);
        write(lenient(2));

        RaftGroup<Scripted> late = members.start(3, Map.of(2L, members.address(2), 3L, members.address(3)));

        assertThat(write(late)).isEqualTo(2);
        assertThat(late.status().members()).extracting(GroupMember::id).containsExactly(1L, 2L, 3L);
    }
}
