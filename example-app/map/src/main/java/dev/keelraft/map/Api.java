package dev.keelraft.map;

import static dev.keelraft.map.Refusal.require;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import dev.keelraft.map.Endpoint.Answer;
import java.net.URI;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;

/** Turns the requests of clients and of other members into calls of the {@link Member}. */
final class Api implements Endpoint.Service {
    /** Serves all requests but those for the members, with {@link Member#write} and {@link Member#read}. */
    interface Routes {
        /**
         * Answers a request, whose path still has its %XX. If its first write finds another leader, the request is repeated
         * there. That needs PUT, POST or DELETE: another method gets status 405.
         */
        Answer serve(Member member, String method, String path, byte[] body);
    }

    static final int MAX_VALUE_BYTES = 64 << 10;
    static final int MAX_CLIENTS = 128;

    private final Semaphore clients = new Semaphore(MAX_CLIENTS);

    private final Member member;
    private final Routes routes;
    private final ClusterKey key;

    Api(Member member, Routes routes, ClusterKey key) {
        this.routes = routes;
        this.member = member;
        this.key = key;
    }

    @Override
    public void receive(List<byte[]> encoded) {
        List<Packet> packets = encoded.stream().map(Packet::decode).toList();
        member.ask((replica, result) -> {
            for (Packet packet : packets) {
                replica.receive(packet);
            }
            result.complete(Answer.DONE);
        });
    }

    /** Limits the clients, so that they cannot crowd out the members. Forwards a change to the leader, once. */
    @Override
    public Answer serveClient(HttpExchange exchange, byte[] body, boolean isForwarded) {
        URI uri = exchange.getRequestURI();
        String path = escape(uri.getRawPath());
        require(uri.getRawQuery() == null, "unexpected query after " + path + ": write %3F for a ? in a key");
        boolean isOperator = isForwarded || key.is(Endpoint.header(exchange, "Map-Key"));
        if (!clients.tryAcquire()) {
            throw Refusal.tryAgain("overloaded: " + MAX_CLIENTS + " requests are waiting");
        }
        try {
            return route(exchange.getRequestMethod(), path, body, isOperator);
        } catch (Refusal refusal) {
            String leader = refusal.leader.filter(address -> !isForwarded).orElseThrow(() -> refusal);
            return Links.forward(key, exchange.getRequestMethod(), leader + path, body);
        } finally {
            clients.release();
        }
    }

    /** Writes bytes outside ASCII as %XX. The JDK reads each as one char, but would forward it in another charset. */
    private static String escape(String path) {
        return path.chars()
                .mapToObj(c -> c < 0x80 ? Character.toString(c) : "%%%02X".formatted(c))
                .collect(Collectors.joining());
    }

    private Answer route(String method, String path, byte[] body, boolean isOperator) {
        String[] steps = path.split("/", 3);
        String name = steps.length == 3 ? steps[2] : "";
        String route = method + " /" + steps[1] + (name.isEmpty() ? "" : "/*");
        if (route.matches("(PUT|DELETE) /members/.") && !isOperator) {
            throw new Refusal(
                    HTTP_FORBIDDEN,
                    "a change of members needs their key: the header Map-Key is missing, or differs from members.key");
        }
        switch (route) {
            case "GET /members", "HEAD /members" -> {
                return new Answer(HTTP_OK, member.describeMembers());
            }
            case "PUT /members/*" -> member.add(Flags.parseId(name), Flags.parseAddress(new String(body, UTF_8)));
            case "DELETE /members/*" -> member.remove(Flags.parseId(name));
            default -> {
                return member.serve(() -> routes.serve(member, method, path, body));
            }
        }
        return Answer.DONE;
    }
}
