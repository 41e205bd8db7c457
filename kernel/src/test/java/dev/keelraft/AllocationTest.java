package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import net.jqwik.api.Example;

/**
 * Bounds the garbage of a steady group, from the input of the leader until all nodes have applied it: entries, messages
 * and their bodies, a Ready for each turn of the loop, the lists in these objects, and the objects that a node compares
 * to see whether it has work. On this path the kernel boxes nothing, uses no streams, and formats no text.
 *
 * <p>The bounds are the exact bytes that JDK 25 allocates in an interpreter;
 * compiled code allocates less. The smallest object has 16 bytes, so one more object of any kind in
 * any step fails the test: a boxed index, a stream, a string, an iterator. If a change needs more memory for a good
 * reason, raise the bound and give the reason in the commit message; if a change needs less, lower the bound.
 */
@LongRun
class AllocationTest {
    @Example
    void one_entry_in_a_round_of_its_own() throws IOException, InterruptedException {
        assertWithin(AllocationCount.ofRound(3, "propose", 1), 600, 2 * 256);
    }

    @Example
    void one_entry_of_a_group_of_five() throws IOException, InterruptedException {
        assertWithin(AllocationCount.ofRound(5, "propose", 1), 952, 4 * 256);
    }

    @Example
    void one_entry_of_a_node_that_is_alone() throws IOException, InterruptedException {
        assertWithin(AllocationCount.ofRound(1, "propose", 1), 248, 0);
    }

    /** The leader allocates 113 bytes for an entry, and each follower 13: one append carries all entries. */
    @Example
    void sixty_four_entries_that_are_proposed_one_by_one() throws IOException, InterruptedException {
        assertWithin(AllocationCount.ofRound(3, "propose", 64), 7_232, 2 * 800);
    }

    /** The leader allocates 66 bytes for an entry, and each follower 13. */
    @Example
    void sixty_four_entries_that_are_proposed_at_once() throws IOException, InterruptedException {
        assertWithin(AllocationCount.ofRound(3, "batch", 1), 4_208, 2 * 800);
    }

    @Example
    void one_read() throws IOException, InterruptedException {
        assertWithin(AllocationCount.ofRound(3, "read", 1), 472, 2 * 144);
    }

    /** The leader allocates 71 bytes for a read, and each follower 3: one heartbeat serves all reads. */
    @Example
    void sixty_four_reads() throws IOException, InterruptedException {
        assertWithin(AllocationCount.ofRound(3, "read", 64), 4_520, 2 * 144);
    }

    @Example
    void a_tick_of_the_leader_with_its_heartbeats() throws IOException, InterruptedException {
        assertWithin(AllocationCount.ofRound(3, "tick", 1), 248, 2 * 144);
    }

    private static void assertWithin(AllocationCount.Bytes bytes, long leader, long followers) {
        // A count of 0 would mean that the measurement does not work.
        assertThat(bytes.leader()).as("bytes of the leader").isPositive().isLessThanOrEqualTo(leader);
        assertThat(bytes.followers()).as("bytes of all followers").isLessThanOrEqualTo(followers);
    }
}
