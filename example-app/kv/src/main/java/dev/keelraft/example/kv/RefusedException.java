package dev.keelraft.example.kv;

/**
 * A request was refused, and nothing was changed. The client gets the reason. This is an expected answer and not a
 * failure, so the exception has no stack trace.
 */
public final class RefusedException extends Exception {
    private static final long serialVersionUID = 1;

    private final EtcdError error;

    /** Creates a refusal with this reason. */
    public RefusedException(EtcdError error) {
        super(error.text(), null, false, false);
        this.error = error;
    }

    /** Returns the reason. */
    public EtcdError error() {
        return error;
    }
}
