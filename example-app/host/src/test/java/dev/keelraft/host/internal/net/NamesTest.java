package dev.keelraft.host.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class NamesTest {
    private static final Address NAME = new Address("bank", 7000);

    private static InetAddress[] loopback(int... ends) throws UnknownHostException {
        InetAddress[] all = new InetAddress[ends.length];
        for (int i = 0; i < ends.length; i++) {
            all[i] = InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) ends[i]});
        }
        return all;
    }

    @Test
    void a_slow_lookup_runs_once_holds_up_no_caller_and_serves_later_ones() throws IOException {
        Queue<Runnable> lookups = new ArrayDeque<>();
        Names names = new Names(host -> loopback(1), lookups::add, () -> 0);
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> names.find(NAME, 1)).isInstanceOf(SocketTimeoutException.class);
        }
        assertThat(lookups).hasSize(1);

        lookups.remove().run();

        assertThat(names.find(NAME, 1)).containsExactly(new InetSocketAddress(loopback(1)[0], 7000));
        assertThat(lookups).as("the name may have changed").hasSize(1);
    }

    @Test
    void each_ip_address_gets_its_turn_until_one_is_confirmed() throws IOException {
        Names names = new Names(host -> loopback(1, 2, 3), Runnable::run, () -> 0);
        List<InetSocketAddress> tried = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            tried.add(names.find(NAME, 1).get(0));
            names.postpone(tried.get(i));
        }
        names.confirm(tried.get(4));
        tried.add(names.find(NAME, 1).get(0));

        assertThat(tried).map(InetSocketAddress::getAddress).containsExactly(loopback(1, 2, 3, 1, 2, 2));
    }

    @Test
    void a_name_keeps_its_addresses_for_the_first_hour_of_each_outage() throws IOException {
        AtomicBoolean isDown = new AtomicBoolean();
        AtomicLong nanos = new AtomicLong();
        Lookup lookup = host -> {
            if (isDown.get()) {
                throw new UnknownHostException(host);
            }
            return loopback(1);
        };
        Names names = new Names(lookup, Runnable::run, nanos::get);
        for (int outage = 0; outage < 2; outage++) {
            isDown.set(false);
            List<InetSocketAddress> before = names.find(NAME, 1);
            nanos.addAndGet(10 * Names.STALE_NANOS);
            isDown.set(true);
            assertThat(names.find(NAME, 1)).isEqualTo(before);
            nanos.addAndGet(Names.STALE_NANOS - 1);
            assertThat(names.find(NAME, 1)).isEqualTo(before);
        }

        nanos.incrementAndGet();
        assertThatThrownBy(() -> names.find(NAME, 1)).hasMessage("the host name is unknown");
    }
}
