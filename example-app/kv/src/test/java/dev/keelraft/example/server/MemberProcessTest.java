package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainDatagramPacket;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what a service manager sees of a member: when the member is ready, and its exit code after a request to stop.
 */
@LongRun
class MemberProcessTest {
    private static final Duration POLL_PAUSE = Duration.ofMillis(100);

    @TempDir
    private Path directory = Path.of("");

    private ServerProcess start(Map<String, String> environment) throws Exception {
        List<URI> urls = TestCluster.freeUrls(2);
        return new ServerProcess(
                directory, 1, urls.subList(0, 1), urls.subList(1, 2), List.of(), List.of(), environment);
    }

    @Test
    void each_line_of_a_json_log_is_an_object() throws Exception {
        Needs.signals();
        List<URI> urls = TestCluster.freeUrls(2);
        ServerProcess member = new ServerProcess(
                directory,
                1,
                urls.subList(0, 1),
                urls.subList(1, 2),
                List.of(),
                List.of("--log-format=json"),
                Map.of());
        Await.that("the member leads", POLL_PAUSE, () -> member.log().contains("this member leads"));
        assertThat(member.stop()).isZero();
        // Newer JVMs print warnings of their own.
        List<String> lines = member.log()
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("WARNING"))
                .toList();
        assertThat(lines).isNotEmpty().allSatisfy(line -> {
            JsonObject event = JsonParser.parseString(line).getAsJsonObject();
            assertThat(event.keySet()).contains("timestamp", "level", "loggerName", "formattedMessage");
        });
    }

    @Test
    void systemd_is_told_when_there_is_a_leader_and_sigterm_is_no_failure() throws Exception {
        assumeTrue(Epoll.isAvailable(), "Netty has Unix datagram sockets on Linux alone");
        Path socket = directory.resolve("notify");
        CompletableFuture<String> notice = new CompletableFuture<>();
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try {
            var bound = new Bootstrap()
                    .group(group)
                    .channel(EpollDomainDatagramChannel.class)
                    .handler(new SimpleChannelInboundHandler<DomainDatagramPacket>() {
                        @Override
                        protected void channelRead0(ChannelHandlerContext context, DomainDatagramPacket packet) {
                            notice.complete(packet.content().toString(StandardCharsets.UTF_8));
                        }
                    })
                    .bind(new DomainSocketAddress(socket.toFile()));
            assertThat(bound.await(Await.SECONDS, TimeUnit.SECONDS)).isTrue();
            ServerProcess member = start(Map.of("NOTIFY_SOCKET", socket.toString()));
            try {
                assertThat(notice.get(Await.SECONDS, TimeUnit.SECONDS)).isEqualTo("READY=1");
                assertThat(member.log()).contains("this member leads");
                // Some programs send the signal to the process and to its group.
                member.terminate();
                assertThat(member.stop()).as(member::log).isZero();
                assertThat(member.log()).contains("SIGTERM: the member stops", "m1 has stopped");
            } finally {
                member.kill();
            }
        } finally {
            assertThat(group.shutdownGracefully(0, 1, TimeUnit.SECONDS).await(Await.SECONDS, TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    @Test
    void requests_go_before_the_optimizing_compiler_if_the_launcher_asks_for_it() throws Exception {
        assumeTrue(Files.isDirectory(Path.of("/proc/self/task")), "other systems have no priority for each thread");
        List<URI> urls = TestCluster.freeUrls(2);
        ServerProcess member = new ServerProcess(
                directory,
                1,
                urls.subList(0, 1),
                urls.subList(1, 2),
                List.of("-XX:TieredStopAtLevel=4", "-Dkeel.optimizer.nice=10"),
                List.of(),
                Map.of());
        try {
            Await.that(
                    "only C2 waits", POLL_PAUSE, () -> niceThreads(member.pid()).equals(Set.of("C2 CompilerThre")));
        } finally {
            member.kill();
        }
    }

    /** Returns the names of the threads that other threads go before. */
    private static Set<String> niceThreads(long process) {
        Set<String> names = new TreeSet<>();
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + process + "/task"))) {
            for (Path thread : threads) {
                // The fields after the name, which is in parentheses, begin with the third.
                String stat = Files.readString(thread.resolve("stat"));
                String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
                if (Integer.parseInt(fields[19 - 3]) > 0) {
                    names.add(Files.readString(thread.resolve("comm")).strip());
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            return Set.of("a thread has ended: " + e);
        }
        return Set.copyOf(names);
    }

    @Test
    void a_start_that_is_stopped_ends_at_once_and_is_no_failure() throws Exception {
        Needs.signals();
        Path file = Files.createDirectory(directory.resolve("m1")).resolve("CLUSTER");
        assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor())
                .isZero();
        ServerProcess member = start(Map.of());
        // The open returns when the member reads this file during its start, and the member then waits here.
        try (OutputStream writer = Files.newOutputStream(file)) {
            assertThat(member.stop()).as(member::log).isZero();
            assertThat(member.log()).contains("SIGTERM during the start");
            assertThat(writer).isNotNull();
        } finally {
            member.kill();
        }
    }
}
