package dev.keelraft.simulator.internal;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.RaftHost;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Turns the host of one member in the time of a {@link VirtualNetwork}: when the host asks for it, and when its time
 * has come.
 */
public final class Turns {
    /** A host that has more to do in a row is in a loop. */
    private static final int MOST_TURNS = 10_000;

    private final VirtualNetwork network;
    private final Runnable ended;
    private @Nullable RaftHost host;
    private CompletableFuture<?> hostEnd = new CompletableFuture<>();
    private long turnAt;
    private boolean turnsAtOnce;
    private long pausedUntil;

    /**
     * Turns no host yet.
     *
     * @param ended runs when a turn has ended the host
     */
    public Turns(VirtualNetwork network, Runnable ended) {
        this.network = network;
        this.ended = ended;
    }

    /** Turns a host from now on, or none. */
    public void of(@Nullable RaftHost next) {
        if (next != null && next != host) {
            hostEnd = next.ended();
        }
        host = next;
        turnAt = Long.MAX_VALUE;
        turnIn(0);
    }

    /** The action for {@link dev.keelraft.host.HostOptions.Builder#turnedByHand}. */
    public void wakeUp() {
        if (turnsAtOnce) {
            turnsAtOnce = false;
            turn();
        } else {
            turnIn(0);
        }
    }

    /**
     * Runs something that waits for the next turn, as the thread of a real transport would. Loses it if the host does
     * not run.
     */
    public void whileTurning(Runnable action) {
        if (network.millis() >= pausedUntil && turn()) {
            turnsAtOnce = true;
            action.run();
            turnsAtOnce = false;
        }
    }

    /** Gives the host no turn for some time. */
    public void pause(long millis) {
        pausedUntil = network.millis() + millis;
        of(host);
    }

    /** Returns how long the pause still lasts; zero or less if there is none. */
    public long pauseMillis() {
        return pausedUntil - network.millis();
    }

    private void turnIn(long millis) {
        long at = Math.max(network.millis() + millis, pausedUntil);
        RaftHost turned = host;
        if (at < turnAt && turned != null) {
            turnAt = at;
            network.in(at - network.millis(), () -> {
                if (turnAt == at && host == turned) {
                    turnAt = Long.MAX_VALUE;
                    turn();
                }
            });
        }
    }

    /** Turns the host until it has nothing to do. Returns whether it still runs. */
    private boolean turn() {
        RaftHost turned = requireNonNull(host);
        CompletableFuture<?> end = hostEnd;
        long pause = 0;
        // A command that takes time pauses its host from within a turn.
        for (int turns = 0; pause == 0 && (turns == 0 || network.millis() >= pausedUntil); turns++) {
            if (turns == MOST_TURNS) {
                throw new IllegalStateException("a host has had " + MOST_TURNS + " turns in a row");
            }
            pause = turned.turn();
            Thread.interrupted();
        }
        if (end.isDone()) {
            ended.run();
            return false;
        }
        turnIn(Math.max(1, TimeUnit.NANOSECONDS.toMillis(pause)));
        return true;
    }
}
