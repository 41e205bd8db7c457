package dev.keelraft.host.availability;

import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.Fleet.Pod;
import dev.keelraft.simulator.internal.Deployment;
import dev.keelraft.testkit.Dice;
import java.util.ArrayList;
import java.util.List;

/** One run of {@link StrangersTest}: clusters with the same ids and addresses on one network, and their faults. */
final class StrangersRun {
    private static final int CHECK_MILLIS = 250;

    final Dice dice;
    final Installation first;
    private final Fleet fleet;
    private final int plainGroups;
    private final List<Installation> installations = new ArrayList<>();
    private int places;

    StrangersRun(Fleet fleet, Dice dice, int plainGroups) {
        this.fleet = fleet;
        this.dice = dice;
        this.plainGroups = plainGroups;
        first = new Installation("first", fleet, plainGroups);
        installations.add(first);
        keepChecking();
    }

    private void keepChecking() {
        installations.forEach(Installation::check);
        fleet.hosts.sent.clear();
        fleet.hosts.network.in(CHECK_MILLIS, this::keepChecking);
    }

    boolean hasNodes() {
        return plainGroups == 0;
    }

    void note(String text) {
        fleet.story.add(fleet.hosts.network.millis() + " " + text);
    }

    <T> T any(List<T> list) {
        return list.get(dice.nextInt(list.size()));
    }

    /** Returns a cluster with the configuration of the first one. Its addresses resolve to the same places, or to others. */
    Installation second(boolean sharesPlaces) {
        Installation second = unchecked(sharesPlaces);
        installations.add(second);
        return second;
    }

    /** Like {@link #second}, but no rule protects the processes. */
    Installation unchecked(boolean sharesPlaces) {
        Deployment names = new Deployment(sharesPlaces ? "first" : "second");
        Installation second = new Installation("second", new Fleet(fleet, names), plainGroups);
        second.configure(first.founders().size());
        return second;
    }

    /** Ends a cluster permanently. */
    void end(Installation cluster) {
        note(cluster + " is shut down");
        cluster.pods.forEach(Pod::kill);
        installations.remove(cluster);
    }

    /** Starts a cluster, and lets it grow to a size. */
    void bootstrap(Installation cluster, int size) {
        cluster.startAll();
        cluster.requireComplete();
        while (cluster.pods.size() < size) {
            cluster.admit(cluster.add(), 0);
        }
        // Plain hosts agree on their identity after the first election, and a sole founder waits for longer.
        fleet.pass(hasNodes() ? 0 : size == 1 ? 13_000 : 2_000);
        note(cluster + " runs on " + cluster.pods);
    }

    /** Kills a process, and gives it a new place. Returns the old place, to which its address still resolves. */
    String vacate(Installation cluster, Pod pod) {
        String old = pod.place();
        pod.kill();
        cluster.names.move(pod.address, "place-" + places++);
        note(cluster + " leaves " + old);
        return old;
    }

    /** Kills a process, and lets it listen at a place from its next start on. Its cluster knows that. */
    void occupy(Installation cluster, Pod pod, String place) {
        pod.kill();
        cluster.names.move(pod.address, place);
        cluster.publish(pod);
        note(cluster + " has " + pod);
    }

    /** Kills and cuts off processes while clients write. Afterwards all processes run, but for the spared ones. */
    void disturb(List<Pod> spared) {
        for (int step = dice.between(1, 5); step > 0; step--) {
            Installation cluster = any(installations);
            Pod pod = any(cluster.pods);
            if (!spared.contains(pod)) {
                strike(cluster, pod);
            }
            work(dice.between(0, 2_000));
        }
        note("the faults end");
        fleet.hosts.network.heal();
        for (Installation cluster : installations) {
            cluster.pods.stream().filter(pod -> !spared.contains(pod)).forEach(cluster::start);
        }
    }

    private void strike(Installation cluster, Pod pod) {
        switch (dice.nextInt(3)) {
            case 0 -> {
                note(cluster + " kills " + pod);
                pod.kill();
            }
            case 1 -> {
                note(cluster + " restarts " + pod);
                pod.kill();
                cluster.start(pod);
            }
            default -> {
                note(cluster + " cuts off " + pod);
                pod.cutOff(true);
            }
        }
    }

    /** Lets time pass while clients write. */
    void work(int millis) {
        for (int left = millis; left > 0; left -= 500) {
            for (Installation cluster : installations) {
                Pod pod = any(cluster.pods);
                if (pod.group().isPresent()) {
                    var _ = cluster.write(any(pod.groups()));
                }
            }
            fleet.pass(Math.min(left, 500));
        }
    }

    /** Corrects all names, and restarts all processes, which shows what a stranger has left in a directory. */
    void finish() {
        note("all restart with correct names");
        for (Installation cluster : installations) {
            cluster.check();
            cluster.pods.forEach(cluster::publish);
            cluster.pods.forEach(Pod::kill);
        }
        installations.forEach(Installation::startAll);
        installations.forEach(Installation::requireComplete);
    }
}
