package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.testkit.Dice;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members with different founders are different groups, even if they have the same cluster id. */
class FoundersTest {
    private final Group group = new Group();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_member_with_other_founders_confirms_no_new_group(boolean isRestartedWithTheirs) {
        group.start(1L).write(2, 1);
        group.founders = List.of(1L, 2L, 3L);
        if (isRestartedWithTheirs) {
            group.member(1).disk.losePower(new Dice(1));
            group.start(1, group.member(1).disk, new Tally());
            assertThat(group.warnings).singleElement().asString().contains("ignores the founders [1, 2, 3]", "[1]");
        }
        group.add(2);
        group.add(3);

        group.tick(100);

        assertThat(group.propose(2, 1).join()).asString().contains("UNAVAILABLE", "waits for the founders [1]");
        assertThat(group.warnings)
                .anyMatch(line ->
                        line.matches("member 1 refuses.*2 has the founders .1, 2, 3., and this member has .1].*"))
                .anyMatch(line ->
                        line.matches("member 3 refuses.*1 has the founders .1., and this member has .1, 2, 3].*"));

        // The way out that the message names.
        group.founders = List.of(1L);
        group.restart(2);
        assertThat(group.change(1, ChangeType.ADD_LEARNER, 2).kind()).isEqualTo(Kind.OK);
        group.tick(5);
        assertThat(group.read(2)).isEqualTo("2");
    }

    @Test
    void a_list_can_be_corrected_until_the_member_begins() {
        group.founders = List.of(1L, 2L, 4L);
        group.add(1);
        group.add(2);
        group.founders = List.of(1L, 2L, 3L);
        group.add(3);
        group.tick(30);
        assertThat(group.call(3, RawNode::leader)).isZero();

        group.restart(1);
        group.restart(2);
        group.tick(50);

        assertThat(group.read(3)).isEqualTo("0");
    }

    /** The leader is a joiner that was given no list. */
    @Test
    void a_joiner_that_lists_itself_is_told_the_founders() {
        group.start(1L).write(1, 1);
        group.founders = List.of();
        group.add(2);
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.tick(2);
        group.change(1, ChangeType.ADD_VOTER, 2);
        group.change(1, ChangeType.REMOVE, 1);
        group.restart(2);
        group.tick(50);
        group.founders = List.of(1L, 2L, 3L);
        group.add(3);
        assertThat(group.change(2, ChangeType.ADD_LEARNER, 3).kind()).isEqualTo(Kind.OK);

        group.tick(5);

        assertThat(group.warnings)
                .anyMatch(line -> line.contains("2 has the founders [1], and this member has [1, 2, 3]"));
        group.founders = List.of(1L);
        group.restart(3);
        group.tick(5);
        assertThat(group.read(3)).isEqualTo("1");
    }

    @Test
    void a_log_without_a_stored_list_takes_the_list_of_each_start() throws IOException {
        group.start(1L, 2L).write(1, 1);
        for (long id : group.founders) {
            Files.delete(group.member(id).wal.snapshotDirectory().resolveSibling("DIRECTORIES"));
        }
        group.founders = List.of(2L);
        group.restart(1);
        group.restart(2);
        group.tick(50);
        assertThat(group.read(2)).isEqualTo("1");

        group.founders = List.of(1L, 2L);
        group.restart(1);
        group.restart(2);
        group.tick(50);

        assertThat(group.read(2)).isEqualTo("1");
        assertThat(group.warnings).isEmpty();
    }

    @Test
    void a_member_that_names_no_founders_confirms_none() throws IOException {
        group.start(1L).write(1, 1);
        Files.deleteIfExists(group.member(1).wal.snapshotDirectory().resolveSibling("DIRECTORIES"));
        group.founders = List.of();
        group.restart(1);
        group.founders = List.of(1L, 2L, 3L);
        group.add(2);
        group.add(3);

        group.tick(100);

        assertThat(group.propose(2, 1).join()).asString().contains("waits for the founders [1]", "same list");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ADD_LEARNER", "ADD_VOTER"})
    void a_removed_id_is_not_added_again(ChangeType type) {
        group.start(1L, 2L, 3L);
        group.change(1, ChangeType.REMOVE, 3);
        group.write(10, 1);
        group.restart(1);
        group.tick(50);
        long leader = group.call(1, RawNode::leader);

        Outcome<?> outcome = group.change(leader, type, 3);

        assertThat(outcome.kind()).isEqualTo(Kind.INVALID);
        assertThat(outcome).asString().contains("member 3 was removed", "new id");
        assertThat(group.change(leader, ChangeType.ADD_VOTER, 3 - leader).kind())
                .isEqualTo(Kind.OK);
    }
}
