package dev.keelraft.example.peer;

import dev.keelraft.example.net.Endpoint;
import dev.keelraft.model.NodeId;
import java.net.URI;
import java.util.List;

/**
 * A member of the cluster, as the other members reach it.
 *
 * @param id its id in the group
 * @param name its name, for logs and errors: 1 to 256 characters
 * @param urls the URLs where it listens for peers, one or more: {@code http://host:port}. Peers try them one after the other
 */
public record Peer(long id, String name, List<URI> urls) {
    /** The maximum length of a name, in characters. Names are sent in metadata, whose size is limited. */
    public static final int MAX_NAME_LENGTH = 256;

    /**
     * Checks the values.
     *
     * @param id a legal node id
     * @param name see above
     * @param urls each with the scheme {@code http}, a host and a port
     */
    public Peer {
        NodeId.check(id);
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "the name of a peer has 1 to " + MAX_NAME_LENGTH + " characters: \"" + name + "\"");
        }
        if (urls.isEmpty()) {
            throw new IllegalArgumentException("the peer " + name + " has no url");
        }
        urls = List.copyOf(urls);
        urls.forEach(Endpoint::of);
    }

    /** Returns the name and the id, as in logs and errors: {@code m1 (0x8e9e05c52164694d)}. */
    String described() {
        return name + " (" + hex(id) + ")";
    }

    /** Returns the URLs of this member as text, for errors. */
    String urlsText() {
        return String.join(", ", urls.stream().map(URI::toString).toList());
    }

    static String hex(long id) {
        return "0x" + Long.toHexString(id);
    }
}
