package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ConfChange.ChangeType;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A member learns of a removal that it has missed, and no other member takes itself for removed. */
class RemovalsTest {
    private final Group group = new Group();

    @Test
    void a_member_that_was_down_at_its_removal_stops() {
        group.start(1L, 2L, 3L).stop(3);
        group.change(1, ChangeType.REMOVE, 3);
        group.write(2, 1);
        group.restart(3);
        group.tick(15);
        assertThat(group.member(3).loop.stopped()).isCompletedWithValue(true);
    }

    @Test
    void a_notice_of_a_state_from_before_the_addition_stops_nobody() {
        group.start(1L, 2L, 3L).add(4);
        long before = group.member(1).loop.health().appliedIndex();
        group.change(1, ChangeType.ADD_LEARNER, 4);
        group.isLost = (to, packet) -> {
            if (to == 4) {
                List<Packet.Item> items = List.of(new Packet.Removal());
                Packet notice = new Packet(
                        packet.form(), packet.from(), true, packet.directories(), before, packet.marks(), items);
                group.member(4).loop.receive(Group.encode(notice, 1, 4));
            }
            return false;
        };
        group.tick(30);
        assertThat(group.read(4)).isEqualTo("0");
    }
}
