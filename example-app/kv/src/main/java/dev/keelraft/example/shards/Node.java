package dev.keelraft.example.shards;

import java.util.Map;
import java.util.TreeMap;

/**
 * The addresses of a process that runs groups.
 *
 * @param peers where the other nodes reach it: {@code HOST:PORT}
 * @param clientHost the host where clients reach it
 */
public record Node(long id, String peers, String clientHost, int clientPort) {
    /** The nodes that run the controller: those with the lowest ids. */
    static final int CONTROLLERS = 3;

    /**
     * Reads a list of nodes.
     *
     * @param text {@code ID=HOST:PORT:CLIENT_PORT,...}, with the port for the other nodes first
     * @throws IllegalArgumentException with the part that is wrong
     */
    public static Map<Long, Node> parse(String text) {
        Map<Long, Node> nodes = new TreeMap<>();
        for (String part : text.split(",", -1)) {
            String[] idAndAddress = part.strip().split("=", 2);
            String address = idAndAddress[idAndAddress.length - 1];
            int last = address.lastIndexOf(':');
            int middle = address.lastIndexOf(':', last - 1);
            try {
                if (idAndAddress.length < 2 || middle <= 0) {
                    throw new NumberFormatException();
                }
                long id = Long.parseLong(idAndAddress[0]);
                int port = Integer.parseInt(address.substring(middle + 1, last));
                int clientPort = Integer.parseInt(address.substring(last + 1));
                if (id <= 0 || port <= 0 || clientPort <= 0 || port > 0xFFFF || clientPort > 0xFFFF) {
                    throw new NumberFormatException();
                }
                String host = address.substring(0, middle);
                if (nodes.put(id, new Node(id, host + ":" + port, host, clientPort)) != null) {
                    throw new IllegalArgumentException("there are two nodes " + id);
                }
            } catch (NumberFormatException e) {
                throw new IllegalArgumentException(
                        "\"" + part + "\" is not ID=HOST:PORT:CLIENT_PORT, as in 1=127.0.0.1:7001:8001", e);
            }
        }
        return nodes;
    }
}
