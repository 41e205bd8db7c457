package dev.keelraft.search;

import dev.keelraft.NodeProbe;
import dev.keelraft.RaftConfig;
import dev.keelraft.search.Input.Kind;
import dev.keelraft.search.Violation.Rule;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * A small case: a group, its opening, and the bounds of the search that follows.
 *
 * @param founders the members from 1 to this id bootstrap; the others, up to {@code size}, join
 * @param settings changes the default settings of the member with an id
 * @param maxTerm states with a later term are checked, but not continued
 * @param budgets at most one for each kind of input
 * @param nightly budgets that are added in the deep search, or replace those of their kind
 * @param fault the number of the planted fault that the search must find
 * @param breaks the rule by which it must find the fault
 */
public record Start(
        String name,
        int founders,
        int size,
        boolean hasIncarnations,
        ObjIntConsumer<RaftConfig.Builder> settings,
        Consumer<Group> opening,
        int maxTerm,
        List<Budget> budgets,
        List<Budget> nightly,
        int fault,
        Rule breaks) {
    static Builder named(String name) {
        return new Builder(name);
    }

    /** Returns this start with the bounds that the build has asked for. */
    Start asConfigured() {
        return Boolean.getBoolean("keel.search.deep") ? deep() : this;
    }

    private Start deep() {
        Map<Kind, Budget> merged = new EnumMap<>(Kind.class);
        budgets.forEach(budget -> merged.put(budget.kind(), budget));
        nightly.forEach(budget -> merged.put(budget.kind(), budget));
        return new Start(
                name,
                founders,
                size,
                hasIncarnations,
                settings,
                opening,
                maxTerm,
                List.copyOf(merged.values()),
                List.of(),
                fault,
                breaks);
    }

    /** Returns how the trace of the planted fault must begin. */
    public String expectedViolation() {
        return breaks + ":";
    }

    @Override
    public String toString() {
        return name;
    }

    static final class Builder {
        private final String name;
        private int founders;
        private int joiners;
        private boolean hasIncarnations;
        private ObjIntConsumer<RaftConfig.Builder> settings = (config, id) -> {};
        private Consumer<Group> opening = group -> {};
        private int maxTerm;
        private List<Budget> budgets = List.of();
        private List<Budget> nightly = List.of();

        private Builder(String name) {
            this.name = name;
        }

        Builder founders(int count) {
            founders = count;
            return this;
        }

        Builder joiners(int count) {
            joiners = count;
            return this;
        }

        Builder withIncarnations() {
            hasIncarnations = true;
            return this;
        }

        Builder withAppendsOfOneEntry() {
            settings = (config, id) -> config.maxMessageBytes(0);
            return this;
        }

        Builder withLeadersThatStayWhenRemoved() {
            settings = (config, id) -> config.stepDownOnRemoval(false);
            return this;
        }

        Builder withEtcdsBehaviourAt(int member) {
            settings = (config, id) -> {
                if (id == member) {
                    NodeProbe.turnDeviationsOff(config);
                }
            };
            return this;
        }

        Builder opening(Consumer<Group> script) {
            opening = script;
            return this;
        }

        Builder bounds(int lastTerm, Budget... all) {
            maxTerm = lastTerm;
            budgets = List.of(all);
            return this;
        }

        Builder nightly(Budget... larger) {
            nightly = List.of(larger);
            return this;
        }

        Start finds(int fault, Rule breaks) {
            return new Start(
                    name,
                    founders,
                    founders + joiners,
                    hasIncarnations,
                    settings,
                    opening,
                    maxTerm,
                    budgets,
                    nightly,
                    fault,
                    breaks);
        }
    }
}
