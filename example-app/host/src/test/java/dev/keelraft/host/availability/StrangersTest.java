package dev.keelraft.host.availability;

import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.internal.quiescence.Quiescence;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The simulation of strangers: processes of another history, with the same cluster id, member ids and addresses. No
 * data crosses between clusters. No stranger stops a member, or makes it give up its data. A majority that has the data
 * serves while the stranger stays.
 *
 * <p>The stories avoid what no process can decide: an empty process whose own list leads to another cluster, and a
 * copy of all directories of a cluster.
 */
@Sampled
@ExtendWith(QuietHosts.class)
class StrangersTest {
    enum Story {
        PLACES_CHANGE_HANDS,
        BOOTSTRAP_WHILE_CALLED,
        SOLE_FOUNDER_WHILE_CALLED,
        JOIN_WHILE_CALLED,
        SECOND_BOOTSTRAP,
        RESTORE_BESIDE_ORIGINAL,
        RESCUED_COPY,
        COPIED_DIRECTORY,
        ONE_MOVES,
        ALL_MOVE,
        ADDRESSES_ROTATE,
        OTHER_SPELLING,
        ROLLING_UPGRADE,
        UPGRADE_WHILE_CALLED,
        UPGRADE_BESIDE_IDLE_TWIN
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"SOLE_FOUNDER_WHILE_CALLED", "UPGRADE_BESIDE_IDLE_TWIN"})
    void nodes_keep_their_data_and_serve(Story story) {
        simulate(story, false);
    }

    /* A plain host gets the addresses from its operator. */
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"ONE_MOVES", "ALL_MOVE", "ADDRESSES_ROTATE"})
    void plain_hosts_keep_their_data_and_serve(Story story) {
        simulate(story, true);
    }

    /* With the same random numbers, all stories would begin alike. */
    private static void simulate(Story story, boolean isPlain) {
        long salt = (long) (story.name() + isPlain).hashCode() << Integer.SIZE;
        Fleet.simulate(
                Seeds.of(1, 20),
                salt,
                (fleet, dice) ->
                        new Strangers(new StrangersRun(fleet, dice, isPlain ? groupsFor(story, dice) : 0)).play(story));
    }

    private static int groupsFor(Story story, Dice dice) {
        return story == Story.UPGRADE_BESIDE_IDLE_TWIN ? Quiescence.Limits.USUAL.fewest() : dice.between(1, 3);
    }
}
