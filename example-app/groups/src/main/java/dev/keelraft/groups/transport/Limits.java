package dev.keelraft.groups.transport;

/**
 * The timeouts, and the bounds of the port.
 *
 * @param silenceMillis how long a greeting or a connection for packets may make no progress
 * @param callMillis how long a call may make no progress; an HTTP client gets twice as long
 * @param maxSilent the accepted connections that have sent no byte yet
 * @param maxClients the connections of HTTP clients
 * @param maxMembers the connections from other processes, for packets and calls
 */
record Limits(int silenceMillis, int callMillis, int maxSilent, int maxClients, int maxMembers) {
    static final Limits DEFAULT = new Limits(10_000, 30_000, 256, 512, 2048);
}
