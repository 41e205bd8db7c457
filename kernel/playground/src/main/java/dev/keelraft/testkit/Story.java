package dev.keelraft.testkit;

import dev.keelraft.RaftConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The settings of a group, and what happens to it. Each {@code with} method changes the story and returns it. */
final class Story {
    /** When a step of a story comes. */
    interface Condition {
        boolean holds(Session session);
    }

    /**
     * A step of a story.
     *
     * @param when when it comes, after the step before
     * @param actions what happens, see {@link Actions}
     * @param text what readers are told; may be empty
     * @param end whether the step belongs to one of the two ends
     */
    record Step(Condition when, List<String> actions, String text, End end) {
        boolean isIn(boolean likeEtcd) {
            return end == End.BOTH || (end == End.LIKE_ETCD) == likeEtcd;
        }
    }

    /** The ends of a story about a difference from etcd's library. */
    private enum End {
        BOTH,
        KEEL,
        LIKE_ETCD
    }

    private final String name;
    private final String title;
    private final int members;
    private long seed = 1;
    private int electionTicks = 10;

    /** So many that the logs keep what a visitor writes. */
    private int snapshotEntries = 1000;

    private int keptIntervals = 1;
    private boolean preVote = true;
    private boolean checkQuorum = true;
    private boolean leases;
    private String difference = "";
    private String brokenText = "";
    private Consumer<RaftConfig.Builder> config = builder -> {};
    private final List<Step> steps = new ArrayList<>();

    /**
     * Creates a story without steps.
     *
     * @param name its name in the page's address
     */
    Story(String name, String title, int members) {
        this.name = name;
        this.title = title;
        this.members = members;
    }

    Story withSeed(long other) {
        seed = other;
        return this;
    }

    /** Lets members wait longer for a leader, so that only those campaign that the story tells to. */
    Story withPatience() {
        electionTicks = 60;
        return this;
    }

    /** Lets members save their state after fewer entries, and keep none of these. */
    Story withSnapshotEvery(int entries) {
        snapshotEntries = entries;
        keptIntervals = 0;
        return this;
    }

    Story withoutPreVote() {
        preVote = false;
        return this;
    }

    Story withoutQuorumCheck() {
        checkQuorum = false;
        return this;
    }

    Story withLeases() {
        leases = true;
        return this;
    }

    Story withConfig(Consumer<RaftConfig.Builder> change) {
        config = change;
        return this;
    }

    /** Names the constant of {@code Deviation} that decides how the story ends. */
    Story about(String constant) {
        difference = constant;
        return this;
    }

    /** Sets what readers are told when a rule is broken. */
    Story whenBroken(String text) {
        brokenText = text;
        return this;
    }

    /** Adds a step. */
    Story when(Condition when, String text, String... actions) {
        return add(End.BOTH, when, text, actions);
    }

    /** Adds a step for the behaviour of Keel only. */
    Story whenKeel(Condition when, String text, String... actions) {
        return add(End.KEEL, when, text, actions);
    }

    /** Adds a step for the behaviour of etcd's library only. */
    Story whenEtcd(Condition when, String text, String... actions) {
        return add(End.LIKE_ETCD, when, text, actions);
    }

    private Story add(End end, Condition when, String text, String... actions) {
        steps.add(new Step(when, List.of(actions), text, end));
        return this;
    }

    /** Holds when a time has passed since the step before. */
    static Condition passed(long millis) {
        return session -> session.sinceStep() >= millis;
    }

    /** Adds a step that comes a number of milliseconds after the one before. */
    Story after(long millis, String text, String... actions) {
        return when(passed(millis), text, actions);
    }

    String name() {
        return name;
    }

    String title() {
        return title;
    }

    int members() {
        return members;
    }

    long seed() {
        return seed;
    }

    int electionTicks() {
        return electionTicks;
    }

    int snapshotEntries() {
        return snapshotEntries;
    }

    /** Returns how many times {@link #snapshotEntries} a log keeps, see {@link HostChoices}. */
    int keptIntervals() {
        return keptIntervals;
    }

    boolean preVote() {
        return preVote;
    }

    boolean checkQuorum() {
        return checkQuorum;
    }

    boolean leases() {
        return leases;
    }

    Consumer<RaftConfig.Builder> config() {
        return config;
    }

    /** Returns the constant of {@code Deviation} that decides how the story ends; empty if none does. */
    String difference() {
        return difference;
    }

    /** Returns what readers are told when a rule is broken; may be empty. */
    String brokenText() {
        return brokenText;
    }

    List<Step> steps() {
        return steps;
    }
}
