package dev.keelraft.multiraft.internal.loop;

/** What {@link RandomMoves} accepts although it looks wrong, with the sentence of the manual that allows it. */
enum Excuse {
    LEADER_IS_A_HINT("README.md", "This is a hint, and no lease"),
    RECENT_FAILURE("docs/operations.md", "A failure or a stop that has just begun may take a second to show"),
    UNKNOWN_COPY(
            "../../kernel/docs/cannot-know.md",
            "Keel detects an old copy only if a running process has seen a newer state of that directory");

    final String page;
    final String sentence;

    Excuse(String page, String sentence) {
        this.page = page;
        this.sentence = sentence;
    }

    /** Marks the condition of this exception. */
    boolean applies(boolean condition) {
        return condition;
    }
}
