package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testkit.Fault;
import dev.keelraft.testkit.SerialHost;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Site;
import dev.keelraft.testkit.Violation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What the simulator tells a user whose host confirms reads with questions in its own packets. */
class SimulatedQuestionsTest {
    enum Mistake {
        NONE,
        LATER_READS,
        EARLIER_ANSWER,
        NO_REPORT
    }

    private int confirmedReads;

    @Test
    void a_correct_host_passes() {
        assertThat(firstViolation(Mistake.NONE)).isEmpty();
        assertThat(confirmedReads).isPositive();
    }

    @ParameterizedTest
    @EnumSource(names = {"LATER_READS", "EARLIER_ANSWER"})
    void an_answer_that_confirms_a_later_read_is_reported_with_the_duty(Mistake mistake) {
        assertThat(firstViolation(mistake).orElseThrow())
                .hasMessageContainingAll(
                        "LINEARIZABILITY", "only for the reads that arrived before", "only for its own question");
    }

    @Test
    void a_host_that_does_not_report_its_answers_is_told_so() {
        assertThat(firstViolation(Mistake.NO_REPORT).orElseThrow()).hasMessageContaining("Site.confirmsTerm");
    }

    private Optional<Violation> firstViolation(Mistake mistake) {
        SimulationOptions options = SimulationOptions.defaults()
                .withMembers(3)
                .withClients(4)
                .withThinkMillis(20)
                .withMillis(5_000)
                .withKinds(EnumSet.of(Fault.Kind.DELAY, Fault.Kind.DUPLICATION, Fault.Kind.ISOLATION))
                .withConfig(config -> config.asyncStorageWrites(false))
                .withHosts(site -> new AskingHost(site, mistake));
        return LongStream.rangeClosed(1, 3)
                .mapToObj(seed -> Simulation.run(options, seed))
                .flatMap(report -> report.violation().stream())
                .findFirst();
    }

    /** At each read, asks again for all waiting reads, and reports the outcome. The wrapped host answers the clients. */
    private final class AskingHost extends DelegatingHost {
        private static final long ANSWER = -1;

        private final Site site;
        private final Mistake mistake;
        private final List<Long> reads = new ArrayList<>();

        /** Counts down, because the wrapped host numbers its reads upwards. */
        private long lastRead;

        private long question;
        private long index;

        AskingHost(Site site, Mistake mistake) {
            super(new SerialHost(site));
            this.site = site;
            this.mistake = mistake;
        }

        @Override
        public void query(byte[] query, boolean lease, Reply reply) {
            host.query(query, lease, reply);
            host.tell(node -> {
                if (node.confirmableIndex() > 0) {
                    ask(node);
                }
            });
        }

        private void ask(RawNode node) {
            reads.add(--lastRead);
            site.asks(lastRead, ReadPolicy.LINEARIZABLE, node.term());
            if (mistake == Mistake.LATER_READS && reads.size() > 1) {
                return;
            }
            question++;
            index = node.confirmableIndex();
            reads.forEach(read -> site.asks(read, ReadPolicy.LINEARIZABLE, node.term()));
            for (Status.Peer peer : node.status().peers()) {
                if (peer.id() != site.config().id()) {
                    send(peer.id(), question, node.term());
                }
            }
        }

        private void send(long to, long number, long term) {
            ByteBuffer packet = ByteBuffer.allocate(3 * Long.BYTES);
            packet.putLong(number).putLong(term).putLong(site.config().incarnation());
            site.sendPacket(to, packet.array(), List.of(), arrived -> {});
        }

        @Override
        public void receivePacket(long from, byte[] packet) {
            ByteBuffer bytes = ByteBuffer.wrap(packet);
            long number = bytes.getLong();
            long term = bytes.getLong();
            long incarnation = bytes.getLong();
            host.tell(node -> {
                if (term != ANSWER) {
                    answer(node, from, number, term);
                } else if ((number == question || mistake == Mistake.EARLIER_ANSWER)
                        && node.isConfirmed(index, new long[] {from}, new long[] {incarnation}, 1)) {
                    reads.forEach(read -> site.confirms(read, index));
                    confirmedReads += reads.size();
                    reads.clear();
                }
            });
        }

        private void answer(RawNode node, long leader, long number, long term) {
            if (node.confirmsTerm(term)) {
                if (mistake != Mistake.NO_REPORT) {
                    site.confirmsTerm(term);
                }
                send(leader, number, ANSWER);
            }
        }
    }
}
