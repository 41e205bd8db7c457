package dev.keelraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.search.Start;
import dev.keelraft.testsupport.Checkout;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the bounds of each start are wide enough to show a fault. */
@LongRun
class SearchFindsTest {
    @ParameterizedTest(name = "{0}")
    @MethodSource("dev.keelraft.search.Starts#all")
    void each_start_finds_its_planted_fault(Start start) throws IOException, ReflectiveOperationException {
        Path root = Checkout.ROOT;
        Mutant mutant = MutantCatalog.read(root).stream()
                .filter(one -> one.number() == start.fault())
                .findFirst()
                .orElseThrow(() -> new AssertionError("the catalogue has no fault " + start.fault()));
        try (PlantedFault fault = new PlantedFault(root, mutant)) {
            String trace = fault.search(start.name()).orElse("no violation");
            System.out.println(start + " with the fault " + mutant + ": " + trace);
            assertThat(trace).as("%s with the fault %s", start, mutant).startsWith(start.expectedViolation());
        }
    }
}
