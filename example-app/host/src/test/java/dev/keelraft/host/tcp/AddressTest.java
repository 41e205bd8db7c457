package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.node.InitialMembers;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AddressTest {
    @Test
    void names_ipv4_and_ipv6_addresses_are_read() {
        assertThat(Address.ofMember("node-1.example.org:7000, 10.0.0.4:1,[fe80::1%eth0]:65535"))
                .containsExactly(
                        new Address("node-1.example.org", 7000),
                        new Address("10.0.0.4", 1),
                        new Address("fe80::1%eth0", 65535))
                .extracting(Address::hasName)
                .containsExactly(true, false, false);
        assertThat(Address.toListenAt("[::]:0")).hasToString("[::]:0");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ' ',
            value = {
                "localhost expected_host:port",
                ":7000 expected_host:port",
                "'' expected_host:port",
                "a:1;b:2 expected_host:port",
                ", expected_host:port",
                "http://a:1 expected_host:port",
                "a:0 a_number_from_1_to_65535",
                "a:65536 a_number_from_1_to_65535",
                "a:-1 a_number_from_1_to_65535",
                "a:x a_number_from_1_to_65535",
                "a: a_number_from_1_to_65535",
                "::1:7000 needs_brackets:_[::1]:7000",
                "[a]:7000 must_contain_an_IPv6_address"
            })
    void a_mistake_is_refused_with_the_value_and_what_is_expected(String text, String expected) {
        assertThatThrownBy(() -> Address.ofMember(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("\"" + text + "\"", expected.replace('_', ' '));
    }

    @Test
    void a_wrong_address_leaves_the_members_as_they_were() {
        try (TcpTransport transport = new TcpTransport(1, 1, "127.0.0.1:0", TcpOptions.defaults())) {
            assertThatThrownBy(() -> transport.members(Map.of(2L, "a:1", 3L, "b")))
                    .isInstanceOf(IllegalArgumentException.class);
            transport.send(1, TestHost.heartbeat(1, 2, 1));
            assertThat(transport.counters().droppedUnreachable()).isEqualTo(1);
        }
    }

    @Test
    void nodes_and_clients_read_a_list_alike() {
        List<String> typed = List.of(" A:1,, b:2\n\tc:3,", "", "[::1]:4");

        assertThat(Address.ofList(typed))
                .map(Address::toString)
                .containsExactly("a:1", "b:2", "c:3", "[::1]:4")
                .containsExactlyInAnyOrderElementsOf(InitialMembers.of(typed).values());
        assertThat(Address.toListenAt(" a:0\n")).hasToString("a:0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"$(POD).db:1", "${HOST}:1", "<host>:1", ".db:1", "db..svc:1", "*:1", "[a:1", "\ufeffa:1"})
    void a_name_that_cannot_exist_is_refused_for_listening_but_stays_readable(String text) {
        assertThatThrownBy(() -> Address.toListenAt(text)).hasMessageContainingAll(text, "no host has such a name");
        assertThat(Address.ofMember(text)).hasSize(1);
    }
}
