package dev.keelraft.multiraft.internal.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertificateHostsTest {
    @ParameterizedTest
    @CsvSource({
        "a.keel.example, A.Keel.Example, true",
        "a.keel.example, a.keel.example., true",
        "a.keel.example, axkeel.example, false",
        "a.keel.example, a.keel.example.org, false",
        "*.keel.example, a-0.keel.example, true",
        "node*.keel.example, node12.keel.example, true",
        "*.keel.example, keel.example, false",
        "*.keel.example, a.b.keel.example, false",
        "*, node, false",
        "keel.*, keel.example, false",
        "192.0.2.1, 192.0.2.1, false",
        "*.0.2.1, 192.0.2.1, false"
    })
    void a_name_is_valid_for_its_host_or_for_one_label(String name, String host, boolean isValid) {
        assertThat(new CertificateHosts(List.of(name), List.of()).contains(host))
                .isEqualTo(isValid);
    }

    @ParameterizedTest
    @CsvSource({
        "192.0.2.1, 192.0.2.1, true",
        "192.0.2.1, 192.0.2.11, false",
        "2001:db8:0:0:0:0:0:1, [2001:DB8::1], true",
        "127.0.0.1, localhost, false"
    })
    void an_address_is_valid_in_each_spelling_and_for_no_name(String ip, String host, boolean isValid) {
        assertThat(new CertificateHosts(List.of(), List.of(ip)).contains(host)).isEqualTo(isValid);
    }
}
