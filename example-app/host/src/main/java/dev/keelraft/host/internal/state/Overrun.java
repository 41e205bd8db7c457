package dev.keelraft.host.internal.state;

/**
 * Says that a command or a migration has exceeded a limit that another member may not reach, such as that on processor
 * time. It has changed nothing, and has no result yet.
 */
public final class Overrun extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The index of the command, and the session of the process that has proposed it. The host sets them. */
    private long command;

    private long session;

    public Overrun(String limit) {
        super(limit);
    }

    Overrun at(long index, long proposer) {
        command = index;
        session = proposer;
        return this;
    }

    public long command() {
        return command;
    }

    public long session() {
        return session;
    }
}
