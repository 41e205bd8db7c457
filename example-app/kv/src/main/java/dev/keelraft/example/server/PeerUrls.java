package dev.keelraft.example.server;

import java.util.List;

/**
 * Converts the peer URLs of a member to one address of the host library, and back. Commas separate the URLs, as in etcd's
 * flags.
 */
final class PeerUrls {
    private PeerUrls() {}

    static String text(List<String> urls) {
        return String.join(",", urls);
    }

    static List<String> list(String address) {
        return address.isEmpty() ? List.of() : List.of(address.split(","));
    }
}
