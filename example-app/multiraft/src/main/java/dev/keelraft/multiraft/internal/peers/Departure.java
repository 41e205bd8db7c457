package dev.keelraft.multiraft.internal.peers;

/** The state of a line when a packet left. The bytes in flight include that packet. A backlog is what exceeds the window. */
record Departure(long micros, long inFlightBytes, boolean hadBacklog) {}
