package dev.keelraft.example.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(QuietServers.class)
class FatalErrorsTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final List<Integer> exits = new ArrayList<>();
    private final FatalErrors errors = new FatalErrors(64 << 20, out, exits::add);

    @Test
    void an_error_ends_the_process_with_a_last_line_that_says_what_to_do() {
        errors.uncaughtException(Thread.currentThread(), new OutOfMemoryError("Java heap space"));
        assertThat(exits).containsExactly(6);
        assertThat(out.toString(US_ASCII))
                .startsWith("ERROR ServerCommand: exit code 6: ")
                .contains("java.lang.OutOfMemoryError: Java heap space", "larger heap than 64 MiB", "-Xmx")
                .endsWith("\n")
                .hasLineCount(1);
    }

    @Test
    void an_error_is_found_behind_the_exceptions_that_it_has_caused() {
        Error error = new OutOfMemoryError();
        assertThat(FatalErrors.in(new IllegalStateException("the log has failed", new IOException(error))))
                .isSameAs(error);
        assertThat(ServerFailure.of(new IllegalStateException("the log has failed", error))
                        .kind())
                .isEqualTo(ServerFailure.Kind.FATAL_ERROR);
    }

    @Test
    void an_exception_ends_its_thread_alone() {
        Exception first = new IOException("first");
        first.initCause(new IllegalStateException("second", first));
        errors.uncaughtException(Thread.currentThread(), first);
        errors.uncaughtException(Thread.currentThread(), new StackOverflowError());
        assertThat(exits).isEmpty();
    }

    @Test
    void the_process_ends_once_and_whatever_the_error_says() {
        errors.accept(new OutOfMemoryError("\n\u00fc" + "x".repeat(100_000)));
        errors.accept(new OutOfMemoryError());
        assertThat(exits).containsExactly(6);
        assertThat(out.toString(US_ASCII))
                .contains("OutOfMemoryError: ??xxx")
                .hasLineCount(1)
                .hasSizeLessThan(1000);
    }

    @Test
    void the_process_ends_although_nothing_can_be_written() {
        OutputStream closed = new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException("broken pipe");
            }
        };
        new FatalErrors(1, closed, exits::add).accept(new OutOfMemoryError());
        assertThat(exits).containsExactly(6);
    }
}
