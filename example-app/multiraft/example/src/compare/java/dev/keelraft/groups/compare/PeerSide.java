package dev.keelraft.groups.compare;

import static dev.keelraft.groups.compare.Options.require;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Another Java library. Its election timeouts are hours, so that the pauses between the turns cause no election. */
final class PeerSide implements Side {
    enum Library {
        JRAFT("JraftServer", "jraft-core", 1),

        /** It keeps the newest segments of each group's log on the heap. */
        RATIS("RatisServer", "ratis-server", 2);

        private final String serverClass;
        private final String artifact;
        private final int heapGiB;

        Library(String serverClass, String artifact, int heapGiB) {
            this.serverClass = serverClass;
            this.artifact = artifact;
            this.heapGiB = heapGiB;
        }
    }

    /** Each group has several threads, and its own buffers. */
    private static final int MAX_GROUPS = 100;

    private static final int GROUPS_PER_ORDER = 20;

    /** Native libraries are unpacked among the data, so that a killed process leaves none behind. */
    private static final List<String> PROPERTIES =
            List.of("-Djava.io.tmpdir=data", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");

    private final String name;
    private final Library library;
    private final Jvm jvm;
    private final List<String> settings;
    private List<String> classPath = List.of();
    private String release = "";

    PeerSide(String name, Library library, String java, List<String> options, List<String> settings) {
        this.name = name;
        this.library = library;
        this.settings = settings;
        jvm = new Jvm(java, library.heapGiB, options);
        for (String setting : settings) {
            require(setting.matches("[^=]+=.+"), "invalid setting '" + setting + "' of " + name + ": write NAME=VALUE");
        }
    }

    @Override
    public String name() {
        return name;
    }

    /** The class path has none of Keel's jars, because SOFAJRaft needs other versions of their libraries. */
    @Override
    public boolean build(Path home) throws IOException {
        Path classes = ownClasses();
        Path jars = classes.resolveSibling("libraries");
        if (!Files.isDirectory(jars)) {
            throw new IOException("the side " + name + " needs another build: run Maven with -Ppeers, and use"
                    + " groups.jar and test-classes of example-app/multiraft/example/target/peers");
        }
        List<Path> files;
        try (Stream<Path> listed = Files.list(jars)) {
            files = listed.sorted().toList();
        }
        List<String> releases = files.stream()
                .map(file -> file.getFileName().toString().replace(".jar", ""))
                .filter(file -> file.matches(library.artifact + "-\\d.*"))
                .toList();
        if (releases.size() != 1) {
            throw new IOException(jars + " has the releases " + releases + ": delete it, and run Maven with -Ppeers");
        }
        release = releases.get(0);
        classPath = Stream.concat(Stream.of(classes), files.stream())
                .map(Path::toString)
                .toList();
        jvm.check(name, home);
        return true;
    }

    private static Path ownClasses() throws IOException {
        try {
            return Path.of(PeerSide.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IOException(e);
        }
    }

    @Override
    public Optional<String> whyNot(Row row) {
        if (row.groups() > MAX_GROUPS) {
            return Optional.of("its threads and buffers are set for at most " + MAX_GROUPS + " groups");
        } else if (row.spread() == Row.Spread.ALL_PROCESSES) {
            return Optional.of("its settings are not chosen for reads at followers");
        }
        return row.kind() == Row.Kind.IDLE || row.kind() == Row.Kind.KILL
                ? Optional.of("its timeouts are not those of a real cluster")
                : Optional.empty();
    }

    @Override
    public ProcessBuilder member(int id, Setup setup, Path home) {
        return jvm.member(PROPERTIES, classPath, library.serverClass, id, settings);
    }

    @Override
    public boolean hasJit() {
        return true;
    }

    @Override
    public List<String> creation(int groups) {
        List<String> orders = new ArrayList<>(Member.creation(groups, GROUPS_PER_ORDER));
        orders.add("elect");
        return orders;
    }

    @Override
    public String describe(Setup setup) {
        return release + " on " + jvm + ", and the settings of `" + library.serverClass + "`"
                + (settings.isEmpty() ? "" : " except `" + String.join(" ", settings) + "`");
    }
}
