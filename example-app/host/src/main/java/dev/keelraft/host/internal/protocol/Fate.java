package dev.keelraft.host.internal.protocol;

import dev.keelraft.model.Message;
import java.util.stream.Stream;

/**
 * What a member has made of a command that exceeds a limit at some member.
 *
 * @param command the index of the command
 */
public record Fate(long from, long to, long command, Kind kind) implements HostMessage {
    /** The first two ask for an answer. */
    public enum Kind {
        /** It exceeds a limit here, and has no result yet. */
        HELD(1),
        /** The same at the process that has proposed it, where its client waits. */
        HELD_BY_PROPOSER(2),
        EXECUTED(3),
        REFUSED(4),
        /** This member executes no commands. */
        ABSTAINS(5);

        private final int number;

        Kind(int number) {
            this.number = number;
        }

        public boolean isHeld() {
            return this == HELD || this == HELD_BY_PROPOSER;
        }
    }

    public Message encode() {
        return new Envelope(from, to, Envelope.FATE, command, kind.number).encode();
    }

    static HostMessage of(Envelope in) {
        return Stream.of(Kind.values())
                .filter(kind -> kind.number == in.field(1))
                .<HostMessage>map(kind -> new Fate(in.from(), in.to(), in.field(0), kind))
                .findAny()
                .orElseGet(Unknown::new);
    }
}
