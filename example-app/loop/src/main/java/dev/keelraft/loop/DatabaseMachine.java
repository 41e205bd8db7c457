package dev.keelraft.loop;

import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.Callable;

/** A database as a machine. The loop gives it batches, and only a test calls {@link #apply(long, byte[])}. */
record DatabaseMachine(Database database) implements Machine {
    /** Carries a checked exception, which is a fault of this member's database rather than of the request. */
    static final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Failure(Exception cause) {
            super("the database has failed: " + cause, cause);
        }
    }

    private interface Action {
        void run() throws Exception;
    }

    /** Returns a result for each command. */
    List<byte[]> apply(List<Database.Command> commands, byte[] position) {
        int count = commands.size();
        List<byte[]> results = call(() -> database.apply(commands, position));
        if (count > 0 && (results == null || results.size() != count)) {
            throw new IllegalStateException(
                    "Database.apply must return one result for each of its " + count + " commands");
        }
        return count == 0 ? List.of() : results;
    }

    byte[] position() {
        return call(database::position);
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        return apply(List.of(new Database.Command(index, command)), Positions.NONE)
                .getFirst();
    }

    @Override
    public byte[] query(byte[] question) {
        return call(() -> database.query(question));
    }

    @Override
    public Capture capture() {
        Database.Capture capture = call(database::capture);
        return new Capture() {
            @Override
            public void writeTo(OutputStream snapshot) {
                run(() -> capture.writeTo(snapshot));
            }

            @Override
            public void close() {
                run(capture::close);
            }
        };
    }

    @Override
    public void clear() {
        run(database::clear);
    }

    @Override
    public void restore(InputStream snapshot) {
        run(() -> database.restore(snapshot));
    }

    private static void run(Action action) {
        var _ = call(() -> {
            action.run();
            return true;
        });
    }

    private static <T> T call(Callable<T> call) {
        try {
            return call.call();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new Failure(e);
        }
    }
}
