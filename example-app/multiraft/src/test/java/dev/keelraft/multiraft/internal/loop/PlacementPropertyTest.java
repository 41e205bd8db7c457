package dev.keelraft.multiraft.internal.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Sampled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Operators move, lose and replace members at random, under load and with faults. */
@Sampled
class PlacementPropertyTest {
    @Example
    void each_excuse_has_its_sentence_in_the_manual() throws IOException {
        for (Excuse excuse : Excuse.values()) {
            assertThat(Files.readString(Path.of(excuse.page)).contains(excuse.sentence))
                    .as("%s has: %s", excuse.page, excuse.sentence)
                    .isTrue();
        }
    }

    /** The member has missed its removal, and reaches only its leader. */
    @Example
    void a_new_term_alone_does_not_make_a_process_ready() {
        new RandomMoves(331094).run();
    }

    /** The forwarder's window shrinks only at the end of its overload's first election timeout. */
    @Example
    void an_overload_lasts_while_the_shrunken_window_has_a_backlog() {
        new RandomMoves(-3779870433426603795L).run();
    }

    @Property(tries = 100)
    void no_write_is_lost_no_read_is_stale_and_each_answer_is_true(@ForAll Random random) {
        long seed = random.nextLong();
        try {
            new RandomMoves(seed).run();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("new RandomMoves(" + seed + "L).run() fails", e);
        }
    }
}
