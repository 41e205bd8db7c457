package dev.keelraft.host.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class OwnAddressTest {
    private static final Address NAME = new Address("bank-0", 7000);

    private Duration now = Duration.ZERO;
    private final OwnAddress own =
            new OwnAddress(this::lookUp, () -> now.toNanos(), millis -> now = now.plusMillis(millis));

    private InetAddress[] lookUp(String host) throws UnknownHostException {
        if (now.toSeconds() < 5) {
            return new InetAddress[0];
        }
        if (now.toSeconds() < 20) {
            throw new UnknownHostException(host);
        }
        return new InetAddress[] {InetAddress.getLoopbackAddress()};
    }

    @Test
    void a_port_waits_until_its_name_leads_to_this_machine() throws IOException {
        assertThat(own.await(NAME, Duration.ofMinutes(1)))
                .isEqualTo(new InetSocketAddress(InetAddress.getLoopbackAddress(), 7000));
        assertThat(now).hasSeconds(20);
    }

    @Test
    void the_wait_ends_at_its_timeout() {
        assertThatThrownBy(() -> own.await(NAME, Duration.ofSeconds(10)))
                .hasMessageContainingAll("has not led to this machine for 10 s", "bank-0");
        assertThat(now).hasSeconds(10);
    }

    @Test
    void a_wrong_ip_address_fails_at_once() {
        assertThatThrownBy(() -> own.await(new Address("127.0.0.9", 7000), Duration.ofMinutes(1)))
                .isInstanceOf(BindException.class);
        assertThat(now).isZero();
    }

    @Test
    void the_placeholder_of_debian_is_the_last_choice() throws IOException {
        InetAddress[] both = {InetAddress.getByAddress(new byte[] {127, 0, 1, 1}), InetAddress.getLoopbackAddress()};
        assertThat(new OwnAddress(host -> both, () -> 0, millis -> {})
                        .await(NAME, Duration.ZERO)
                        .getAddress())
                .isEqualTo(both[1]);
    }
}
