package dev.keelraft.pages;

import static dev.keelraft.testsupport.Checkout.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;

/**
 * Compares all pages (*.md) of the repository with its files: links to files and headings, and the classes, members and constants
 * that the pages name in backquotes.
 */
class DocumentationTest {
    private static final Pattern CODE_BLOCK = Pattern.compile("^```.*?^```$", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern CODE = Pattern.compile("`([^`\n]+)`");
    private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)#\\s]*)(?:#([^)\\s]+))?\\)");
    private static final Pattern HEADING = Pattern.compile("^#+ (.+)$", Pattern.MULTILINE);

    /** A class, perhaps with nested classes and a member: {@code RawNode}, {@code RaftConfig.Builder.preVote}. */
    private static final Pattern CLASS =
            Pattern.compile("(?<![\\w.*/-])([A-Z]\\w*[a-z]\\w*)((?:\\.[A-Za-z]\\w*)*)(?![\\w*=])");

    private static final Pattern CONSTANT = Pattern.compile("(?<![\\w-])[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+(?![\\w*])");
    private static final Pattern GRADLE_DEPENDENCY = Pattern.compile("'dev\\.keelraft:[\\w-]+:([^']+)'");

    private final List<Path> files = filesOf(ROOT);
    private final Map<String, List<Path>> filesByName =
            files.stream().collect(Collectors.groupingBy(file -> String.valueOf(file.getFileName())));
    private final List<Path> pages =
            files.stream().filter(file -> file.toString().endsWith(".md")).toList();
    private final Map<Path, Set<String>> declared = new HashMap<>();
    private final Set<String> constants = new HashSet<>();

    @Test
    void pages_name_only_what_exists() throws IOException {
        assertThat(pages).contains(ROOT.resolve("README.md"), ROOT.resolve("kernel/docs/host.md"));
        List<String> problems = new ArrayList<>();
        for (Path page : pages) {
            problems.addAll(problems(page, Files.readString(page, UTF_8)));
        }
        assertThat(problems).isEmpty();
    }

    @Test
    void dependencies_in_pages_have_the_version_of_the_build() throws IOException {
        List<String> named = new ArrayList<>();
        for (Path page : pages) {
            // The tutorial has a whole POM, which TutorialTest checks.
            if (!page.endsWith("tutorial.md")) {
                named.addAll(elements("version", page));
                GRADLE_DEPENDENCY
                        .matcher(Files.readString(page, UTF_8))
                        .results()
                        .forEach(dependency -> named.add(dependency.group(1)));
            }
        }
        assertThat(Set.copyOf(named)).containsExactlyElementsOf(elements("revision", ROOT.resolve("pom.xml")));
    }

    private static List<String> elements(String name, Path file) throws IOException {
        return Pattern.compile("<" + name + ">(.*?)</")
                .matcher(Files.readString(file, UTF_8))
                .results()
                .map(element -> element.group(1))
                .toList();
    }

    @Test
    void each_kind_of_mistake_is_found() throws IOException {
        String page = """
                # A page
                [right](kernel/README.md#packages), [gone](kernel/GONE.md), [no such heading](kernel/README.md#gone), [here](#a-page)
                `RawNode.propose(bytes)`, `RaftConfig.Builder`, `LOG_LOSS`, `IllegalStateException`, `m1.keel`, `-Dkeel.sim.seconds`
                `RawNode.gone`, `GoneNode`, `LOG_GONE`
                ```
                GoneNode in an example
                ```
                """;

        assertThat(problems(ROOT.resolve("README.md"), page))
                .containsExactly(
                        "README.md: no file kernel/GONE.md",
                        "README.md: no heading kernel/README.md#gone",
                        "README.md: no member RawNode.gone",
                        "README.md: no class GoneNode",
                        "README.md: no constant LOG_GONE");
    }

    private List<String> problems(Path page, String text) throws IOException {
        List<String> problems = new ArrayList<>();
        String prose = CODE_BLOCK.matcher(text).replaceAll("");
        for (MatchResult link : LINK.matcher(prose).results().toList()) {
            Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
            if (!Files.exists(target)) {
                if (!isLeftOut(target)) {
                    problems.add("no file " + link.group(1));
                }
            } else if (link.group(2) != null
                    && !headings(target.equals(page) ? text : Files.readString(target, UTF_8))
                            .contains(link.group(2))) {
                problems.add("no heading " + link.group(1) + "#" + link.group(2));
            }
        }
        for (MatchResult code : CODE.matcher(prose).results().toList()) {
            for (MatchResult name : CLASS.matcher(code.group(1)).results().toList()) {
                checkClass(name.group(1), name.group(2), problems);
            }
            for (MatchResult name : CONSTANT.matcher(code.group(1)).results().toList()) {
                if (!constants().contains(name.group())) {
                    problems.add("no constant " + name.group());
                }
            }
        }
        return problems.stream()
                .map(problem -> ROOT.relativize(page) + ": " + problem)
                .toList();
    }

    /** Returns whether a file belongs to keel-host or the servers, and this checkout has only the core. */
    private static boolean isLeftOut(Path file) {
        Path name = ROOT.relativize(file.normalize());
        return !Files.exists(ROOT.resolve("example-app/pom.xml"))
                && name.startsWith("example-app")
                && !Files.exists(ROOT.resolve(name.subpath(0, Math.min(2, name.getNameCount()))));
    }

    /** Returns the anchors that GitHub gives to the headings of a page. */
    private static List<String> headings(String text) {
        String prose = CODE_BLOCK.matcher(text).replaceAll("");
        return HEADING.matcher(prose)
                .results()
                .map(heading -> heading.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w\\- ]", "")
                        .replace(' ', '-'))
                .toList();
    }

    private void checkClass(String name, String members, List<String> problems) throws IOException {
        List<Path> sources = filesByName.getOrDefault(name + ".java", List.of());
        if (sources.isEmpty()) {
            if (!isOfJdk(name)) {
                problems.add("no class " + name);
            }
        } else if (!members.isEmpty()) {
            List<String> wanted = List.of(members.substring(1).split("\\.", -1));
            for (Path source : sources) {
                if (!declared.containsKey(source)) {
                    declared.put(source, declaredIn(source));
                }
                if (declared.getOrDefault(source, Set.of()).containsAll(wanted)) {
                    return;
                }
            }
            problems.add("no member " + name + members);
        }
    }

    private static boolean isOfJdk(String name) {
        try {
            Class.forName("java.lang." + name);
            return true;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    /** Returns the names of all classes, methods, fields and record components that a source file declares. */
    private static Set<String> declaredIn(Path source) throws IOException {
        Set<String> names = new HashSet<>();
        TreeScanner<Void, Void> declarations = new TreeScanner<>() {
            @Override
            public Void visitClass(ClassTree tree, Void unused) {
                names.add(tree.getSimpleName().toString());
                return super.visitClass(tree, null);
            }

            @Override
            public Void visitMethod(MethodTree tree, Void unused) {
                names.add(tree.getName().toString());
                return null;
            }

            @Override
            public Void visitVariable(VariableTree tree, Void unused) {
                names.add(tree.getName().toString());
                return null;
            }
        };
        var compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager manager = compiler.getStandardFileManager(null, Locale.ROOT, UTF_8)) {
            JavacTask task = (JavacTask)
                    compiler.getTask(null, manager, null, List.of(), null, manager.getJavaFileObjects(source));
            for (CompilationUnitTree unit : task.parse()) {
                declarations.scan(unit, null);
            }
        }
        return names;
    }

    /** Returns the words in capitals of the product's sources, of its examples and of the build. */
    private Set<String> constants() throws IOException {
        if (constants.isEmpty()) {
            List<Path> all = new ArrayList<>(files);
            all.add(ROOT.resolve(".ci/parent/pom.xml"));
            for (Path file : all) {
                boolean isMain = file.toUri().getPath().matches(".*/src/(main|example|testkit)/java/.*\\.java");
                if (isMain || file.endsWith("pom.xml")) {
                    CONSTANT.matcher(Files.readString(file, UTF_8))
                            .results()
                            .forEach(word -> constants.add(word.group()));
                }
            }
        }
        return constants;
    }

    /** Returns the files of the repository, without what a build makes. */
    private static List<Path> filesOf(Path root) {
        List<Path> found = new ArrayList<>();
        try {
            Files.walkFileTree(root, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                    String name = String.valueOf(directory.getFileName());
                    return name.equals("target") || (name.startsWith(".") && !name.equals(".github"))
                            ? FileVisitResult.SKIP_SUBTREE
                            : FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    found.add(file);
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return List.copyOf(found);
    }
}
