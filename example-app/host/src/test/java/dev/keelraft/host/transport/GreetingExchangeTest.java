package dev.keelraft.host.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.TransportHandler;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GreetingExchangeTest {
    private final List<String> calls = new ArrayList<>();
    private final TransportHandler host = (TransportHandler) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {TransportHandler.class},
            (proxy, method, arguments) -> calls.add(method.getName()));
    private final GreetingExchange exchange =
            new GreetingExchange(host, 2, new byte[1], true, own -> calls.add("sent"));

    private List<String> review(int times, int ownBytes, boolean hasNewMembers) throws IOException {
        calls.clear();
        for (int i = 0; i < times; i++) {
            exchange.review(new byte[ownBytes], hasNewMembers);
        }
        return calls;
    }

    @Test
    void a_member_is_checked_after_each_change_and_otherwise_at_each_tenth_review() throws IOException {
        assertThat(review(1, 1, false)).containsExactly("checkGreeting", "sent");
        assertThat(review(10, 1, false)).containsExactly("checkGreeting");
        assertThat(review(1, 1, true)).containsExactly("checkGreeting");
        assertThat(review(1, 2, false)).containsExactly("checkGreeting", "sent");
    }
}
