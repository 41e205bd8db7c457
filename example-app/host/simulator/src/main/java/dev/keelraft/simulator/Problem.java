package dev.keelraft.simulator;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A broken rule. */
final class Problem extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Code of the user, or of a host. */
    interface Code<T> {
        T run() throws IOException;
    }

    private final String rule;

    /**
     * Describes what has happened.
     *
     * @param rule the same text for all problems of one kind
     */
    Problem(String rule, String details, @Nullable Throwable cause) {
        super(rule + ": " + details, cause);
        this.rule = rule;
    }

    Problem(String rule, String details) {
        this(rule, details, null);
    }

    /** Runs something that must not fail. */
    static <T> T unless(String what, Code<T> code) {
        try {
            return code.run();
        } catch (Problem problem) {
            throw problem;
        } catch (Throwable thrown) {
            throw new Problem(what + " has failed", thrown.toString(), thrown);
        }
    }

    boolean isLike(Problem other) {
        return breaks(other.rule);
    }

    boolean breaks(String other) {
        return rule.equals(other);
    }
}
