package dev.keelraft.host.tcp;

/**
 * What this process tells others about itself.
 *
 * @param cluster the id of the cluster
 * @param member the id of this member
 * @param process a random number, so that others notice a restart
 * @param silenceMillis after how many milliseconds without a frame this process gives up a connection for messages
 * @param snapshotMillis the same for a connection for a snapshot
 */
record Identity(long cluster, long member, long process, int silenceMillis, int snapshotMillis) {
    /** Returns the first frame of a connection to another member; see {@link Hello}. */
    Hello hello(long to, byte purpose, long number, byte[] greeting) {
        int millis = purpose == Hello.SNAPSHOT ? snapshotMillis : silenceMillis;
        return new Hello(
                Hello.VERSION_MIN, Hello.VERSION, purpose, millis, cluster, member, to, process, number, greeting);
    }
}
