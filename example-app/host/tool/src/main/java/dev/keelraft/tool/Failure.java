package dev.keelraft.tool;

/** Terminates the tool with a message and an exit code. */
final class Failure extends RuntimeException {
    static final int FAILED = 1;
    static final int USAGE = 2;
    static final int UNREACHABLE = 3;
    static final int NOT_CONFIRMED = 4;

    private static final long serialVersionUID = 1;

    final int exitCode;

    Failure(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }
}
