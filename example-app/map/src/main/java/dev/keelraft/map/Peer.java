package dev.keelraft.map;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Describes a member. The incarnation is the random number of its log, or 0 while that is unknown. */
record Peer(long id, String address, long incarnation, State state) {
    enum State {
        /** A founder that no leader has heard from yet. It has a vote. */
        EXPECTED,
        LEARNER,
        VOTER,
        /** Removed, but the other members may still need it to elect a leader. */
        LEAVING,
        REMOVED
    }

    boolean isMember() {
        return state != State.LEAVING && state != State.REMOVED;
    }

    Peer afterRemoval() {
        return new Peer(id, address, incarnation, isMember() ? State.LEAVING : State.REMOVED);
    }

    byte[] encode() {
        return (id + " " + address + " " + incarnation + " " + state).getBytes(UTF_8);
    }

    static Peer decode(byte[] bytes) {
        String[] words = new String(bytes, UTF_8).split(" ", -1);
        return new Peer(Long.parseLong(words[0]), words[1], Long.parseLong(words[2]), State.valueOf(words[3]));
    }
}
