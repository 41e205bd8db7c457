package dev.keelraft.mutants;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Reads the files of {@code kernel/src/mutants}; the README there explains the format. */
final class MutantCatalog {
    private static final Path HERE = Path.of("kernel", "src", "mutants");

    private final List<Mutant> mutants = new ArrayList<>();

    private String title = "";
    private int number;
    private String breaks = "";
    private List<String> caughtBy = List.of();
    private String testedIn = "";
    private String file = "";
    private final List<Edit> edits = new ArrayList<>();
    private final List<String> before = new ArrayList<>();
    private final List<String> after = new ArrayList<>();

    private MutantCatalog() {}

    /** Returns the root of the repository that contains the current directory. */
    static Path root() {
        for (Path at = Path.of("").toAbsolutePath(); at != null; at = at.getParent()) {
            if (Files.isDirectory(at.resolve(HERE))) {
                return at;
            }
        }
        throw new IllegalStateException(
                "the current directory is not in the repository: " + Path.of("").toAbsolutePath());
    }

    /**
     * Returns all mutants, ordered by number.
     *
     * @throws IllegalArgumentException if a file is invalid
     */
    static List<Mutant> read(Path root) throws IOException {
        List<Mutant> all = new ArrayList<>();
        List<Path> files;
        try (Stream<Path> listed = Files.list(root.resolve(HERE))) {
            files = listed.filter(path -> path.toString().endsWith(".txt"))
                    .sorted()
                    .toList();
        }
        for (Path path : files) {
            all.addAll(read(path.getFileName().toString(), Files.readAllLines(path)));
        }
        all.sort((one, other) -> Integer.compare(one.number(), other.number()));
        Set<Integer> numbers = new HashSet<>();
        for (Mutant mutant : all) {
            if (!numbers.add(mutant.number())) {
                throw new IllegalArgumentException("two mutants have the number " + mutant.number());
            }
        }
        return all;
    }

    static List<Mutant> read(String name, List<String> lines) {
        MutantCatalog catalog = new MutantCatalog();
        for (int i = 0; i < lines.size(); i++) {
            try {
                catalog.take(lines.get(i));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(name + ", line " + (i + 1) + ": " + e.getMessage(), e);
            }
        }
        catalog.endOfMutant();
        return catalog.mutants;
    }

    private void take(String line) {
        if (line.isEmpty() || line.startsWith("#") || line.startsWith("note: ") || line.equals("@@")) {
            endOfEdit();
        } else if (line.startsWith("mutant ")) {
            endOfMutant();
            int colon = line.indexOf(": ");
            number = Integer.parseInt(line.substring("mutant ".length(), colon));
            title = line.substring(colon + 2);
        } else if (line.startsWith("breaks: ")) {
            breaks = line.substring("breaks: ".length());
        } else if (line.startsWith("caught by: ")) {
            caughtBy = Arrays.asList(line.substring("caught by: ".length()).split(", ", -1));
        } else if (line.startsWith("tested in: ")) {
            testedIn = line.substring("tested in: ".length());
        } else if (line.startsWith("file: ")) {
            endOfEdit();
            file = line.substring("file: ".length());
        } else if (line.startsWith(" ")) {
            before.add(line.substring(1));
            after.add(line.substring(1));
        } else if (line.startsWith("-")) {
            before.add(line.substring(1));
        } else if (line.startsWith("+")) {
            after.add(line.substring(1));
        } else {
            throw new IllegalArgumentException("invalid line: " + line);
        }
    }

    private void endOfEdit() {
        if (before.isEmpty() && after.isEmpty()) {
            return;
        }
        if (file.isEmpty() || before.isEmpty()) {
            throw new IllegalArgumentException("an edit needs a file and at least one line to replace");
        }
        edits.add(new Edit(file, before, after));
        before.clear();
        after.clear();
    }

    private void endOfMutant() {
        endOfEdit();
        if (!title.isEmpty()) {
            if (edits.isEmpty() || breaks.isEmpty() || caughtBy.isEmpty()) {
                throw new IllegalArgumentException("mutant " + number + " is not complete");
            }
            String module = testedIn.isEmpty() ? edits.get(0).module() : testedIn;
            mutants.add(new Mutant(number, title, breaks, caughtBy, module, edits));
        }
        title = "";
        breaks = "";
        caughtBy = List.of();
        testedIn = "";
        file = "";
        edits.clear();
    }
}
