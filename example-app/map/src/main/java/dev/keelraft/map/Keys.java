package dev.keelraft.map;

import static dev.keelraft.map.Refusal.require;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.map.Endpoint.Answer;
import java.net.URLDecoder;

/** Turns the requests for keys into commands and questions of the {@link Store}. */
final class Keys {
    static final int MAX_KEY_BYTES = 1024;
    private static final String PREFIX = "/keys/";
    private static final int HTTP_INSUFFICIENT_STORAGE = 507;

    private Keys() {}

    static Answer serve(Member member, String method, String path, byte[] body) {
        require(
                path.startsWith(PREFIX) && !path.equals(PREFIX) && method.matches("GET|HEAD|PUT"),
                "unknown request " + method + " " + path
                        + ": use GET or PUT /keys/KEY, GET /members, and PUT or DELETE /members/ID");
        String name = path.substring(PREFIX.length());
        byte[] key = decode(name);
        if (!method.equals("PUT")) {
            byte[] value = member.read(key);
            return value.length > 0 ? new Answer(HTTP_OK, value) : new Answer(HTTP_NOT_FOUND, "no such key: " + name);
        }
        require(body.length > 0, "the value is empty: send it with -d VALUE or --data-binary @FILE");
        checkStored(member.write(Store.command(key, body)));
        return Answer.DONE;
    }

    /** Throws the reason if the store has refused a command. */
    static void checkStored(byte[] result) {
        if (result.length > 0) {
            throw new Refusal(HTTP_INSUFFICIENT_STORAGE, new String(result, UTF_8));
        }
    }

    /** Decodes each %XX to one byte. With UTF-8, all invalid sequences would become the same key. */
    private static byte[] decode(String name) {
        byte[] key = URLDecoder.decode(name.replace("+", "%2B"), ISO_8859_1).getBytes(ISO_8859_1);
        require(key.length <= MAX_KEY_BYTES, "the key has " + key.length + " bytes; the limit is " + MAX_KEY_BYTES);
        return key;
    }
}
