package dev.keelraft.groups.host;

import dev.keelraft.testsupport.Sampled;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Operators move, lose and replace members at random, under load and with faults. */
@Sampled
class PlacementPropertyTest {
    @Property(tries = 100)
    void no_write_is_lost_no_read_is_stale_and_each_answer_is_true(@ForAll Random random) {
        long seed = random.nextLong();
        try {
            new RandomMoves(seed).run();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("new RandomMoves(" + seed + "L).run() fails", e);
        }
    }

    @Example
    void the_report_of_a_stop_counts_although_a_packet_has_overtaken_it() {
        new RandomMoves(1411).run();
    }

    @Example
    void a_learner_starts_although_its_disk_was_full_when_the_leader_changed() {
        new RandomMoves(358).run();
    }

    @Example
    void a_removed_member_that_has_asked_a_former_leader_asks_again() {
        new RandomMoves(485).run();
    }

    @Example
    void a_process_that_follows_only_a_removed_member_has_a_problem() {
        new RandomMoves(25920).run();
    }

    @Example
    void so_has_one_whose_only_leader_cannot_apply_its_own_removal() {
        new RandomMoves(29283).run();
    }
}
