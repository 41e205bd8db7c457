package dev.keelraft.groups.compare;

import static dev.keelraft.groups.compare.Options.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The library, in JVMs with the given options. A side whose name ends with {@code -tls} uses TLS. */
final class KeelSide implements Side {
    /** A member must create so many groups within an election timeout. */
    private static final int GROUPS_PER_ORDER = 250;

    private final String name;
    private final List<String> options = new ArrayList<>(List.of("-Xmx1g"));
    private final String java;
    private final String firstClassPath;
    private String version = "";

    KeelSide(String name, String java, List<String> options, String firstClassPath) {
        this.name = name;
        this.java = java.contains(File.separator) ? absolute(java) : java;
        this.options.addAll(options);
        this.firstClassPath = firstClassPath;
        for (String path : paths(firstClassPath).toList()) {
            require(Files.exists(Path.of(path)), "invalid class path of " + name + ": " + path + " does not exist");
        }
    }

    private static Stream<String> paths(String classPath) {
        return Stream.of(classPath.split(File.pathSeparator, -1))
                .filter(path -> !path.isEmpty())
                .map(KeelSide::absolute);
    }

    private static String absolute(String path) {
        return Path.of(path).toAbsolutePath().toString();
    }

    @Override
    public String name() {
        return name;
    }

    /** Starts the JVM once, so that a wrong option is reported before any other side has run. */
    @Override
    public boolean build(Path home) throws IOException {
        Process process = jvm("-version")
                .directory(home.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException("the JVM of " + name + " does not start with " + options + ": " + output.strip());
        }
        version = output.replaceFirst("(?s).* version \"([^\"]+)\".*", "$1").strip();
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

    private boolean usesTls() {
        return name.endsWith("-tls");
    }

    @Override
    public ProcessBuilder member(int id, Setup setup, Path home) {
        String classPath = Stream.concat(paths(firstClassPath), paths(System.getProperty("java.class.path")))
                .collect(Collectors.joining(File.pathSeparator));
        return jvm("-cp", classPath, KeelMember.class.getName(), Integer.toString(id));
    }

    private ProcessBuilder jvm(String... arguments) {
        // A compiler's thread must stay, because Linux reports its processor time only while it exists.
        List<String> command = new ArrayList<>(List.of(java, "-XX:-UseDynamicNumberOfCompilerThreads"));
        for (String store :
                usesTls() ? List.of("-Djavax.net.ssl.keyStore", "-Djavax.net.ssl.trustStore") : List.<String>of()) {
            command.addAll(List.of(store + "=keys", store + "Password=secret"));
        }
        command.addAll(options);
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command);
    }

    @Override
    public boolean keepsProcesses() {
        return true;
    }

    @Override
    public List<String> creation(int groups) {
        List<String> orders = new ArrayList<>();
        for (int first = 0; first < groups; first += GROUPS_PER_ORDER) {
            orders.add("create " + first + " " + Math.min(groups, first + GROUPS_PER_ORDER));
        }
        return orders;
    }

    @Override
    public String describe(Setup setup) {
        return "JDK " + version + " with `" + String.join(" ", options) + "`"
                + (firstClassPath.isEmpty() ? "" : ", and classes from `" + firstClassPath + "`");
    }
}
