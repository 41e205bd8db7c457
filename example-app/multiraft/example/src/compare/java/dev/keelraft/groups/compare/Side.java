package dev.keelraft.groups.compare;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A library with its settings. */
interface Side {
    enum Purpose {
        LOADS,
        /** Each process is reached through a {@link Relay}. */
        LINE,
        KILLS
    }

    /** What a cluster is started for. */
    record Setup(int groups, Purpose purpose) {
        boolean isOnLine() {
            return purpose == Purpose.LINE;
        }

        boolean isForKills() {
            return purpose == Purpose.KILLS;
        }
    }

    String name();

    /** Prepares the program of the members. Returns false if a tool for that is not installed. */
    boolean build(Path home) throws IOException;

    /** Returns why this side takes no part in a row, if so. */
    default Optional<String> whyNot(Row row) {
        return Optional.empty();
    }

    /** Writes the files that all members read at their start. This precedes the first start of a setup. */
    default void configure(Setup setup, Path home) throws IOException {}

    /** Returns the command of a member that runs in {@code home}. */
    ProcessBuilder member(int id, Setup setup, Path home) throws IOException;

    /** Returns whether the members are JVMs. They continue with the next setup, to keep their compiled code. */
    boolean hasJit();

    /** Returns what {@link Server#forwards} returns in the members. */
    default boolean forwards() {
        return false;
    }

    /** Returns the orders that create the groups, after {@code open}. All members end one order before they get the next. */
    List<String> creation(int groups);

    /** Returns the settings, for the report. */
    String describe(Setup setup);
}
