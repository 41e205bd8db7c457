package dev.keelraft.host.careless;

import dev.keelraft.testkit.Dice;
import java.io.IOException;

/** What a careless user or operator does. Each run has some of these. */
enum Mistake {
    // Habits, which last for a whole run.
    REUSES_COMMAND_ARRAY,
    REUSES_ANSWER_ARRAY,
    CHANGES_ANSWERS,
    CHANGES_MEMBER_MAP,
    ANSWERS_NULL,
    WRITER_CLOSES_STREAM,
    LEAVES_INTERRUPT,
    LISTENERS_THROW,
    JOB_THROWS,
    FEW_SESSIONS,
    TRANSPORT_THROWS,

    // Code that fails once.
    APPLY_THROWS_EXCEPTION,
    APPLY_THROWS_ERROR,
    APPLY_WAITS,
    SNAPSHOT_CODE_THROWS,
    STORE_CODE_THROWS,
    DIGEST_OR_MIGRATION_THROWS,
    QUERY_THROWS_ERROR,
    QUERY_WAITS,
    CALLBACK_CLOSES_HOST,

    // Wrong calls.
    ADDRESS_WITHOUT_PORT,
    INVALID_MEMBER,
    BIG_COMMAND,
    NUMBER_USED_AGAIN,
    STARTS_RUNNING_GROUP,
    RAISES_UNKNOWN_VERSION,

    // The operator.
    MISTYPES_REQUEST,
    ABANDONS_BACKUP,
    BACKS_UP_FAILED_GROUP,
    STARTS_GROUP_AGAIN,
    RESTARTS_WITH_OTHER_LIST,
    MOVES_ONE,
    MOVES_ALL,
    RESTORES_OLD_COPY,
    DELETES_STORE,
    RESTORES_OLD_STORE,
    PROMOTES_REPLICA,
    LOSES_MAJORITY,
    RESTORES_BACKUP,
    WIPES_ONE,
    WIPES_MAJORITY;

    boolean isHabit() {
        return compareTo(TRANSPORT_THROWS) <= 0;
    }

    /**
     * Returns what code of the user throws. Its type does not matter to the host, and its text shows that it is no
     * fault of the host.
     */
    static RuntimeException thrown(Dice dice, boolean isError) {
        if (isError) {
            throw dice.nextBoolean() ? new AssertionError("careless") : new StackOverflowError("careless");
        }
        return dice.nextBoolean()
                ? new IllegalStateException("careless")
                : Mistake.<RuntimeException>sneaky(new IOException("careless"));
    }

    /* Kotlin and Lombok throw checked exceptions that no signature names. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <T extends Throwable> T sneaky(Throwable thrown) throws T {
        throw (T) thrown;
    }
}
