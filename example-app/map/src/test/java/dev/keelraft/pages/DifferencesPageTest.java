package dev.keelraft.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares the overview of the differences from etcd with their constants, their tests and their sections. */
class DifferencesPageTest {
    private static final String PAGE = "kernel/docs/etcd-differences.md";

    private record Row(String purpose, String link, String change, String test) {
        String name() {
            return link.substring(1, link.indexOf(']'));
        }

        boolean changesRule() {
            return change.matches(".*(votes|commits|reads)");
        }
    }

    private final String page = Checkout.read(Checkout.ROOT.resolve(PAGE));
    private final List<Row> rows = new ArrayList<>();

    DifferencesPageTest() throws IOException {
        for (String purpose : List.of("safety", "liveness", "cost")) {
            Checkout.tableOf(PAGE, "For " + purpose)
                    .forEach(cells -> rows.add(new Row(purpose, cells.get(0), cells.get(2), cells.get(3))));
        }
    }

    @Test
    void each_difference_has_one_row_that_links_to_its_section() throws IOException {
        String source = Checkout.read(Checkout.ROOT.resolve("kernel/src/main/java/dev/keelraft/Deviation.java"));
        List<String> links = Pattern.compile("(?m)^    ([A-Z_]+),?$")
                .matcher(source)
                .results()
                .map(name -> "[" + name.group(1) + "](#" + name.group(1).toLowerCase(Locale.ROOT) + ")")
                .toList();
        assertThat(rows).extracting(Row::link).containsExactlyInAnyOrderElementsOf(links);
    }

    @Test
    void the_test_of_a_row_exists_and_names_the_difference() {
        assertThat(rows)
                .allSatisfy(row -> assertThat(
                                Checkout.ROOT.resolve("kernel/src/test/java/dev/keelraft/" + row.test() + ".java"))
                        .content()
                        .withFailMessage("%s does not name %s", row.test(), row.name())
                        .containsPattern("Deviation\\." + row.name() + "\\b"));
    }

    @Test
    void a_difference_that_changes_a_rule_is_bold_and_says_why_it_is_safe() {
        assertThat(rows).filteredOn(Row::changesRule).isNotEmpty().allSatisfy(row -> {
            assertThat(page).contains("| **" + row.change() + "** | `" + row.test() + "` |");
            String section = page.split("### " + row.name() + "\n", -1)[1].split("\n#", -1)[0];
            assertThat(section).contains("**Safety.**");
        });
    }

    @Test
    void the_overview_counts_its_rows() {
        assertThat(page)
                .contains(String.format(
                        Locale.ROOT,
                        "There are %d differences: %d for safety, %d for liveness, and %d for cost. **Review the %d bold",
                        rows.size(),
                        count("safety"),
                        count("liveness"),
                        count("cost"),
                        rows.stream().filter(Row::changesRule).count()));
    }

    private long count(String purpose) {
        return rows.stream().filter(row -> row.purpose().equals(purpose)).count();
    }
}
