package dev.keelraft.mutants;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A fault to plant.
 *
 * @param number identifies it in the files of {@code src/mutants}
 * @param title what the fault does, in one line
 * @param breaks the violated rules, and their source
 * @param caughtBy what must find the fault: {@link #SIMULATION}, or the simple names of test classes
 * @param module the folder of the module with those tests
 * @param edits the changes of the sources; at least one
 */
record Mutant(int number, String title, String breaks, List<String> caughtBy, String module, List<Edit> edits) {
    static final String SIMULATION = "simulation";

    Mutant {
        caughtBy = List.copyOf(caughtBy);
        edits = List.copyOf(edits);
    }

    boolean isForSimulation() {
        return caughtBy.contains(SIMULATION);
    }

    /** Returns the test classes that must find the fault. */
    List<String> tests() {
        return caughtBy.stream().filter(name -> !name.equals(SIMULATION)).toList();
    }

    /**
     * Returns the changed files with their new lines, by their paths in the repository.
     *
     * @throws IllegalArgumentException if the sources no longer contain the lines to replace
     */
    Map<String, List<String>> patched(Path root) throws IOException {
        Map<String, List<String>> files = new LinkedHashMap<>();
        for (Edit edit : edits) {
            List<String> source = files.get(edit.file());
            if (source == null) {
                source = Files.readAllLines(root.resolve(edit.file()));
            }
            try {
                files.put(edit.file(), edit.applyTo(source));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("mutant " + number + ": " + e.getMessage(), e);
            }
        }
        return files;
    }

    @Override
    public String toString() {
        return number + " (" + title + ")";
    }
}
