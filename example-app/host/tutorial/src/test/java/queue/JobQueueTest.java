package queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.simulator.GroupSimulation;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class JobQueueTest {
    private static byte[] command(RandomGenerator random) {
        String verb = List.of("put", "take", "done").get(random.nextInt(3));
        return (verb + " name-" + random.nextInt(50)).getBytes(UTF_8);
    }

    @Test
    void the_members_agree_through_crashes_and_partitions() {
        GroupSimulation.of(JobQueue::new).commands(JobQueueTest::command).run(10);
    }
}
