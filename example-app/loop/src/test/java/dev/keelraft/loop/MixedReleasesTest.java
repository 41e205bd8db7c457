package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;
import dev.keelraft.testsupport.LastRelease;
import dev.keelraft.testsupport.LongRun;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the last release and this build in one group, in virtual time. No member may warn. */
@LongRun
class MixedReleasesTest {
    private static final ClassLoader THIS_BUILD = Guest.class.getClassLoader();

    private final Map<Long, BiFunction<String, byte[], CompletableFuture<?>>> running = new TreeMap<>();
    private final Map<Long, Integer> largestPacketBytes = new TreeMap<>();
    private final Queue<Runnable> jobs = new ArrayDeque<>();
    private final List<String> warnings = new ArrayList<>();
    private final URLClassLoader last;
    private final Path data;
    private int written;

    MixedReleasesTest(@TempDir Path data) throws Exception {
        this.data = data;
        List<URL> path = new ArrayList<>();
        for (String artifact : List.of("keel-kernel", "keel-wal", "keel-proto", "keel-loop")) {
            path.add(LastRelease.jar(artifact).toUri().toURL());
        }
        for (Class<?> type : List.of(CodedOutputStream.class, Guest.class)) {
            path.add(type.getProtectionDomain().getCodeSource().getLocation());
        }
        last = new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    @AfterEach
    void stop() throws Exception {
        List.copyOf(running.keySet()).forEach(this::stop);
        last.close();
        assertThat(warnings).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void each_release_sends_the_other_a_large_command_and_a_snapshot_and_promotes_it(boolean lastLeads)
            throws Exception {
        ClassLoader other = lastLeads ? THIS_BUILD : last;
        start(1, lastLeads ? last : THIS_BUILD);
        start(2, other);
        write(12, 10);
        insist("ADD_LEARNER", new byte[] {3});
        start(3, other);
        awaitWrites(3);

        write(1, 3 << 20);
        insist("ADD_VOTER", new byte[] {3});

        awaitWrites(2);
        awaitWrites(3);
        assertThat(largestPacketBytes.get(2L))
                .as("the first form has no pieces")
                .isGreaterThan(3 << 20);
    }

    /** A learner sends nothing by itself, so its leader must find out its release. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void a_member_is_upgraded_rolled_back_and_upgraded_again(long id) throws Exception {
        for (long each = 1; each <= 3; each++) {
            start(each, each == id ? last : THIS_BUILD);
        }
        insist("ADD_LEARNER", new byte[] {3});

        for (ClassLoader release : List.of(THIS_BUILD, last, THIS_BUILD)) {
            write(6, 10);
            stop(id);
            start(id, release);
            awaitWrites(id);
        }

        largestPacketBytes.clear();
        write(1, 2 << 20);
        awaitWrites(3);
        assertThat(largestPacketBytes.values()).allMatch(bytes -> bytes <= 1 << 20);
        assertThat(data.resolve(id + "/DIRECTORIES")).doesNotExist();
    }

    @SuppressWarnings("unchecked")
    private void start(long id, ClassLoader release) throws Exception {
        BiConsumer<Long, byte[]> network = (to, packet) -> jobs.add(() -> {
            largestPacketBytes.merge(to, packet.length, Math::max);
            if (running.containsKey(to)) {
                var _ = call(to, "receive", packet);
            }
        });
        Object guest = release.loadClass(Guest.class.getName())
                .getConstructors()[0]
                .newInstance(
                        id, data.resolve("" + id), (Executor) jobs::add, network, (Consumer<String>) warnings::add);
        running.put(id, (BiFunction<String, byte[], CompletableFuture<?>>) guest);
    }

    private CompletableFuture<?> call(long id, String call, byte[] bytes) {
        return running.getOrDefault(id, (_, _) -> new CompletableFuture<>()).apply(call, bytes);
    }

    private void stop(long id) {
        await(call(id, "stop", new byte[0]));
        running.remove(id);
    }

    private Object await(CompletableFuture<?> future) {
        for (int ticks = 0; ; ticks++) {
            while (!jobs.isEmpty()) {
                jobs.remove().run();
            }
            if (future.isDone()) {
                return future.join();
            }
            assertThat(ticks).isLessThan(100);
            tick();
        }
    }

    private void tick() {
        for (long id : running.keySet()) {
            var _ = call(id, "tick", new byte[0]);
        }
    }

    private void repeat(long id, String call, byte[] bytes, String wanted) {
        for (int ticks = 0; !await(call(id, call, bytes)).equals(wanted); ticks++) {
            assertThat(ticks).as("%s at member %d; %s", call, id, warnings).isLessThan(200);
            tick();
        }
    }

    /** Member 1 has the higher priority. */
    private void insist(String call, byte[] bytes) {
        repeat(1, call, bytes, "OK");
    }

    private void write(int count, int bytes) {
        for (int i = 0; i < count; i++, written++) {
            insist("write", new byte[bytes]);
        }
    }

    private void awaitWrites(long id) {
        repeat(id, "read", new byte[1], "" + written);
    }
}
