package dev.keelraft.testkit;

import dev.keelraft.EtcdBehaviour;
import dev.keelraft.testkit.Recording.Mark;
import dev.keelraft.testkit.Violation.Rule;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A group in the simulator that continues step by step, while a story or a visitor interferes. Equal stories with equal
 * actions at equal times give equal sessions.
 */
final class Session {
    /** The interval at which the session looks whether the next step of the story has come. */
    private static final int LOOK_MILLIS = 10;

    /** The founders need this time to apply the entries that add them; until then none of them can campaign. */
    private static final int FOUNDING_MILLIS = 100;

    private static final int TICK_MILLIS = 100;
    private static final int HEARTBEAT_TICKS = 3;

    /** The longest time of a write, so long that a reader sees what is not durable yet. */
    private static final int DISK_MILLIS = 70;

    private final List<Story.Step> steps;
    private final String brokenText;
    private final SimulatedCluster cluster;
    private final Recording recording;
    private final Actions actions;
    private Optional<Violation> violation = Optional.empty();

    /** The number of the story's step that comes next. */
    private int step;

    private long stepAt;
    private boolean isVisited;

    /** Starts the group of a story; with the behaviour of etcd's library in the point that the story is about. */
    Session(Story story, boolean likeEtcd) {
        brokenText = likeEtcd ? story.brokenText() : "";
        steps = story.steps().stream().filter(step -> step.isIn(likeEtcd)).toList();
        SimulationOptions options = SimulationOptions.defaults()
                .withDisks((member, dice) -> MemoryDisk.losingAll())
                .withTrace()
                .withConfig(config -> {
                    story.config().accept(config);
                    if (likeEtcd) {
                        EtcdBehaviour.without(story.difference()).accept(config);
                    }
                });
        cluster = new SimulatedCluster(
                likeEtcd ? options.withoutPromises() : options, setup(story), Schedule.NONE, new Dice(story.seed()));
        recording = Objects.requireNonNull(cluster.trace().recording());
        actions = new Actions(cluster, recording, DISK_MILLIS);
        guarded(() -> {
            cluster.start();
            recording.look();
            cluster.queue().in(FOUNDING_MILLIS, this::tellNext);
        });
    }

    private static Setup setup(Story story) {
        HostChoices choices = new HostChoices(
                false,
                0,
                story.keptIntervals(),
                false,
                0,
                false,
                false,
                HostChoices.Reports.SOON,
                0,
                true,
                true,
                false,
                false,
                false);
        return new Setup(
                story.members(),
                Setup.ALL,
                TICK_MILLIS,
                story.electionTicks(),
                HEARTBEAT_TICKS,
                story.preVote() ? Setup.ALL : 0,
                story.checkQuorum(),
                story.leases(),
                true,
                true,
                false,
                false,
                false,
                0,
                story.snapshotEntries(),
                1,
                0,
                0,
                choices,
                false,
                true,
                Variety.FIXED,
                MemberSettings.NONE);
    }

    SimulatedCluster cluster() {
        return cluster;
    }

    Actions actions() {
        return actions;
    }

    long now() {
        return cluster.queue().now();
    }

    /** Returns the first violated rule, if any; the session ends there. */
    Optional<Violation> violation() {
        return violation;
    }

    /** Returns whether the story has told everything. */
    boolean isTold() {
        return step >= steps.size();
    }

    /** Returns the time since the last step of the story. */
    long sinceStep() {
        return now() - stepAt;
    }

    /** Returns what was recorded since the last call, as elements of a JSON array. */
    String records() {
        return recording.take();
    }

    /** Continues up to a time; returns false if the session has ended. */
    boolean advance(long until) {
        if (violation.isEmpty()) {
            guarded(() -> cluster.queue().runUntil(until));
        }
        return violation.isEmpty();
    }

    /**
     * Does what a visitor wants. The story ends here: its next steps may no longer make sense.
     *
     * @throws IllegalArgumentException if there is no such action
     */
    void visit(String action) {
        if (violation.isEmpty()) {
            if (!isVisited && !(isTold() && brokenText.isEmpty())) {
                recording.mark(
                        Mark.NOTE, 0, "Your action has ended the story. Press \"Start again\" to see all of it.");
            }
            isVisited = true;
            guarded(() -> actions.perform(action));
        }
    }

    private void guarded(Runnable part) {
        try {
            part.run();
            recording.look();
        } catch (Violation found) {
            violation = Optional.of(found);
        } catch (IllegalArgumentException invalid) {
            throw invalid; // there is no such action
        } catch (RuntimeException thrown) {
            violation = Optional.of(new Violation(Rule.NO_FAILURE, "unexpected exception: " + thrown, thrown));
        }
        violation.ifPresent(found -> {
            cluster.trace().violation(String.valueOf(found.getMessage()));
            if (!isVisited && !brokenText.isEmpty()) {
                recording.mark(Mark.NOTE, 0, brokenText);
            }
        });
    }

    /* Does all steps whose time has come, and looks again later. */
    private void tellNext() {
        while (!isVisited && !isTold() && steps.get(step).when().holds(this)) {
            Story.Step next = steps.get(step++);
            stepAt = now();
            if (!next.text().isEmpty()) {
                recording.mark(Mark.NOTE, 0, next.text());
            }
            next.actions().forEach(actions::perform);
        }
        if (!isVisited && !isTold()) {
            cluster.queue().in(LOOK_MILLIS, this::tellNext);
        }
    }
}
