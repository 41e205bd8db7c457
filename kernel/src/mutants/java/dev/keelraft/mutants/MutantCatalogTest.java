package dev.keelraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;

/** Tests that each planted fault still fits the sources. {@link MutantsMain} tests whether the faults are found. */
class MutantCatalogTest {
    private final Path root = MutantCatalog.root();
    private final List<Mutant> mutants;

    MutantCatalogTest() throws IOException {
        mutants = MutantCatalog.read(root);
    }

    @Example
    void every_mutants_original_text_is_there_once_and_is_changed() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Mutant mutant : mutants) {
            try {
                mutant.patched(root);
            } catch (IllegalArgumentException | IOException e) {
                broken.add(e.toString());
            }
        }
        assertThat(broken).isEmpty();
    }

    @Example
    void every_mutant_is_read() {
        assertThat(mutants)
                .extracting(Mutant::number)
                .containsAll(IntStream.rangeClosed(1, 122).boxed().toList());
        assertThat(mutants).hasSizeGreaterThanOrEqualTo(180);
    }

    @Example
    void every_mutant_changes_one_module_and_only_those_of_the_kernel_are_for_the_simulation() {
        for (Mutant mutant : mutants) {
            assertThat(mutant.edits().stream().map(Edit::module).distinct()).hasSize(1);
            assertThat(mutant.isForSimulation() && !mutant.module().equals("kernel"))
                    .as("%s", mutant)
                    .isFalse();
        }
    }

    @Example
    void every_named_test_exists() throws IOException {
        for (Mutant mutant : mutants) {
            for (String test : mutant.tests()) {
                try (Stream<Path> files =
                        Files.walk(root.resolve(mutant.module()).resolve("src"))) {
                    assertThat(files.anyMatch(path -> path.endsWith(test + ".java")))
                            .as("%s of %s", test, mutant)
                            .isTrue();
                }
            }
        }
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
