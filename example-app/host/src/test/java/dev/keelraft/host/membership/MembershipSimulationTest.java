package dev.keelraft.host.membership;

import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes under stale names, moves, overlapping processes and interrupted joins. {@link Rules} says what must hold. */
@ExtendWith(QuietHosts.class)
class MembershipSimulationTest {
    @Test
    @Sampled
    void only_the_operator_and_a_lost_disk_change_the_members() {
        playThreeEvents(Seeds.of(2, 20));
    }

    @ParameterizedTest
    @ValueSource(longs = {4270, 5931})
    void no_member_gets_a_name_from_the_order_of_a_changed_list(long seed) {
        playThreeEvents(new Seeds(seed, 1));
    }

    private static void playThreeEvents(Seeds seeds) {
        Fleet.simulate(seeds, (fleet, dice) -> {
            Events events = new Events(fleet, dice);
            for (int step = 0; step < 3; step++) {
                events.play(events.any(List.of(Events.Kind.values())));
            }
        });
    }

    @ParameterizedTest
    @EnumSource
    @Sampled
    void each_event_alone(Events.Kind kind) {
        Fleet.simulate(Seeds.of(1, 4), (fleet, dice) -> new Events(fleet, dice).play(kind));
    }
}
