package dev.keelraft.host;

import dev.keelraft.host.internal.threads.UserCode;
import java.util.List;
import java.util.function.Consumer;

/** Tells several listeners, one after the other. The failure of one is logged, and keeps nothing from the others. */
final class Listeners implements HostListener {
    private final List<HostListener> listeners;
    private final UserCode code;

    Listeners(List<HostListener> listeners, UserCode code) {
        this.listeners = listeners;
        this.code = code;
    }

    /** Returns a listener that calls another one, and throws nothing. */
    @SuppressWarnings("ReferenceEquality")
    static HostListener guarded(HostListener listener, UserCode code) {
        return listener == HostListener.NONE ? listener : new Listeners(List.of(listener), code);
    }

    private void tell(String place, Consumer<HostListener> call) {
        for (HostListener listener : listeners) {
            code.run(place, () -> call.accept(listener));
        }
    }

    @Override
    public void synced(int groups, long nanos) {
        tell("HostListener.synced", listener -> listener.synced(groups, nanos));
    }

    @Override
    public void leaderChanged(long group, long term, long leader) {
        tell("HostListener.leaderChanged", listener -> listener.leaderChanged(group, term, leader));
    }

    @Override
    public void applied(long group, int entries) {
        tell("HostListener.applied", listener -> listener.applied(group, entries));
    }

    @Override
    public void requestAnswered(long group, RequestKind kind, long nanos) {
        tell("HostListener.requestAnswered", listener -> listener.requestAnswered(group, kind, nanos));
    }

    @Override
    public void requestFailed(long group, RequestKind kind, RequestFailure failure) {
        tell("HostListener.requestFailed", listener -> listener.requestFailed(group, kind, failure));
    }

    @Override
    public void commandsSlow(long group, boolean slow) {
        tell("HostListener.commandsSlow", listener -> listener.commandsSlow(group, slow));
    }

    @Override
    public void snapshotWritten(long group, long bytes, long nanos) {
        tell("HostListener.snapshotWritten", listener -> listener.snapshotWritten(group, bytes, nanos));
    }

    @Override
    public void snapshotInstalled(long group, long bytes) {
        tell("HostListener.snapshotInstalled", listener -> listener.snapshotInstalled(group, bytes));
    }

    @Override
    public void statesDiffer(long group, long index, long member) {
        tell("HostListener.statesDiffer", listener -> listener.statesDiffer(group, index, member));
    }

    @Override
    public void threadStuck(Thread thread, List<StackTraceElement> stack) {
        tell("HostListener.threadStuck", listener -> listener.threadStuck(thread, stack));
    }
}
