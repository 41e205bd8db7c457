package dev.keelraft.groups.compare;

import static dev.keelraft.groups.compare.Options.require;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** keel-multiraft, or keel-loop if the name of the side has the word {@code loop}. The words {@code tls}, {@code forward} and {@code watch} change how it is used. */
final class KeelSide implements Side {
    /** A member must create so many groups within an election timeout. */
    private static final int GROUPS_PER_ORDER = 250;

    private final String name;
    private final Jvm jvm;
    private final String firstClassPath;

    KeelSide(String name, String java, List<String> options, String firstClassPath) {
        this.name = name;
        require(!isLoop() || !(usesTls() || watches()), "invalid side '" + name + "': keel-loop has no tls or watch");
        jvm = new Jvm(java, 1, options);
        this.firstClassPath = firstClassPath;
        for (String path : paths(firstClassPath).toList()) {
            require(Files.exists(Path.of(path)), "invalid class path of " + name + ": " + path + " does not exist");
        }
    }

    private static Stream<String> paths(String classPath) {
        return Stream.of(classPath.split(File.pathSeparator, -1))
                .filter(path -> !path.isEmpty())
                .map(path -> Path.of(path).toAbsolutePath().toString());
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public boolean build(Path home) throws IOException {
        jvm.check(name, home);
        if (usesTls()) {
            List<String> keytool = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
            keytool.addAll(List.of(
                    "-genkeypair -keyalg EC -dname CN=keel -ext san=ip:127.0.0.1 -keystore keys -storepass secret"
                            .split(" ")));
            if (new ProcessBuilder(keytool)
                            .directory(home.toFile())
                            .start()
                            .onExit()
                            .join()
                            .exitValue()
                    != 0) {
                throw new IOException("cannot create the certificate of " + name + " with " + keytool);
            }
        }
        return true;
    }

    private boolean isLoop() {
        return hasWord("loop");
    }

    private boolean usesTls() {
        return hasWord("tls");
    }

    @Override
    public boolean forwards() {
        return hasWord("forward");
    }

    @Override
    public Optional<String> whyNot(Row row) {
        if (isLoop() && (row.groups() > 1 || row.kind() == Row.Kind.KILL)) {
            return Optional.of("it runs one group, and is not restarted");
        }
        return forwards() && row.isOnLine()
                ? Optional.of("the capacity of the line does not count forwarded commands")
                : Optional.empty();
    }

    private boolean watches() {
        return hasWord("watch");
    }

    private boolean hasWord(String word) {
        return List.of(name.split("-", -1)).contains(word);
    }

    @Override
    public ProcessBuilder member(int id, Setup setup, Path home) {
        List<String> properties = new ArrayList<>();
        if (usesTls()) {
            for (String store : List.of("-Djavax.net.ssl.keyStore", "-Djavax.net.ssl.trustStore")) {
                properties.addAll(List.of(store + "=keys", store + "Password=secret"));
            }
        }
        List<String> classPath = Stream.concat(paths(firstClassPath), paths(System.getProperty("java.class.path")))
                .toList();
        return jvm.member(
                properties,
                classPath,
                isLoop() ? "LoopServer" : "KeelServer",
                id,
                List.of("forward=" + forwards(), "watch=" + watches()));
    }

    @Override
    public boolean hasJit() {
        return true;
    }

    @Override
    public List<String> creation(int groups) {
        return Member.creation(groups, GROUPS_PER_ORDER);
    }

    @Override
    public String describe(Setup setup) {
        return jvm
                + (firstClassPath.isEmpty() ? "" : ", and classes from `" + firstClassPath + "`")
                + (forwards() ? "; each process forwards the writes for the groups that it does not lead" : "")
                + (watches() ? "; a listener watches the leaders" : "");
    }
}
