package dev.keelraft.host.internal.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.CommandName;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientCommandsTest {
    private static final long SESSION = 5;

    private final SessionTable clients = new SessionTable(2);
    private final List<String> executed = new ArrayList<>();

    @BeforeEach
    void open() {
        clients.open(SESSION);
    }

    /** The answer of a command is the number of commands so far. */
    private CompletableFuture<byte[]> apply(long number, boolean isOneOfMany, String command) {
        byte[] result = ClientCommands.once(
                clients,
                new CommandName(SESSION, number, number),
                isOneOfMany,
                10,
                ByteBuffer.wrap(command.getBytes(UTF_8)),
                () -> {
                    executed.add(command);
                    return new byte[] {(byte) executed.size()};
                });
        return ClientCommands.answerIn(result, SESSION, number);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_copy_gets_the_answer_of_the_first(boolean isOneOfMany) {
        assertThat(apply(1, isOneOfMany, "a").join()).containsExactly(1);

        assertThat(apply(1, isOneOfMany, "a").join()).containsExactly(1);
        assertThat(executed).containsExactly("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void another_command_does_not_get_the_answer_of_the_first(boolean isOneOfMany) {
        var _ = apply(1, isOneOfMany, "a");

        assertThatThrownBy(apply(1, isOneOfMany, "b")::join)
                .hasMessageContaining("has used the number 1 for another command");
        assertThat(executed).containsExactly("a");
    }

    @Test
    void a_result_that_was_stored_without_a_fingerprint_is_the_answer_to_its_number() {
        clients.executed(new CommandName(SESSION, 1, 1), 9, new byte[] {1, 42});

        assertThat(apply(1, false, "a").join()).containsExactly(42);
    }
}
