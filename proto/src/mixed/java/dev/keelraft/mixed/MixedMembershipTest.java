package dev.keelraft.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.mixed.EtcdProgram.Version;
import dev.keelraft.mixed.Member.Library;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfChange.Transition;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Changes of the members of a mixed group, up to the exchange of all of them. */
class MixedMembershipTest extends MixedGroups {
    private static final List<Transition> TRANSITIONS = List.of(Transition.values());

    MixedMembershipTest(Setup setup) {
        super(setup);
    }

    @Test
    void a_member_of_the_other_library_joins_leads_and_leaves() {
        Group group = group();
        for (Library library : BOTH) {
            Member leader = group.one(library);
            group.lead(leader);
            Member added = group.join(library.other());
            group.change(
                    Group.v1(ChangeType.ADD_VOTER, added),
                    members -> members.voters().contains(added.id()));
            group.write(added, 10);
            group.lead(added);
            group.write(leader, 3);
            group.lead(leader);
            group.compare();
            group.remove(added);
            group.write(leader, 3);
        }
    }

    @Test
    void joint_configurations_are_entered_and_left() {
        Group group = group();
        for (Library library : BOTH) {
            Member leader = group.one(library);
            group.lead(leader);
            Member voter = group.join(library.other());
            Member learner = group.join(library);
            ConfChange enter = Group.v2(
                    Transition.JOINT_EXPLICIT,
                    Group.change(ChangeType.ADD_VOTER, voter),
                    Group.change(ChangeType.ADD_LEARNER, learner));
            group.change(enter, members -> members.isJoint() && Group.isIn(members, learner));
            group.write(voter, 10);
            group.write(learner, 10);
            group.compare();
            group.change(ConfChange.leave(), members -> !members.isJoint());
            group.lead(voter);
            group.write(leader, 3);
            group.lead(leader);
            group.compare();
            ConfChange remove = Group.v2(
                    Transition.JOINT_IMPLICIT,
                    Group.change(ChangeType.REMOVE, voter),
                    Group.change(ChangeType.REMOVE, learner));
            group.change(remove, members -> !members.isJoint() && !Group.isIn(members, voter), voter, learner);
            group.leave(voter);
            group.leave(learner);
            group.write(leader, 5);
        }
    }

    @Test
    void a_leader_exchanges_itself_for_a_new_member() {
        Group group = group();
        for (Library library : BOTH) {
            Member old = group.one(library);
            group.lead(old);
            Member added = group.join(library);
            ConfChange exchange = Group.v2(
                    Transition.AUTO, Group.change(ChangeType.ADD_VOTER, added), Group.change(ChangeType.REMOVE, old));
            group.change(exchange, members -> !members.isJoint() && !Group.isIn(members, old), old);
            group.leave(old);
            group.until("another member leads", () -> group.leader().isPresent());
            group.write(added, 5);
            group.compare();
        }
    }

    @Test
    void a_removed_member_that_keeps_running_disturbs_no_other() {
        Group group = group();
        for (Library library : BOTH) {
            Member leader = group.one(library);
            group.lead(leader);
            Member removed = group.join(library.other());
            group.change(Group.v1(ChangeType.ADD_VOTER, removed), members -> Group.isIn(members, removed));
            group.write(removed, 3);
            group.change(Group.v1(ChangeType.REMOVE, removed), members -> !Group.isIn(members, removed), removed);
            long term = leader.status().term();
            group.pass(100);
            group.write(leader, 3);
            assertThat(leader.leads()).isTrue();
            assertThat(leader.status().term()).isEqualTo(term);
            group.leave(removed);
        }
    }

    @Test
    void random_changes_lead_all_members_to_the_same_configurations() {
        Group group = group();
        List<Member> voters = group.members();
        long lastGhost = 1_000;
        for (int i = 0; i < 40; i++) {
            group.lead(group.one(BOTH.get(i / 5 % 2)));
            Member leader = group.leader().orElseThrow();
            List<Change> changes = new ArrayList<>();
            for (int count = 1 + group.random().nextInt(3); count > 0; count--) {
                Member other = group.any();
                switch (group.random().nextInt(other == leader ? 2 : 4)) {
                    case 0 -> changes.add(new Change(ChangeType.ADD_LEARNER, ++lastGhost));
                    case 1 -> changes.add(new Change(ChangeType.REMOVE, lastGhost));
                    case 2 -> changes.add(Group.change(ChangeType.ADD_LEARNER, other));
                    default -> changes.add(Group.change(ChangeType.ADD_VOTER, other));
                }
            }
            Transition transition = TRANSITIONS.get(group.random().nextInt(3));
            leader.propose(Group.v2(transition, changes.toArray(Change[]::new)));
            group.write(leader, 1);
            group.compare();
            if (leader.members().isJoint() && !leader.members().autoLeave()) {
                group.change(ConfChange.leave(), members -> !members.isJoint());
            }
            group.until(
                    "no member is in a joint configuration",
                    () -> voters.stream().noneMatch(member -> member.members().isJoint()));
            group.compare();
            for (Member voter : voters) {
                if (!leader.members().voters().contains(voter.id())) {
                    group.change(
                            Group.v1(ChangeType.ADD_VOTER, voter),
                            members -> members.voters().contains(voter.id()));
                }
            }
        }
    }

    @Test
    void all_members_are_exchanged_one_by_one_under_writes() {
        exchangeAllMembers();
    }

    private void exchangeAllMembers() {
        Group group = group();
        List<Client> clients = group.clients(8, 1_000_000);
        for (Library library : List.of(Library.KEEL, Library.ETCD, Library.KEEL)) {
            for (Member old : group.members()) {
                if (old.library() != library) {
                    group.members().forEach(Member::compact);
                    group.exchange(old, library);
                }
            }
            assertThat(group.members()).allMatch(member -> member.library() == library);
        }
        clients.forEach(Client::stop);
        group.until("all clients have their answers", () -> clients.stream().allMatch(Client::isDone));
        assertThat(clients).allMatch(client -> client.longestWait() < 100);
    }

    @Test
    void only_members_with_keel_accept_a_snapshot_from_before_they_were_added() {
        Group group = group();
        group.members().forEach(Member::keepOldSnapshots);
        for (Library library : BOTH) {
            group.lead(group.one(library));
            group.write(group.any(), 5);
            group.compare();
            group.members().forEach(Member::compact);

            Member keel = group.join(Library.KEEL);
            group.change(Group.v1(ChangeType.ADD_LEARNER, keel), members -> Group.isIn(members, keel));
            group.compare();

            Member etcd = group.join(Library.ETCD);
            group.change(Group.v1(ChangeType.ADD_LEARNER, etcd), members -> Group.isIn(members, etcd), etcd);
            group.pass(50);
            assertThat(etcd.machine().appliedIndex()).isZero();
            group.reachable().stream().filter(member -> member != etcd).forEach(Member::compact);
            group.compare();
            group.remove(keel);
            group.remove(etcd);
        }
    }

    @Test
    void members_are_exchanged_also_if_etcds_library_has_its_defaults() {
        group().useEtcdDefaults();
        exchangeAllMembers();
    }

    @Test
    void a_removed_leader_with_keel_hands_over_and_one_with_etcds_library_does_not() {
        Group group = group();
        for (Library library : BOTH) {
            Member old = group.one(library);
            group.lead(old);
            group.write(old, 3);
            group.change(Group.v1(ChangeType.REMOVE, old), members -> !Group.isIn(members, old));
            if (library == Library.KEEL) {
                group.pass(4);
                assertThat(group.leader()).isPresent().get().isNotEqualTo(old);
            } else if (setup.version() == Version.V3_5) {
                group.pass(50);
                assertThat(old.leads())
                        .as("without StepDownOnRemoval it leads on")
                        .isTrue();
            } else {
                group.pass(4);
                assertThat(group.leader())
                        .as("the others wait for an election time-out")
                        .isEmpty();
            }
            group.leave(old);
            group.until("another member leads", () -> group.leader().isPresent());
        }
    }
}
