package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class WarningsTest {
    @AutoClose
    private final LogLines warnings = new LogLines(TcpTransport.class, Level.WARNING);

    private long nanos;

    @Test
    void an_outage_is_a_warning_once_it_lasts_or_if_an_operator_must_act() {
        Outage outage = new Outage(() -> nanos);
        outage.report("cause: away", false).run();
        outage.report("cause: certificate", true).run();
        nanos += Outage.QUIET_NANOS;
        outage.report("cause: away", false).run();
        outage.report("cause: away", false).run();
        outage.begin();
        outage.report("cause: restart", false).run();

        assertThat(warnings.messages)
                .filteredOn(line -> line.startsWith("cause"))
                .containsExactly("cause: certificate", "cause: away");
    }

    @Test
    void a_flood_of_texts_silences_the_log_for_one_minute_only() {
        LogOnce log = new LogOnce(() -> nanos);
        IntStream.range(0, 300).forEach(number -> log.warn("flood " + number));
        nanos += TimeUnit.MINUTES.toNanos(1);
        IntStream.range(0, 300).forEach(number -> log.warn("flood " + number));

        assertThat(warnings.count("flood")).isEqualTo(LogOnce.MAX_TEXTS + 1);
    }

    @Test
    void the_address_of_a_replaced_member_is_no_warning_on_either_side() throws IOException {
        TcpOptions options = TcpTransportTest.options().build();
        try (TcpTransport caller = new TcpTransport(1, 1, "127.0.0.1:0", options);
                TcpTransport replacement = new TcpTransport(1, 3, "127.0.0.1:0", options)) {
            replacement.start(new TestHost());
            caller.members(Map.of(4711L, "127.0.0.1:" + replacement.port()));
            caller.start(new TestHost());
            Await.that("two attempts", () -> replacement.counters().refused() >= 2);
        }

        assertThat(warnings.count("member 4711")).isZero();
    }

    @Test
    void only_the_loss_of_a_good_connection_is_logged_at_once() {
        try (LogLines lines = new LogLines(TcpTransport.class, Level.INFO)) {
            Outage outage = new Outage(() -> nanos);
            outage.report("cause: starting", false).run();
            assertThat(List.of(outage.end(), outage.end())).containsExactly(true, false);
            outage.beginWithLoss();
            outage.report("cause: closed", false).run();
            outage.report("cause: restarting", false).run();
            nanos += Outage.SILENT_NANOS;
            outage.report("cause: away", false).run();
            assertThat(outage.end()).isTrue();
            assertThat(lines.messages)
                    .filteredOn(line -> line.startsWith("cause"))
                    .containsExactly("cause: closed", "cause: away");
        }
    }

    @Test
    void a_missing_route_or_name_does_not_show_that_a_process_has_ended() {
        assertThat(Link.isClosedByOther(new ConnectException())).isTrue();
        assertThat(List.of(new NoRouteToHostException(), new UnknownHostException()))
                .noneMatch(Link::isClosedByOther);
    }
}
