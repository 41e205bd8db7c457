package dev.keelraft.multiraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.keelraft.multiraft.PlantedStore.Mistake;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class StateCheckTest {
    private static final StateCheck CHECK = StateCheck.of(
            random -> new byte[] {(byte) ((random.nextInt(4) == 0 ? 'A' : 'a') + random.nextInt(5))}, random ->
                    new byte[] {(byte) ('a' + random.nextInt(6))});

    enum Kind {
        HEAP,
        DISK
    }

    @Sampled
    @ParameterizedTest
    @EnumSource
    void a_correct_store_passes(Kind kind) {
        assertThat(failures(
                        CHECK.withInvariant(state -> state.apply(new byte[] {'a'})[0] != '-'),
                        kind,
                        Mistake.NONE,
                        Runs.of(2, 10)))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "HEAP, CHANGES_COMMAND",
        "DISK, CHANGES_COMMAND",
        "HEAP, REUSES_RESULT",
        "DISK, REUSES_RESULT",
        "HEAP, SHARES_RESULTS"
    })
    void a_store_may_change_the_arrays_that_the_library_copies(Kind kind, Mistake habit) {
        assertThat(failures(CHECK, kind, habit, 1)).isEmpty();
    }

    static Stream<Arguments> pooledCalls() {
        return Runs.rows(
                2,
                arguments(Kind.HEAP, "capture"),
                arguments(Kind.DISK, "flush"),
                arguments(Kind.HEAP, "writeTo"),
                arguments(Kind.HEAP, "decode"),
                arguments(Kind.HEAP, "query"),
                arguments(Kind.DISK, "capture"),
                arguments(Kind.DISK, "writeTo"),
                arguments(Kind.DISK, "decode"),
                arguments(Kind.DISK, "query"),
                arguments(Kind.DISK, "delete"),
                arguments(Kind.DISK, "estimatedBytes"));
    }

    @Sampled
    @ParameterizedTest
    @MethodSource("pooledCalls")
    void a_store_may_refuse_a_call_while_its_only_connection_is_in_use(Kind kind, String call) {
        PlantedStore store = new PlantedStore(Mistake.NONE);
        store.pooledCall = call;

        for (long seed = 1; seed <= 3; seed++) {
            run(CHECK.withInvariant(state -> state.apply(new byte[] {'a'})[0] != '-'), kind, store, seed);
        }

        assertThat(store.refusals).isPositive();
        assertThat(store.open).isZero();
    }

    @Test
    void a_database_may_refuse_a_deleted_name_and_needs_only_two_captures() {
        PlantedStore store = new PlantedStore(Mistake.NONE);
        store.refusesDeletedNames = true;

        run(CHECK, Kind.DISK, store, 1);

        assertThat(store.refusals).isPositive();
        assertThat(store.maxCaptures).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({
        "HEAP, NO_CAPTURE, capture() must return",
        "DISK, NO_CAPTURE, capture() must return",
        "HEAP, THROWS, apply() must return a result",
        "HEAP, NULL_RESULT, apply() must return a result",
        "HEAP, NOT_DETERMINISTIC, equal commands must",
        "HEAP, QUERY_WRITES, query() must change nothing",
        "HEAP, LATE_CAPTURE, a capture must keep",
        "HEAP, PARTIAL_CAPTURE, a capture must",
        "HEAP, SWALLOWS_FAILURE, install() must",
        "HEAP, SHARED_BY_GROUP, a new state must be empty",
        "HEAP, STAGE_INSTALLS, stage() must",
        "HEAP, DISCARD_ERASES, discard() must",
        "HEAP, INSTALL_MERGES, install() must",
        "DISK, SHARES_RESULTS, a command must see",
        "DISK, QUERY_WRITES, query() must change nothing",
        "DISK, LATE_CAPTURE, a capture must keep",
        "DISK, TRUSTS_AVAILABLE, a capture must restore",
        "DISK, SWALLOWS_FAILURE, load() must throw",
        "DISK, SHARED_BY_GROUP, a new state must be empty",
        "DISK, NO_FLUSH, flush() must make",
        "DISK, INDEX_APART, apply() must store all changes and the index",
        "DISK, FIRST_INDEX, lastIndex() must",
        "DISK, LOAD_WITHOUT_INDEX, lastIndex() must",
        "DISK, BLIND_BATCH, a command must see",
        "DISK, NO_NAMES, names() must",
        "DISK, NAMES_NEED_INDEX, names() must return a partly loaded",
        "DISK, NO_DELETE, delete() must",
        "DISK, DELETES_NEIGHBOUR, delete() must",
        "DISK, NEGATIVE_SIZE, estimatedBytes() must"
    })
    @LongRun
    void most_runs_name_the_duty_that_a_mistake_breaks(Kind kind, Mistake mistake, String duty) {
        List<String> failures = failures(CHECK, kind, mistake, 3);
        assertThat(failures)
                .as("%s", failures)
                .filteredOn(message -> message.startsWith(duty))
                .hasSizeGreaterThan(1);
    }

    @ParameterizedTest
    @EnumSource
    void a_false_invariant_fails_although_a_true_one_follows(Kind kind) {
        StateCheck check = CHECK.withInvariant(state -> state.apply(new byte[] {'a'})[0] != '2')
                .withInvariant(state -> true);
        assertThat(failures(check, kind, Mistake.NONE, 1))
                .singleElement()
                .asString()
                .startsWith("the invariant must hold");
    }

    @Test
    void a_seed_repeats_its_failure() {
        assertThat(failures(CHECK, Kind.DISK, Mistake.INDEX_APART, 2))
                .isNotEmpty()
                .isEqualTo(failures(CHECK, Kind.DISK, Mistake.INDEX_APART, 2));
    }

    @Test
    void a_power_loss_that_throws_leaves_nothing_open() {
        PlantedStore store = new PlantedStore(Mistake.NONE);
        StateCheck.PowerLoss<Database> failing = (database, directory, random) -> {
            throw new IOException("no log");
        };
        assertThatThrownBy(() -> CHECK.check(store::openDatabase, failing, 1))
                .hasMessageContainingAll("power loss", "no log");
        assertThat(store.open).isZero();
    }

    /** Also asserts that each failure names its seed, and that no run leaves anything behind. */
    static List<String> failures(StateCheck check, Kind kind, Mistake mistake, int runs) {
        List<String> messages = new ArrayList<>();
        for (long seed = 1; seed <= runs; seed++) {
            PlantedStore store = new PlantedStore(mistake);
            try {
                run(check, kind, store, seed);
            } catch (AssertionError failure) {
                assertThat(failure).hasMessageEndingWith("(seed " + seed + ")");
                messages.add(failure.getMessage());
            }
            assertThat(store.open).isZero();
            assertThat(store.journals.keySet()).noneMatch(Files::exists);
        }
        return messages;
    }

    private static void run(StateCheck check, Kind kind, PlantedStore store, long seed) {
        switch (kind) {
            case HEAP -> check.check(store::newMachine, seed);
            case DISK ->
                check.check(store::openDatabase, (journal, directory, random) -> journal.losePower(random), seed);
        }
    }
}
