package dev.keelraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import net.jqwik.api.Example;

/** Tests that each planted fault of the core still fits the sources. {@link MutantsMain} tests whether the faults are found. */
class MutantCatalogTest {
    private final Path root = Checkout.ROOT;
    private final List<Mutant> mutants;

    MutantCatalogTest() throws IOException {
        mutants = MutantCatalog.read(root);
    }

    @Example
    void every_mutant_fits_the_sources_and_names_tests_that_exist() throws IOException {
        assertThat(MutantCatalog.problems(root, mutants)).isEmpty();
    }

    @Example
    void each_reason_why_a_mutant_does_not_fit_is_found() throws IOException {
        List<Mutant> wrong = MutantCatalog.read("a.txt", """
                mutant 1: all is wrong
                breaks: DU
                caught by: simulation, GoneTest
                file: wal/src/main/java/module-info.java
                -gone();
                +other();
                file: kernel/src/main/java/module-info.java
                -gone();
                +other();
                """.lines().toList());

        assertThat(String.join("\n", MutantCatalog.problems(root, wrong)))
                .contains("0 times", "several modules", "names the simulation", "GoneTest");
    }

    @Example
    void the_core_has_no_mutant_of_keel_host_or_a_server() {
        assertThat(mutants)
                .allMatch(mutant -> mutant.module()
                        .matches("kernel|proto|wal(/testkit)?|example-app/(map|loop|multiraft)(/testkit|/example)?"));
    }

    @Example
    void every_mutant_is_read() {
        assertThat(mutants)
                .extracting(Mutant::number)
                .containsAll(IntStream.rangeClosed(1, 122).boxed().toList());
        assertThat(mutants).hasSizeGreaterThanOrEqualTo(180);
    }

    @Example
    void an_edit_replaces_whole_lines_whatever_their_indentation() {
        Edit edit = new Edit("A.java", List.of("if (a) {", "b();"), List.of("if (c) {", "b();"));
        assertThat(edit.applyTo(List.of("{", "    if (a) {", "        b();", "    }", "}")))
                .containsExactly("{", "if (c) {", "b();", "    }", "}");
    }

    @Example
    void an_edit_whose_lines_are_missing_is_refused() {
        Edit edit = new Edit("A.java", List.of("a();"), List.of("b();"));
        assertThatThrownBy(() -> edit.applyTo(List.of("a(1);", "b();")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("0 times");
    }

    @Example
    void an_edit_with_two_places_is_refused() {
        Edit edit = new Edit("A.java", List.of("a();"), List.of("b();"));
        assertThatThrownBy(() -> edit.applyTo(List.of("a();", "  a();")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("2 times");
    }

    @Example
    void an_edit_that_changes_nothing_is_refused() {
        Edit edit = new Edit("A.java", List.of("a();"), List.of("  a();"));
        assertThatThrownBy(() -> edit.applyTo(List.of("a();")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("changes nothing");
    }

    @Example
    void an_invalid_line_is_refused_with_its_number() {
        assertThatThrownBy(() -> MutantCatalog.read("a.txt", List.of("mutant 1: one", "broke: it")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("a.txt, line 2");
    }

    @Example
    void numbers_and_ranges_choose_among_the_mutants_of_a_module() {
        assertThat(MutantsMain.chosen(mutants, "kernel", "17,3-5, 301"))
                .extracting(Mutant::number)
                .containsExactly(3, 4, 5, 17);
        assertThat(MutantsMain.chosen(mutants, "wal", ""))
                .allMatch(mutant -> mutant.module().equals("wal"));
    }
}
