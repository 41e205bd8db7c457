import java.util.Objects;

/** Assertions that say what broke on one line. */
final class Check {
    interface Task {
        void run() throws Exception;
    }

    private Check() {}

    static void that(boolean holds, String what) {
        if (!holds) throw new AssertionError(what);
    }

    static void equal(Object expected, Object found, String what) {
        that(Objects.equals(expected, found), what + ": expected " + expected + ", found " + found);
    }

    static <T extends Throwable> T throwsA(Class<T> type, Task task, String what) {
        try {
            task.run();
        } catch (Throwable e) {
            that(type.isInstance(e), what + ": expected " + type.getSimpleName() + ", found " + e);
            return type.cast(e);
        }
        throw new AssertionError(what + ": expected " + type.getSimpleName() + ", and nothing was thrown");
    }
}
