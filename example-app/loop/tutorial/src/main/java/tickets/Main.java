package tickets;

import dev.keelraft.loop.example.Member;

/** Runs one member. The path of a request is a name. */
public final class Main {
    private Main() {}

    public static void main(String[] flags) {
        Member.run(new Tickets(), flags, (member, request) -> {
            String name = request.getRequestURI().getPath().substring(1);
            return switch (request.getRequestMethod()) {
                case "PUT" -> member.write(Tickets.bytes("take " + name));
                case "DELETE" -> member.write(Tickets.bytes("drop " + name));
                case "GET" -> member.read(Tickets.bytes(name));
                default -> throw new IllegalArgumentException("use PUT, DELETE or GET");
            };
        });
    }
}
