package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.Transport;
import dev.keelraft.host.TransportContract;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class TcpTransportTest extends TransportContract {
    static TcpOptions.Builder options() {
        return TcpOptions.builder()
                .connectTimeout(Duration.ofSeconds(10)) // a loaded machine is slow
                .silenceTimeout(SILENCE)
                .snapshotTimeout(SNAPSHOT_SILENCE)
                .queueMessages(QUEUE_MESSAGES)
                .queueBytes(QUEUE_BYTES);
    }

    @Override
    protected Transport create(long cluster, long member, int port) {
        return new TcpTransport(cluster, member, "127.0.0.1:" + port, options().build());
    }

    @Test
    void all_threads_are_daemons_with_a_name_and_end_with_the_transport() throws IOException {
        List<Thread> threads = new CopyOnWriteArrayList<>();
        TcpOptions options = options()
                .threads(task -> {
                    Thread thread = new Thread(task);
                    threads.add(thread);
                    return thread;
                })
                .build();
        TestHost host = new TestHost();
        TcpTransport first = new TcpTransport(CLUSTER, 1, "127.0.0.1:0", options);
        TcpTransport second = new TcpTransport(CLUSTER, 2, "127.0.0.1:0", options);
        first.start(host);
        second.start(host);
        first.members(Map.of(2L, "127.0.0.1:" + second.port()));
        second.members(Map.of(1L, "127.0.0.1:" + first.port()));
        await("connected", () -> first.isReachable(2) && second.isReachable(1));
        first.sendSnapshot(1, snapshot(1, 2), file(content(1000)));
        await("a report", () -> !host.snapshots.isEmpty());
        assertThat(threads)
                .allMatch(Thread::isDaemon)
                .allMatch(thread -> thread.getName().startsWith("keel-tcp-"));
        first.close();
        second.close();
        await("no thread is left", () -> threads.stream().noneMatch(Thread::isAlive));
    }

    @Test
    @LongRun
    void a_heartbeat_overtakes_the_appends_of_other_groups() throws Exception {
        Member a = member(1);
        Member b = member(2);
        connect(a, b);
        proxies(a, b).forEach(proxy -> proxy.delay(Duration.ofMillis(5)));
        TcpCounters counters = ((TcpTransport) a.transport).counters();
        // Until the buffers of the sockets are full, and the queue too.
        for (int i = 1; counters.droppedFull() < 200; i++) {
            a.transport.send(1, append(1, 2, i, 256 << 10));
            LockSupport.parkNanos(1_000_000);
        }
        a.transport.send(2, heartbeat(1, 2, 1));
        await("the heartbeat", () -> b.received.stream().anyMatch(received -> received.group() == 2));
        int before = b.received.size();
        await("the appends that have waited longer", () -> b.received.size() >= before + 5);
    }

    /* A slow machine only makes the wait longer. */
    @Test
    void a_member_is_not_gone_while_a_new_connection_may_be_its_own() throws Exception {
        Member a = member(1);
        Member b = member(2);
        connect(a, b);
        long begin = System.nanoTime();
        try (Socket unfinished = new Socket(InetAddress.getLoopbackAddress(), a.port)) {
            await(
                    "a later connection is accepted",
                    () -> b.transport.probe(1, address(unfinished.getPort())).join());
            b.transport.close();
            await("the report", () -> !a.gone.isEmpty());
        }
        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofMillis(400));
    }
}
