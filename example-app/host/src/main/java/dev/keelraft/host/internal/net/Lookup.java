package dev.keelraft.host.internal.net;

import java.net.InetAddress;
import java.net.UnknownHostException;

/** Asks the name server, and blocks until it answers. */
public interface Lookup {
    InetAddress[] addressesOf(String host) throws UnknownHostException;
}
