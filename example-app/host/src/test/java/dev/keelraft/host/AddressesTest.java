package dev.keelraft.host;

import static dev.keelraft.host.fixtures.TcpMembers.GROUP;
import static dev.keelraft.host.fixtures.TcpMembers.done;
import static dev.keelraft.host.fixtures.TcpMembers.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Addresses that are wrong, old or new. */
@LongRun
class AddressesTest {
    @AutoClose
    private final TcpMembers members;

    AddressesTest(@TempDir Path directory) {
        members = new TcpMembers(directory);
    }

    private void awaitAddresses(List<RaftGroup<Scripted>> groups) {
        Await.that(
                "the present addresses on all members",
                () -> groups.stream()
                        .allMatch(group -> group.status().members().stream()
                                .collect(Collectors.toMap(GroupMember::id, GroupMember::address))
                                .equals(members.upTo(3))));
    }

    @Test
    void all_members_move_at_once_and_afterwards_the_old_list_does_no_harm() throws IOException {
        Map<Long, String> old = members.upTo(3);
        members.startThree().forEach(TcpMembers::write);
        old.keySet().forEach(members::move);

        List<RaftGroup<Scripted>> moved = members.startThree();
        assertThat(write(moved.get(0))).isEqualTo(4);
        awaitAddresses(moved);

        members.close();
        List<RaftGroup<Scripted>> again = List.of(members.start(1, old), members.start(2, old), members.start(3, old));
        assertThat(write(again.get(0))).isEqualTo(5);
        awaitAddresses(again);
    }

    /** A transport that checks nothing lets the address into the log. */
    private Transport unchecked(long member) {
        TcpTransport tcp = members.transport(member);
        return (Transport) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("checkAddress") ? null : method.invoke(tcp, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Test
    void an_unusable_address_in_the_log_ends_no_group_and_its_member_can_be_removed() throws IOException {
        RaftGroup<Scripted> group = members.open(1, unchecked(1), TcpMembers.options())
                .group(GROUP, new Scripted.Script()::machine, members.upTo(2));
        members.open(2, unchecked(2), TcpMembers.options())
                .group(GROUP, new Scripted.Script()::machine, members.upTo(2));
        write(group);
        var _ = group.add(3, "127.0.0.1");
        Await.that("the learner", () -> group.status().members().size() == 3);
        write(group);
        members.close();

        RaftGroup<Scripted> again = members.start(1, members.upTo(2));
        members.start(2, members.upTo(2));

        assertThat(write(again)).isEqualTo(3);
        assertThat(done(() -> again.remove(3))).hasSize(2);
    }

    @Test
    void a_leader_refuses_an_unusable_address_that_another_member_forwards() throws IOException {
        RaftGroup<Scripted> leader = members.start(1, members.upTo(1));
        RaftGroup<Scripted> other = members.open(2, unchecked(2), TcpMembers.options())
                .join(GROUP, new Scripted.Script()::machine, members.upTo(2));
        done(() -> leader.take(new Move(GROUP, Move.Kind.ADD_LEARNER, 2, List.of()), members.address(2))
                .thenApply(any -> true));
        write(other);

        assertThat(other.add(3, "127.0.0.1"))
                .failsWithin(Await.PATIENCE)
                .withThrowableThat()
                .withMessageContaining(RequestFailure.CHANGE_REFUSED.text());
    }
}
