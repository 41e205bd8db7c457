package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Serves {@link Pairs} on the tutorial's server. */
public final class PairsServer {
    private PairsServer() {}

    public static void main(String[] flags) {
        Member.runDatabase(Pairs::new, flags, (member, request) -> {
            String path = request.getRequestURI().getPath().substring(1);
            return switch (request.getRequestMethod()) {
                case "PUT" -> member.write(path.getBytes(UTF_8));
                case "GET" -> member.read(path.getBytes(UTF_8));
                case "POST" -> member.backUp();
                default -> throw new IllegalArgumentException("use PUT /KEY=VALUE, GET /KEY, or POST for a backup");
            };
        });
    }
}
