package dev.keelraft.testsupport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The files of the repository, for the tests of its pages. */
public final class Checkout {
    /** The root of the repository, for a test that runs in any of its modules. */
    public static final Path ROOT = root();

    private static final Pattern BLOCK = Pattern.compile(
            "(?:^Save this as `([^`]+)`:\n\n)?^```(\\w+)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

    /** A code block of a page. The file is empty unless the page tells the reader to save the block. */
    public record Block(String file, String language, String content) {}

    private Checkout() {}

    private static Path root() {
        Path module =
                Path.of(System.getProperty("basedir", "")).toAbsolutePath().normalize();
        return Stream.iterate(module, Objects::nonNull, Path::getParent)
                .filter(folder -> Files.isDirectory(folder.resolve("kernel/src/testsupport")))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(module + " is not in the repository"));
    }

    /** Returns the version of all modules. */
    public static String version() throws IOException {
        return read(ROOT.resolve("pom.xml")).split("</?revision>", -1)[1];
    }

    /** Returns the code blocks of a page, whose path is relative to the root. */
    public static List<Block> blocksOf(String page) throws IOException {
        return blocksIn(read(ROOT.resolve(page)));
    }

    /** Returns the code blocks under a heading, up to the next heading of the same level. */
    public static List<Block> blocksOf(String page, String heading) throws IOException {
        Matcher section = Pattern.compile("(?ms)^(#+) " + Pattern.quote(heading) + "$(.*?)(^\\1 |\\z)")
                .matcher(read(ROOT.resolve(page)));
        if (!section.find()) {
            throw new IllegalArgumentException(page + " has no heading " + heading);
        }
        return blocksIn(section.group(2));
    }

    private static List<Block> blocksIn(String text) {
        return BLOCK.matcher(text)
                .results()
                .map(block -> new Block(Objects.requireNonNullElse(block.group(1), ""), block.group(2), block.group(3)))
                .toList();
    }

    /** Returns the cells of the first table after a heading, without the table's head, backquotes and emphasis. */
    public static List<List<String>> tableOf(String page, String heading) throws IOException {
        List<List<String>> rows = read(ROOT.resolve(page))
                .lines()
                .dropWhile(line -> !line.endsWith("# " + heading))
                .dropWhile(line -> !line.startsWith("|"))
                .takeWhile(line -> line.startsWith("|"))
                .skip(2)
                .map(line -> List.of(line.replaceAll("^\\| *|[`*]", "").split(" *\\| *", -1)))
                .toList();
        if (rows.isEmpty()) {
            throw new IllegalArgumentException(page + " has no table under the heading " + heading);
        }
        return rows;
    }

    /** Asserts that the tutorial of a module shows exactly the files of its project, with the version of the build. */
    public static void assertTutorialShowsItsProject(String module) throws IOException {
        Path root = ROOT.resolve(module + "/tutorial");
        Map<Path, String> shown = new TreeMap<>();
        blocksOf(module + "/docs/tutorial.md").stream()
                .filter(block -> !block.file().isEmpty())
                .forEach(block -> shown.put(root.resolve(block.file()), block.content()));
        Map<Path, String> project = new TreeMap<>();
        try (Stream<Path> sources = Files.walk(root.resolve("src"))) {
            for (Path file : Stream.concat(Stream.of(root.resolve("pom.xml")), sources.filter(Files::isRegularFile))
                    .toList()) {
                project.put(file, read(file));
            }
        }
        assertThat(shown).isEqualTo(project);
        assertThat(shown.get(root.resolve("pom.xml"))).contains("<keel.version>" + version() + "<");
    }

    /** Returns the text of a file, with the line ends of Unix. */
    public static String read(Path file) throws IOException {
        return Files.readString(file).replace("\r\n", "\n");
    }
}
