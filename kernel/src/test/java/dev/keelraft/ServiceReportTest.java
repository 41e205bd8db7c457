package dev.keelraft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Fault;
import dev.keelraft.testkit.Host;
import dev.keelraft.testkit.PipelinedHost;
import dev.keelraft.testkit.Registers;
import dev.keelraft.testkit.Report;
import dev.keelraft.testkit.Schedule;
import dev.keelraft.testkit.SerialHost;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Site;
import dev.keelraft.testkit.StateMachine;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A correct service passes whatever its formats are, and a wrong one gets a short report. */
class ServiceReportTest {
    private static final SimulationOptions SHORT = SimulationOptions.defaults().withMillis(8_000);

    /** One lock. Each grant has a new token, which is hard to guess. */
    private static class Locks implements StateMachine {
        long grants;
        long token;

        @Override
        public byte[] apply(long index, byte[] command) {
            String text = text(command);
            if (text.endsWith("unlock " + token) && token != 0) {
                return bytes(unlock());
            }
            if (!text.endsWith("lock") || token != 0) {
                return bytes("refused");
            }
            token = 7919 * ++grants;
            return bytes(token);
        }

        String unlock() {
            token = 0;
            return "unlocked";
        }

        @Override
        public byte[] query(byte[] question) {
            return bytes("{\n" + " ".repeat(100) + "token: " + token + "}");
        }

        @Override
        public byte[] snapshot() {
            return bytes(grants + " " + token);
        }

        @Override
        public void restore(byte[] snapshot) {
            String[] words = text(snapshot).split(" ", -1);
            grants = Long.parseLong(words[0]);
            token = Long.parseLong(words[1]);
        }
    }

    private static final class ForgetsGrants extends Locks {
        @Override
        public byte[] snapshot() {
            return bytes("0 " + token);
        }
    }

    private static SimulationOptions with(SimulationOptions options, Supplier<Locks> machines) {
        return options.withStatefulService(
                machines,
                (locks, random) -> bytes(random.nextBoolean() ? "lock" : "unlock " + locks.token),
                (locks, random) -> bytes("holder"),
                locks -> locks.token >= 0);
    }

    @Test
    void a_snapshot_may_differ_each_time() {
        AtomicLong date = new AtomicLong();
        passes(with(SHORT, () -> new Locks() {
            @Override
            public byte[] snapshot() {
                return bytes(grants + " " + token + " " + date.incrementAndGet());
            }
        }));
    }

    @Test
    void a_host_may_stamp_and_encode_commands() {
        Host.Factory encoding = site -> new Wrapper(site) {
            @Override
            public void submit(byte[] command, Reply reply) {
                super.submit(Base64.getEncoder().encode(bytes(ticks + " " + text(command))), reply);
            }
        };
        passes(with(SHORT.withHosts(encoding), () -> new Locks() {
            @Override
            public byte[] apply(long index, byte[] command) {
                return super.apply(index, Base64.getDecoder().decode(command));
            }
        }));
    }

    @Test
    void a_host_may_cast_its_registers_and_cache_their_results() {
        SimulationOptions options = SimulationOptions.defaults()
                .withKinds(Set.of(
                        Fault.Kind.CRASH,
                        Fault.Kind.DELAY,
                        Fault.Kind.SLOW_DISK,
                        Fault.Kind.STALLED_DISK,
                        Fault.Kind.TRANSFER,
                        Fault.Kind.COMPACTION));
        AtomicLong hits = new AtomicLong();
        passes(options.withHosts(site -> {
            Registers registers = (Registers) site.machine();
            Map<ByteBuffer, byte[]> results = new HashMap<>();
            StateMachine caching = replacing(StateMachine.class, registers, "apply", arguments -> {
                ByteBuffer command = ByteBuffer.wrap((byte[]) arguments[1]);
                // Only some members remember a result, as after a restart.
                hits.addAndGet(results.containsKey(command) ? 1 : 0);
                results.keySet().removeIf(known -> site.config().id() == 1);
                return results.computeIfAbsent(
                        command, same -> registers.apply((long) arguments[0], (byte[]) arguments[1]));
            });
            return new Wrapper(replacing(Site.class, site, "machine", arguments -> caching));
        }));
        assertThat(hits.get()).isPositive();
    }

    @Test
    void members_stay_fixed_if_no_fault_may_change_them() {
        Set<Fault.Kind> kinds = Set.of(Fault.Kind.CRASH, Fault.Kind.TRANSFER, Fault.Kind.AIMED);
        passes(SHORT.withMembers(3).withKinds(kinds).withHosts(site -> {
            assertThat(site.founders()).isNotEmpty();
            return new Wrapper(replacing(Site.class, site, "configured", arguments -> {
                assertThat((long) arguments[0]).isLessThanOrEqualTo(3);
                site.configured((long) arguments[0], (ConfState) arguments[1]);
                return true;
            }));
        }));
    }

    @Test
    void a_fault_behind_a_token_is_shown_with_its_two_commands() {
        assertThat(report(with(SHORT, () -> new Locks() {
                    @Override
                    String unlock() {
                        token = -1;
                        return "unlocked";
                    }
                })))
                .containsExactly(
                        "STATE_MACHINE_SAFETY: the invariant is broken after the last call",
                        "the state machine fails without a cluster:",
                        "  apply(\"lock\") -> \"7919\"",
                        "  apply(\"unlock 7919\") -> \"unlocked\"",
                        "to repeat the run: Simulation.check(options, 1L);");
    }

    @Test
    void a_restore_that_keeps_old_state_is_shown_at_the_first_difference() {
        List<String> report = report(with(SHORT, () -> new Locks() {
            @Override
            public void restore(byte[] snapshot) {
                long old = token;
                super.restore(snapshot);
                token = token == 0 ? old : token;
            }
        }));

        assertThat(report.get(0)).contains("token: 0}", "token: 7919}", "replace its whole state");
        assertThat(report)
                .hasSize(8)
                .containsSequence(
                        "  A, B: apply(\"lock\") -> \"7919\"",
                        "  B:    falls behind",
                        "  A:    apply(\"unlock 7919\") -> \"unlocked\"",
                        "  B:    restore(A.snapshot())");
    }

    @Test
    void a_query_that_changes_the_state_is_shown() {
        assertThat(report(with(SHORT, () -> new Locks() {
                    @Override
                    public byte[] query(byte[] question) {
                        grants++;
                        return question;
                    }
                })))
                .hasSize(5)
                .containsSequence("  B:    query(\"holder\")", "  A, B: apply(\"lock\")");
    }

    @Test
    void a_clock_that_rarely_moves_is_not_blamed_on_the_snapshot() {
        AtomicLong restores = new AtomicLong();
        List<String> report = report(with(SHORT, () -> new Locks() {
            private long time;

            @Override
            public byte[] query(byte[] question) {
                return bytes(time);
            }

            @Override
            public void restore(byte[] snapshot) {
                super.restore(snapshot);
                time = restores.incrementAndGet();
            }
        }));

        assertThat(report.get(0)).contains("another result later", "a clock").doesNotContain("whole state");
    }

    /** The clock moves only while a host handles a query, so no calls without a cluster fail. */
    @ParameterizedTest
    @ValueSource(longs = {1, Long.MAX_VALUE})
    void a_clock_that_moves_during_a_read_is_not_blamed_on_the_host(long lastTime) {
        AtomicLong clock = new AtomicLong();
        SimulationOptions options = SHORT.withHosts(site -> new Wrapper(site) {
            @Override
            public void query(byte[] question, boolean lease, Reply reply) {
                super.query(question, lease, new Reply() {
                    @Override
                    public void done(byte[] answer) {
                        clock.set(Math.min(clock.get() + 1, lastTime));
                        reply.done(bytes(clock));
                    }

                    @Override
                    public void refused(long leader) {
                        reply.refused(leader);
                    }
                });
            }
        });
        List<String> report = report(with(options, () -> new Locks() {
            @Override
            public byte[] query(byte[] question) {
                return bytes(clock);
            }
        }));

        assertThat(report.get(0))
                .contains("answers the query", "another result later", "a clock")
                .doesNotContain("readIndex");
    }

    @Test
    void the_first_example_of_the_page_passes_with_a_synchronous_host() throws IOException {
        assertThat(Files.readString(Path.of("docs/testkit.md")))
                .containsIgnoringWhitespaces("SimulationOptions.defaults().withHosts(MyHost::new)"
                        + ".withConfig(config -> config.asyncStorageWrites(false));");
        SimulationOptions options = SHORT.withHosts(SerialHost::new);

        passes(options.withConfig(config -> config.asyncStorageWrites(false)));
        assertThat(report(options).get(0)).contains("withConfig(config -> config.asyncStorageWrites(false))");
        assertThat(report(SHORT.withHosts(PipelinedHost::new)).get(0))
                .contains("withConfig(config -> config.asyncStorageWrites(true))");
    }

    @Test
    void shrinking_has_a_budget_of_events() {
        AtomicLong events = new AtomicLong();
        AtomicLong runs = new AtomicLong();
        SimulationOptions options = SHORT.withHostsOfRun(() -> {
            runs.incrementAndGet();
            return site -> new Wrapper(site) {
                {
                    // Only the first run fails, so each smaller one is tried in vain.
                    site.later(20_000, () -> assertThat(runs.get()).isNotEqualTo(1));
                    spin();
                }

                private void spin() {
                    events.incrementAndGet();
                    site.later(1, this::spin);
                }
            };
        });

        assertThat(report(options)).anyMatch(line -> line.contains("stopped at its budget"));
        assertThat(events.get()).isBetween(1_000_000L, 2_000_000L);
    }

    @Test
    void a_lost_packet_that_stays_in_the_queue_of_a_peer_is_named() {
        List<Message> sent = new ArrayList<>();
        SimulationOptions options =
                SHORT.withMembers(3).withKinds(Set.of(Fault.Kind.CUT_LINK)).withHosts(site -> packetHost(site, sent));
        Schedule cut = Schedule.parse("4000:ISOLATION:0:1:0:2000");

        assertThat(Simulation.run(options, 1, cut).toString())
                .contains("has put no HEARTBEAT", "also when the packet has not arrived")
                .doesNotContain("entriesFetched");
    }

    @Test
    void a_host_may_drop_the_packets_of_a_process_that_has_restarted_since() {
        List<Message> sent = new ArrayList<>();
        Map<Long, Integer> firstOfProcess = new HashMap<>();
        Host.Factory hosts = site -> {
            firstOfProcess.put(site.config().id(), sent.size());
            return choosyHost(site, sent, (from, number) -> number >= firstOfProcess.getOrDefault(from, 0));
        };

        assertThat(runOfPair(hosts, 37095, Fault.Kind.DELAY, Fault.Kind.CRASH, Fault.Kind.ONE_WAY)
                        .violation())
                .isEmpty();
    }

    @Test
    void a_host_may_drop_a_repeated_packet() {
        List<Message> sent = new ArrayList<>();
        Set<Integer> arrived = new HashSet<>();
        Host.Factory hosts = site -> choosyHost(site, sent, (from, number) -> arrived.add(number));

        assertThat(runOfPair(hosts, 4644, Fault.Kind.DUPLICATION, Fault.Kind.ONE_WAY)
                        .violation())
                .isEmpty();
    }

    @Test
    void a_host_may_drop_an_overtaken_packet() {
        List<Message> sent = new ArrayList<>();
        Map<Long, Integer> newest = new HashMap<>();
        Host.Factory hosts = site -> choosyHost(
                site,
                sent,
                (from, number) -> newest.merge(from, number, Math::max).equals(number));

        assertThat(runOfPair(hosts, 3, Fault.Kind.REPLAY, Fault.Kind.ONE_WAY).violation())
                .isEmpty();
    }

    @Test
    void a_host_may_repeat_a_message_in_a_later_packet() {
        List<Message> sent = new ArrayList<>();
        Host.Factory hosts = site -> {
            Site repeating = replacing(Site.class, site, "sendPacket", arguments -> {
                byte[] packet = (byte[]) arguments[1];
                Message message = sent.get(Integer.parseInt(text(packet)));
                Runnable send = () -> site.sendPacket(message.to(), packet, List.of(message), arrived -> {});
                send.run();
                site.later(2_000, send);
                return true;
            });
            return choosyHost(repeating, sent, (from, number) -> true);
        };

        assertThat(runOfPair(hosts, 1, Fault.Kind.JOINT_CHANGE, Fault.Kind.ONE_WAY)
                        .violation())
                .isEmpty();
    }

    private static Report runOfPair(Host.Factory hosts, long seed, Fault.Kind... kinds) {
        return Simulation.run(
                SimulationOptions.defaults()
                        .withMembers(2)
                        .withKinds(Set.of(kinds))
                        .withFaultsPerMinute(200)
                        .withHosts(hosts),
                seed);
    }

    /** Returns a host that numbers its packets, and drops those that it does not accept. */
    private static Host choosyHost(Site site, List<Message> sent, BiPredicate<Long, Integer> accepts) {
        return new Wrapper(replacing(Site.class, site, "send", arguments -> {
            Message message = (Message) arguments[0];
            sent.add(message);
            site.sendPacket(message.to(), bytes(sent.size() - 1), List.of(message), arrived -> {});
            return true;
        })) {
            @Override
            public void receivePacket(long from, byte[] packet) {
                int number = Integer.parseInt(text(packet));
                if (accepts.test(from, number)) {
                    step(sent.get(number));
                }
            }
        };
    }

    /** Returns a host that sends a peer no heartbeat while an earlier one is on its way, and forgets that a lost one is not. */
    private static Host packetHost(Site site, List<Message> sent) {
        Set<Long> waiting = new HashSet<>();
        return new Wrapper(replacing(Site.class, site, "send", arguments -> {
            Message message = (Message) arguments[0];
            boolean isHeartbeat = message.type() == MessageType.HEARTBEAT;
            if (!isHeartbeat || waiting.add(message.to())) {
                sent.add(message);
                site.sendPacket(message.to(), bytes(sent.size() - 1), List.of(message), arrived -> {
                    if (isHeartbeat && arrived) {
                        waiting.remove(message.to());
                    }
                });
            }
            return true;
        })) {
            @Override
            public void receivePacket(long from, byte[] packet) {
                step(sent.get(Integer.parseInt(text(packet))));
            }
        };
    }

    @Example
    void an_arbitrary_repeats_from_the_seed_and_its_sample_is_named() {
        Arbitrary<String> commands = Arbitraries.of("lock", "unlock 7919", "unlock 15838");
        SimulationOptions seeded = SHORT.withService(
                ForgetsGrants::new,
                random -> bytes(commands.generator(1000)
                        .next(new Random(random.nextLong()))
                        .value()),
                random -> bytes("holder"));

        assertThat(report(seeded)).isEqualTo(report(seeded)).last().asString().startsWith("to repeat the run");
        assertThat(report(SHORT.withService(
                        ForgetsGrants::new, random -> bytes(commands.sample()), random -> bytes("holder"))))
                .last()
                .asString()
                .contains("the generator of commands ignores the seed");
    }

    @Test
    void a_fault_of_the_host_gets_a_run_with_fewer_commands_that_its_call_repeats() {
        SimulationOptions options = with(SHORT.withThinkMillis(20), Locks::new).withHosts(site -> new Wrapper(site) {
            @Override
            public void query(byte[] question, boolean lease, Reply reply) {
                if (ticks > 50) {
                    reply.done(bytes("stale"));
                } else {
                    super.query(question, lease, reply);
                }
            }
        });
        Report original = Simulation.run(options, 1);
        List<String> report = report(options);
        Matcher call = Pattern.compile(
                        "withClients\\((\\d+)\\).withThinkMillis\\((\\d+)\\).withMillis\\((\\d+)\\), 1L, Schedule.parse\\(\"(.*)\"")
                .matcher(String.join("\n", report));
        assertThat(call.find()).as("%s", report).isTrue();

        Report shrunk = Simulation.run(
                options.withClients(Integer.parseInt(call.group(1)))
                        .withThinkMillis(Integer.parseInt(call.group(2)))
                        .withMillis(Long.parseLong(call.group(3))),
                1,
                Schedule.parse(call.group(4)));

        assertThat(shrunk.violation().orElseThrow()).hasMessage(report.get(0));
        assertThat(shrunk.millis()).isLessThanOrEqualTo(original.millis());
        assertThat(shrunk.commits()).isLessThan(original.commits());
        assertThat(report).hasSizeLessThan(15).last().asString().endsWith(".html");
    }

    @Test
    void the_page_shows_these_generators() throws IOException {
        String source = Files.readString(Path.of("src/test/java/dev/keelraft/ServiceReportTest.java"));

        assertThat(Files.readAllLines(Path.of("docs/testkit.md")))
                .filteredOn(line -> line.contains("-> bytes("))
                .hasSize(2)
                .allSatisfy(line -> assertThat(source).containsIgnoringWhitespaces(line));
    }

    private static void passes(SimulationOptions options) {
        for (long seed = 1; seed <= 12; seed++) {
            Simulation.run(options, seed).check();
        }
    }

    /** Returns the lines of the error, without the indexes of the commands. */
    private static List<String> report(SimulationOptions options) {
        Throwable error =
                catchThrowable(() -> LongStream.rangeClosed(1, 20).forEach(seed -> Simulation.check(options, seed)));
        assertThat(error).isInstanceOf(AssertionError.class);
        return String.valueOf(error.getMessage())
                .replaceAll("apply\\(\\d+, ", "apply(")
                .lines()
                .toList();
    }

    private static <T> T replacing(Class<T> type, T target, String name, Function<Object[], Object> replacement) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.getName().equals(name)
                        ? replacement.apply(arguments)
                        : method.invoke(target, arguments)));
    }

    private static byte[] bytes(Object value) {
        return value.toString().getBytes(UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, UTF_8);
    }

    /** The testkit's host, as a user's. */
    private static class Wrapper extends DelegatingHost {
        long ticks;

        Wrapper(Site site) {
            super(site.config().asyncStorageWrites() ? new PipelinedHost(site) : new SerialHost(site));
        }

        @Override
        public void tick() {
            ticks++;
            host.tick();
        }
    }
}
