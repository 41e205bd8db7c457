package dev.keelraft.mutants;

import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads and checks the files of planted faults. The README in {@code kernel/src/mutants} explains the format. */
final class MutantCatalog {
    private static final Path CORE = Path.of("kernel", "src", "mutants");
    private static final Path HOST_AND_SERVERS = Path.of("example-app", "host", "src", "mutants");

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

    /** Checks that all planted faults fit the sources, also those of keel-host and the servers. */
    public static void main(String[] args) throws IOException {
        List<String> problems = problems(Checkout.ROOT, readAll(Checkout.ROOT));
        problems.forEach(System.err::println);
        System.exit(problems.isEmpty() ? 0 : 1);
    }

    /** Returns what keeps these mutants from being planted or tested. */
    static List<String> problems(Path root, List<Mutant> mutants) throws IOException {
        List<String> problems = new ArrayList<>();
        Map<String, Set<String>> filesOfModules = new HashMap<>();
        for (Mutant mutant : mutants) {
            try {
                mutant.patched(root);
            } catch (IllegalArgumentException | IOException e) {
                problems.add(e.toString());
            }
            if (mutant.edits().stream().map(Edit::module).distinct().count() > 1) {
                problems.add("mutant " + mutant + " changes several modules");
            }
            if (mutant.isForSimulation() && !mutant.module().equals("kernel")) {
                problems.add("mutant " + mutant + " names the simulation, which runs only the kernel's mutants");
            }
            if (!filesOfModules.containsKey(mutant.module())) {
                filesOfModules.put(mutant.module(), fileNames(root.resolve(mutant.module() + "/src")));
            }
            for (String test : mutant.tests()) {
                if (!filesOfModules.get(mutant.module()).contains(test + ".java")) {
                    problems.add("mutant " + mutant + " names the test " + test + ", which its module lacks");
                }
            }
        }
        return problems;
    }

    private static Set<String> fileNames(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.map(file -> String.valueOf(file.getFileName())).collect(Collectors.toSet());
        }
    }

    /**
     * Returns the mutants of the core, ordered by number.
     *
     * @throws IllegalArgumentException if a file is invalid
     */
    static List<Mutant> read(Path root) throws IOException {
        return readFolders(List.of(root.resolve(CORE)));
    }

    /** Returns the mutants of the core and, if the checkout has them, those of keel-host and the servers. */
    static List<Mutant> readAll(Path root) throws IOException {
        return readFolders(Stream.of(CORE, HOST_AND_SERVERS)
                .map(root::resolve)
                .filter(Files::isDirectory)
                .toList());
    }

    private static List<Mutant> readFolders(List<Path> folders) throws IOException {
        List<Mutant> all = new ArrayList<>();
        List<Path> files = new ArrayList<>();
        for (Path folder : folders) {
            try (Stream<Path> listed = Files.list(folder)) {
                listed.filter(path -> path.toString().endsWith(".txt")).sorted().forEach(files::add);
            }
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
