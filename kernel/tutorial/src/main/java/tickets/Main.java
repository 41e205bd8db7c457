package tickets;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.ReadPolicy;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Starts three members. Each argument is a command, or a name to look up. */
public final class Main {
    private Main() {}

    public static void main(String[] requests) throws InterruptedException {
        Map<Long, Member> members = new ConcurrentHashMap<>();
        for (long id : Member.FOUNDERS) {
            members.put(id, new Member(id, Path.of("data-" + id), members));
        }
        for (String request : requests) {
            CompletableFuture<byte[]> answer = new CompletableFuture<>();
            while (!answer.isDone()) { // This client asks all members at each tick, until one answers.
                for (Member member : members.values()) {
                    member.run(loop -> loop.tick());
                    ask(member, request, answer::complete);
                }
                Thread.sleep(100);
            }
            System.out.println(request + ": " + new String(answer.join(), UTF_8));
        }
        System.exit(0); // The logs are not closed, as in a crash.
    }

    private static void ask(Member member, String request, Consumer<byte[]> done) {
        byte[] bytes = Tickets.bytes(request);
        if (request.contains(" ")) {
            member.run(loop -> loop.propose(bytes, done, leader -> {}));
        } else {
            Runnable serve = () -> done.accept(member.tickets.query(bytes));
            member.run(loop -> loop.read(ReadPolicy.LINEARIZABLE, serve, leader -> {}));
        }
    }
}
