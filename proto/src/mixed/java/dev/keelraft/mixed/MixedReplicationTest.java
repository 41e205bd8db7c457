package dev.keelraft.mixed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.mixed.Member.Library;
import dev.keelraft.model.ConfChange.ChangeType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Elections, writes, reads and snapshots between members with etcd's library and members with Keel. */
class MixedReplicationTest extends MixedGroups {
    private static final int MIB = 1 << 20;

    MixedReplicationTest(Setup setup) {
        super(setup);
    }

    @Test
    void every_member_leads_in_turn_and_takes_writes() {
        Group group = group();
        for (Member leader : group.members()) {
            group.lead(leader);
            for (Member through : group.members()) {
                group.write(through, 20);
            }
        }
    }

    @Test
    void members_of_both_libraries_win_elections_when_leaders_crash() {
        Group group = group();
        Set<Library> winners = EnumSet.noneOf(Library.class);
        // A member with Keel may have a priority, and then refuses candidates without one: etcd's library wins less
        // often.
        for (int i = 0; i < 8 || (winners.size() < 2 && i < 100); i++) {
            Member old = group.one(BOTH.get(i % 2));
            group.lead(old);
            group.crash(old);
            group.until("another member leads", () -> group.leader().isPresent());
            winners.add(group.leader().orElseThrow().library());
            group.write(group.any(), 5);
            group.restart(old);
            group.compare();
        }
        assertThat(winners).containsExactlyInAnyOrder(Library.values());
    }

    @Test
    void a_member_that_lacks_committed_entries_is_not_elected() {
        Group group = group();
        for (int i = 0; i < 12; i++) {
            Member behind = group.one(BOTH.get(i % 2));
            Member complete = group.one(behind.library().other());
            Member old = group.other(behind, complete);
            group.lead(old);
            group.crash(behind);
            group.write(complete, 5);
            group.crash(old);
            group.restart(behind);
            group.until("one of two members leads", () -> group.leader().isPresent());
            assertThat(group.leader()).contains(complete);
            group.restart(old);
            group.compare();
        }
    }

    @Test
    void leadership_is_handed_over_in_one_term_whichever_member_is_asked() {
        Group group = group();
        for (Library library : BOTH) {
            for (int asked = 0; asked < 3; asked++) {
                Member old = group.one(library);
                Member next = group.one(library.other());
                group.lead(old);
                group.write(old, 3);
                long term = old.status().term();
                Member third = group.other(old, next);
                List.of(old, next, third).get(asked).handOverTo(next);
                group.until(next + " leads", next::leads);
                assertThat(next.status().term()).isEqualTo(term + 1);
            }
        }
    }

    @Test
    void every_member_answers_reads_that_see_all_acknowledged_writes() {
        Group group = group();
        for (Library library : BOTH) {
            Member leader = group.one(library);
            group.lead(leader);
            for (Member member : group.members()) {
                for (int i = 0; i < 10; i++) {
                    group.write(leader, 1);
                    group.read(member);
                }
            }
        }
    }

    @Test
    void hundreds_of_reads_at_once_are_answered() {
        Group group = group();
        for (Library library : BOTH) {
            group.lead(group.one(library));
            group.write(group.any(), 1);
            for (Member member : group.members()) {
                List<String> reads = new ArrayList<>();
                for (int i = 0; i < 500; i++) {
                    reads.add(group.newName());
                    member.read(reads.get(i));
                }
                group.until("500 reads are answered", () -> reads.stream().allMatch(read -> member.servedAt(read) > 0));
            }
        }
    }

    @Test
    void the_next_leader_overwrites_what_a_cut_off_leader_has_appended() {
        Group group = group();
        for (Library library : BOTH) {
            for (int count : new int[] {1, 300}) {
                Member old = group.one(library);
                Member next = group.one(library.other());
                group.lead(old);
                group.write(old, 3);
                group.compare();
                long before = old.status().lastIndex();
                group.network().cutOff(old);
                List<String> lost = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    lost.add(group.newName());
                    old.propose(lost.get(i).getBytes(UTF_8));
                }
                group.until("the old leader appends", () -> old.status().lastIndex() == before + count);
                group.until("another member leads", () -> group.leader().isPresent());
                group.lead(next);
                group.write(next, 7);
                group.network().cutOff();
                group.compare();
                assertThat(lost).allMatch(command -> old.machine().indexOf(command) == 0);
            }
        }
    }

    @Test
    void a_member_that_was_away_gets_a_snapshot_and_restarts_from_it() {
        Group group = group();
        for (int i = 0; i < 4; i++) {
            Member sender = group.one(BOTH.get(i % 2));
            Member receiver = group.one(sender.library().other());
            group.lead(sender);
            group.crash(receiver);
            group.write(sender, 50);
            group.reachable().forEach(Member::compact);
            group.write(sender, 3);
            long sent = group.network().snapshots();
            group.restart(receiver);
            group.compare();
            assertThat(group.network().snapshots()).isGreaterThan(sent);
            group.write(receiver, 3);
            group.crash(receiver);
            group.restart(receiver);
            group.compare();
        }
    }

    @Test
    void a_new_leader_finds_the_end_of_a_shorter_log_without_a_snapshot() {
        Group group = group();
        for (int i = 0; i < 4; i++) {
            Member leader = group.one(BOTH.get(i % 2));
            Member away = group.one(leader.library().other());
            group.write(leader, 20);
            group.compare();
            group.members().forEach(Member::compact);
            group.write(leader, 5);
            group.compare();
            group.crash(away);
            group.write(leader, 5);
            group.lead(group.other(leader, away));
            group.lead(leader);
            long sent = group.network().snapshots();
            group.restart(away);
            group.compare();
            assertThat(group.network().snapshots()).isEqualTo(sent);
        }
    }

    @Test
    void entries_larger_than_a_message_arrive_also_late() {
        Group group = group();
        for (Library library : BOTH) {
            Member leader = group.one(library);
            group.lead(leader);
            group.write(group.one(library.other()), big(group, 2 * MIB));
            Member away = group.one(library.other());
            group.crash(away);
            group.write(leader, big(group, 2 * MIB));
            for (int i = 0; i < 20; i++) {
                group.write(leader, big(group, 400_000));
            }
            group.restart(away);
            group.compare();
        }
    }

    private static byte[] big(Group group, int length) {
        byte[] command = new byte[length];
        group.random().nextBytes(command);
        return command;
    }

    @Test
    void nothing_is_lost_when_messages_are_lost_doubled_and_reordered() {
        Group group = group();
        group.network().lose(10);
        for (int i = 0; i < 4; i++) {
            group.lead(group.one(BOTH.get(i % 2)));
            for (Member member : group.members()) {
                group.write(member, 20);
            }
        }
        group.network().lose(0);
    }

    @Test
    void nothing_is_lost_when_leaders_crash_under_writes() {
        Group group = group();
        List<Client> clients = group.clients(16, 1_000);
        for (int i = 0; !clients.stream().allMatch(Client::isDone); i++) {
            Member victim = group.one(BOTH.get(i % 2));
            group.lead(victim);
            group.pass(5);
            group.crash(victim);
            group.pass(15);
            group.restart(victim);
        }
        assertThat(group.figures().crashes()).isGreaterThan(3);
    }

    @Test
    void a_leader_with_keel_refuses_what_one_with_etcds_library_takes_without_effect() {
        Group group = group();
        for (Library library : BOTH) {
            Member leader = group.one(library);
            group.lead(leader);
            group.compare();
            long before = leader.status().lastIndex();
            int refused = leader.refusals().size();
            leader.propose(new byte[0]);
            Member first = group.join(library);
            Member second = group.join(library);
            leader.propose(Group.v1(ChangeType.ADD_LEARNER, first));
            leader.propose(Group.v1(ChangeType.ADD_LEARNER, second));
            group.pass(3);
            assertThat(Group.isIn(leader.members(), first)).isTrue();
            assertThat(Group.isIn(leader.members(), second)).isFalse();
            // An entry without effect takes the place of the second change.
            assertThat(leader.status().lastIndex()).isEqualTo(before + (library == Library.ETCD ? 3 : 1));
            assertThat(leader.refusals().subList(refused, leader.refusals().size()))
                    .containsExactlyElementsOf(
                            library == Library.ETCD
                                    ? List.of()
                                    : List.of("PROPOSE: EMPTY", "CHANGE: CONF_CHANGE_PENDING"));
            group.remove(first);
            group.leave(second);
        }
    }

    @Test
    void nothing_is_lost_whatever_happens() {
        runRandomFaults();
    }

    private void runRandomFaults() {
        Group group = group();
        List<Client> clients = group.clients(8, 1_000_000);
        for (int i = 0; i < 60; i++) {
            switch (group.random().nextInt(8)) {
                case 0, 1 -> {
                    if (group.reachable().size() > 2) {
                        group.crash(group.any());
                    }
                }
                case 2 -> group.network().cutOff(group.any());
                case 3 -> group.heal();
                case 4 -> group.network().lose(group.random().nextInt(20));
                case 5 -> group.any().handOverTo(group.any());
                case 6 -> group.any().compact();
                default -> {
                    group.heal();
                    group.exchange(group.any(), BOTH.get(group.random().nextInt(2)));
                }
            }
            group.pass(group.random().nextInt(20));
        }
        group.heal();
        clients.forEach(Client::stop);
        group.until("all clients have their answers", () -> clients.stream().allMatch(Client::isDone));
    }

    @Test
    void a_seed_repeats_a_run() throws IOException, InterruptedException {
        runRandomFaults();
        String first = group().toString();
        start();
        runRandomFaults();
        assertThat(group()).hasToString(first);
    }
}
