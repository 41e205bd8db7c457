package dev.keelraft.host.membership;

import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.Fleet.Pod;
import dev.keelraft.simulator.internal.Deployment;
import dev.keelraft.testkit.Dice;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** What happens to the nodes in {@link MembershipSimulationTest}. After each event, all names are right again. */
final class Events {
    enum Kind {
        STALE_NAMES,
        DELETED_NAME,
        ROTATED_ADDRESSES,
        SWAPPED_IN_STATE,
        OVERLAP,
        JOIN,
        REMOVED_JOINER,
        REMOVAL,
        DEMOTION,
        LOST_DISK
    }

    private final Fleet fleet;
    private final Dice dice;
    private final Deployment names;
    private final List<Pod> pods;
    private final Rules rules;
    private int lastNumber = 10;

    Events(Fleet fleet, Dice dice) {
        this.fleet = fleet;
        this.dice = dice;
        this.names = fleet.hosts.deployment;
        this.pods = fleet.start(dice.between(3, 5));
        this.rules = new Rules(fleet, pods);
        rules.requireAll();
        fleet.clusterExists = dice.nextBoolean();
        fleet.slowQueryMillis = dice.nextBoolean() ? 0 : 2_000;
    }

    <T> T any(List<T> list) {
        return list.get(dice.nextInt(list.size()));
    }

    private void note(Object what) {
        fleet.story.add(fleet.hosts.network.millis() + " " + what);
    }

    void play(Kind kind) {
        while (pods.size() > 4 && (kind == Kind.JOIN || kind == Kind.REMOVED_JOINER || kind == Kind.DELETED_NAME)) {
            Pod pod = rules.learners.stream().findAny().orElseGet(() -> any(pods));
            rules.remove(pod);
            pod.kill();
        }
        fleet.list(pods, List.of());
        note(kind);
        switch (kind) {
            case STALE_NAMES -> restartWithStaleNames(some());
            case DELETED_NAME -> joinAtPlaceOf(any(pods));
            case ROTATED_ADDRESSES -> rotateAddresses(some());
            case SWAPPED_IN_STATE -> swapStoredAddresses(some());
            case OVERLAP -> overlap(any(pods));
            case JOIN -> interrupt(join());
            case REMOVED_JOINER -> removeJoiner(join());
            case REMOVAL -> removeAndReturn(any(pods));
            case DEMOTION -> demote(any(pods));
            case LOST_DISK -> loseDisk(some());
        }
        note("all names are right");
        pods.forEach(pod -> names.point(pod.address, pod.place()));
        pods.forEach(Pod::start);
        fleet.pass(dice.between(0, 1_500));
        // An open connection hides a wrong address.
        pods.forEach(pod -> pod.cutOff(true));
        fleet.pass(150);
        fleet.hosts.network.heal();
        rules.requireAll();
        pods.forEach(pod -> pod.spelling = "");
    }

    /** Returns at least two processes, in any order. */
    private List<Pod> some() {
        List<Pod> all = new ArrayList<>(pods);
        Collections.shuffle(all, new Random(dice.nextLong()));
        return all.subList(0, dice.between(2, all.size()));
    }

    /** Each process gets the IP address of the next one, while its name leads to the old one, or nowhere. */
    private void restartWithStaleNames(List<Pod> some) {
        List<String> places = some.stream().map(Pod::place).toList();
        boolean hasWildcard = dice.chance(300);
        some.forEach(Pod::kill);
        for (int i = 0; i < some.size(); i++) {
            some.get(i).spelling = hasWildcard ? Fleet.WILDCARD : "";
            names.move(some.get(i).address, places.get((i + 1) % some.size()));
            if (dice.chance(150)) {
                names.point(some.get(i).address, "nowhere");
            }
        }
        note(some + (hasWildcard ? " have wildcards" : " have moved"));
        startSlowly(some);
        fleet.pass(dice.between(0, 6_000));
    }

    private void startSlowly(List<Pod> some) {
        for (Pod pod : some) {
            pod.start();
            fleet.pass(dice.nextBoolean() ? 0 : dice.between(0, 2_000));
        }
    }

    /** A new process gets the IP address of a stopped member, whose name the others still remember. */
    private void joinAtPlaceOf(Pod stopped) {
        stopped.kill();
        Pod added = fleet.add(lastNumber++);
        names.move(added.address, stopped.place());
        names.point(added.address, dice.nextBoolean() ? stopped.place() : "nowhere");
        names.move(stopped.address, "place-" + lastNumber++);
        pods.add(added);
        if (dice.nextBoolean()) {
            added.spelling = Fleet.WILDCARD;
            fleet.list(pods, List.of());
        }
        added.start();
        fleet.pass(dice.between(2_000, 6_000));
    }

    private void rotateAddresses(List<Pod> some) {
        List<String> addresses = some.stream().map(pod -> pod.address).toList();
        some.forEach(Pod::kill);
        for (int i = 0; i < some.size(); i++) {
            some.get(i).address = addresses.get((i + 1) % some.size());
        }
        startSlowly(some);
        interrupt(any(some));
    }

    /** Swaps the stored addresses, as stale names have done in old data. A restart must be the way back. */
    private void swapStoredAddresses(List<Pod> some) {
        for (int i = 0; i < some.size(); i++) {
            Pod pod = some.get(i);
            String wrong = some.get((i + 1) % some.size()).address;
            rules.allow(pod, wrong);
            fleet.hosts.until(pods.get(0).group().orElseThrow().move(pod.id, wrong)::isDone);
        }
        fleet.pass(1_000);
        pods.forEach(Pod::kill);
        startSlowly(pods);
    }

    /** A member moves, and its new process starts before the old one has ended. */
    private void overlap(Pod old) {
        Pod next = fleet.add(lastNumber++);
        next.id = old.id;
        rules.allow(next, next.address);
        next.whenRefused = failure -> {
            rules.require(String.valueOf(failure).contains("already open"), "a healthy member is refused: " + failure);
            fleet.hosts.network.in(300, next::start);
        };
        any(pods).kill();
        next.start();
        fleet.pass(dice.between(0, 1_000));
        old.kill();
        pods.set(pods.indexOf(old), next);
        if (rules.learners.remove(old)) {
            rules.learners.add(next);
        }
    }

    private Pod join() {
        Pod added = fleet.add(lastNumber++);
        pods.add(added);
        added.start();
        return added;
    }

    /** Restarts a process, the leader or all, just when a process gets its id, or any member applies a change. */
    private void interrupt(Pod pod) {
        for (int left = dice.between(1, 4); left > 0; left--) {
            List<?> before = progress();
            fleet.hosts.network.runUntil(2_000, () -> !progress().equals(before));
            if (dice.nextBoolean()) {
                var _ = any(pods).group().map(group -> group.propose(new byte[600]));
                fleet.pass(dice.between(0, 100));
            }
            List<Pod> leaders = pods.stream()
                    .filter(each -> each.group()
                            .filter(group -> group.status().leader() == each.id)
                            .isPresent())
                    .toList();
            restart(any(List.of(List.of(pod), leaders, pods, List.<Pod>of())));
        }
    }

    private List<?> progress() {
        return pods.stream()
                .map(pod -> pod.group().map(group -> group.status().members()))
                .toList();
    }

    private void restart(List<Pod> some) {
        note(some + " restart");
        some.forEach(Pod::kill);
        some.forEach(Pod::start);
    }

    /** The operator removes a node that may not have heard yet that it was added. */
    private void removeJoiner(Pod joiner) {
        fleet.hosts.until(() -> pods.stream()
                .flatMap(pod -> pod.group().stream())
                .anyMatch(group -> group.status().members().stream().anyMatch(member -> member.id() == joiner.id)));
        fleet.pass(dice.nextBoolean() ? 0 : dice.between(0, 100));
        joiner.cutOff(dice.chance(700));
        removeAndReturn(joiner);
    }

    /** A removed node stays out while it runs, and joins under a new id at its next start. */
    private void removeAndReturn(Pod pod) {
        long id = pod.id;
        // Only a heartbeat shows a restarted member that its removal is later than its start.
        fleet.pass(pod.group().orElseThrow().status().appliedIndex() == 0 ? 0 : 300);
        rules.remove(pod);
        forgetAllButTheState();
        pod.cutOff(false);
        fleet.pass(4_000);
        rules.require(pod.id == id, "a removed node has begun again by itself");
        rules.requireAll();
        pods.add(pod);
        restart(dice.nextBoolean() ? List.of(pod) : pods);
    }

    private void demote(Pod pod) {
        List.copyOf(rules.learners).forEach(rules::promote);
        rules.demote(pod);
        forgetAllButTheState();
        restart(List.of(pod));
        fleet.pass(3_000);
        if (pods.size() == 3) {
            rules.promote(pod);
        }
    }

    private void forgetAllButTheState() {
        for (int left = dice.between(0, 4); left > 0; left--) {
            rules.write();
        }
        restart(dice.chance(700) ? pods : List.of());
    }

    private void loseDisk(List<Pod> some) {
        note(some.get(0) + " loses its disk");
        long lost = some.get(0).id;
        rules.wipe(some.get(0));
        if (dice.nextBoolean()) {
            restartWithStaleNames(some);
        }
        some.get(0).start();
        interrupt(some.get(0));
        if (!some.get(0).spelling.isEmpty()) {
            note("the operator removes " + lost + ", as the node with the wildcard asks");
            pods.forEach(pod -> names.point(pod.address, pod.place()));
            rules.ask(group -> group.remove(lost));
            // After a removal, the node replaces no member, and so inherits no demotion.
            rules.learners.remove(some.get(0));
        }
    }
}
