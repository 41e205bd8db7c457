package dev.keelraft.testkit;

import dev.keelraft.testkit.internal.UserBytes;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Shows the requests and the answers of a service in a report: by the user's names, or else as their bytes. */
record Names(
        Function<byte[], ? extends @Nullable String> requests, Function<byte[], ? extends @Nullable String> answers) {
    static final Names NONE = new Names(bytes -> null, bytes -> null);

    String request(byte[] bytes) {
        return request(bytes, UserBytes::textOf);
    }

    String request(byte[] bytes, Function<byte[], String> unnamed) {
        return name(requests, bytes).orElseGet(() -> unnamed.apply(bytes));
    }

    String request(ByteBuffer bytes) {
        return request(Replay.bytes(bytes));
    }

    String answer(byte[] bytes) {
        return name(answers, bytes).orElseGet(() -> UserBytes.textOf(bytes));
    }

    /** Shows an answer so that it differs from another one. A name may hide the difference. */
    String answerBeside(ByteBuffer answer, ByteBuffer other) {
        Optional<String> otherName = name(answers, Replay.bytes(other));
        return name(answers, Replay.bytes(answer))
                .filter(name -> !Optional.of(name).equals(otherName))
                .orElseGet(() -> UserBytes.differenceOf(Replay.bytes(answer), Replay.bytes(other)));
    }

    /** The bytes of a fault may be such that they have no name. The report must still show that fault. */
    private static Optional<String> name(Function<byte[], ? extends @Nullable String> names, byte[] bytes) {
        try {
            return Optional.ofNullable(names.apply(bytes.clone()));
        } catch (RuntimeException | AssertionError malformed) {
            return Optional.empty();
        }
    }
}
