package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.keelraft.testsupport.Await;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** One run of the tool. */
record Call(int exitCode, String out, String err) {
    /** Runs the tool with some arguments, and types a text. */
    static Call typing(String input, Object... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exitCode = KeelTool.run(
                new BufferedReader(new StringReader(input)),
                new PrintWriter(out, true),
                new PrintWriter(err, true),
                Stream.of(arguments).map(String::valueOf).toArray(String[]::new));
        return new Call(exitCode, out.toString(), err.toString());
    }

    static Call of(Object... arguments) {
        return typing("", arguments);
    }

    /** Repeats a command that may time out on a busy machine, such as a leadership transfer. */
    static void untilSuccess(Supplier<Call> command) {
        Await.value("a command of the tool; its errors are in the log", Duration.ofMillis(200), () -> {
            Call call = command.get();
            System.err.print(call.err);
            return call.exitCode == 0 ? Optional.of(call) : Optional.empty();
        });
    }

    Call succeeded() {
        assertThat(exitCode).as(err).isZero();
        return this;
    }

    void failed(int expectedCode, String cause) {
        assertThat(err).contains(cause).doesNotContain("\tat ");
        assertThat(exitCode).as(err).isEqualTo(expectedCode);
    }

    List<JsonObject> rows() {
        return out.isEmpty()
                ? List.of()
                : JsonParser.parseString(out).getAsJsonArray().asList().stream()
                        .map(JsonElement::getAsJsonObject)
                        .toList();
    }

    /** Returns a column of the JSON. */
    List<String> column(String name) {
        return rows().stream()
                .map(row -> row.get(name).isJsonNull() ? "" : row.get(name).getAsString())
                .toList();
    }
}
