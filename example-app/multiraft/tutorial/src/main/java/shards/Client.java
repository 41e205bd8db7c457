package shards;

import java.net.*;
import java.net.http.*;

/** Sends one request. Arguments: "get KEY" or a command, and the HTTP ports of the processes from 1 on. */
public final class Client {
    private static final int GROUPS = 16;

    public static void main(String[] args) throws Exception {
        String key = (args[0] + " ").split(" ", 3)[1];
        boolean isRead = args[0].startsWith("get ");
        String path = (isRead ? "/read/" : "/write/") + Math.floorMod(key.hashCode(), GROUPS);
        HttpRequest.Builder request = HttpRequest.newBuilder()
                .POST(HttpRequest.BodyPublishers.ofString(isRead ? key : args[0]))
                .timeout(java.time.Duration.ofSeconds(10));
        HttpClient http = HttpClient.newHttpClient();
        for (int attempt = 0, process = 1; attempt < 100; Thread.sleep(10 * attempt++)) {
            request.uri(URI.create("http://127.0.0.1:" + args[process] + path));
            process = process % (args.length - 1) + 1;
            try {
                var answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
                if (answer.statusCode() == 200) {
                    System.out.println(args[0] + ": " + answer.body());
                    return;
                } else if (answer.statusCode() == 421) {
                    process = Integer.parseInt(answer.body());
                } else if (answer.statusCode() != 503 && !isRead) { // A repeated write could be applied twice.
                    throw new IllegalStateException(answer.body());
                }
            } catch (ConnectException e) {
                // The process is down, and has not received the request.
            }
        }
        throw new IllegalStateException("no process serves " + path + ": create the group, and start a majority");
    }
}
