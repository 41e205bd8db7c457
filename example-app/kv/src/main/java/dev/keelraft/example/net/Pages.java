package dev.keelraft.example.net;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Answers requests over HTTP. It is called on a thread of the network, and must not wait. */
public interface Pages {
    /**
     * An answer.
     *
     * @param code of HTTP
     * @param type of the content
     */
    record Page(int code, String type, String text) {
        /** Returns an answer of plain text. */
        public static Page of(int code, String text) {
            return new Page(code, "text/plain; charset=utf-8", text);
        }
    }

    /**
     * Returns the answer to a request, whose body is ignored.
     *
     * @param method such as GET
     * @param query the values of the parameters, by their names
     */
    CompletableFuture<Page> answer(String method, String path, Map<String, List<String>> query);
}
