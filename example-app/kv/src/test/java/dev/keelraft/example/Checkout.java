package dev.keelraft.example;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/** The files of the repository, for the tests of its pages. */
final class Checkout {
    static final Path ROOT =
            Path.of(System.getProperty("basedir", ""), "../..").toAbsolutePath().normalize();

    private static final Pattern BLOCK = Pattern.compile(
            "(?:^Save this as `([^`]+)`:\n\n)?^```(\\w+)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

    /** A code block of a page. The file is empty unless the page tells the reader to save the block. */
    record Block(String file, String language, String content) {}

    private Checkout() {}

    static String version() throws IOException {
        return read(ROOT.resolve("pom.xml")).split("</?revision>", -1)[1];
    }

    static List<Block> blocksOf(String page) throws IOException {
        return BLOCK.matcher(read(ROOT.resolve(page)))
                .results()
                .map(block -> new Block(Objects.requireNonNullElse(block.group(1), ""), block.group(2), block.group(3)))
                .toList();
    }

    /** Returns the cells of the first table after a heading, without the table's head, backquotes and emphasis. */
    static List<List<String>> tableOf(String page, String heading) throws IOException {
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

    static String read(Path file) throws IOException {
        return Files.readString(file).replace("\r\n", "\n");
    }
}
