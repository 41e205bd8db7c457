package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import dev.keelraft.example.Main;
import dev.keelraft.testsupport.Await;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kubernetes on this server, with {@code -Dkeel.kubernetes}. */
@Timeout(3600)
class KubernetesTest {
    private static final String MAPS = "/api/v1/namespaces/default/configmaps";

    @TempDir
    private Path directory = Path.of("");

    @BeforeEach
    void needsItsOption() {
        assumeTrue(Boolean.getBoolean("keel.kubernetes"), "skipped: runs with -Dkeel.kubernetes");
    }

    private static void need(String program) {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(place -> Files.isExecutable(Path.of(place, program))),
                "skipped: " + program + " is not on the PATH");
    }

    private static String map(String name, String value) {
        return "{\"metadata\":{\"name\":\"" + name + "\"},\"data\":{\"value\":\"" + value + "\"}}";
    }

    private static String metadata(JsonObject object, String name) {
        return object.getAsJsonObject("metadata").get(name).getAsString();
    }

    @Test
    void an_api_server_accepts_the_manifest_of_keel_host() throws Exception {
        need("kube-apiserver");
        String page = Files.readString(Path.of("../host/docs/how-to/kubernetes.md"));
        String[] objects = page.replaceAll("(?s).*```yaml\\R(.*?)```.*", "$1").split("---\\R", -1);
        List<String> paths = List.of(
                "/api/v1/namespaces/default/services",
                "/api/v1/namespaces/default/configmaps",
                "/apis/policy/v1/namespaces/default/poddisruptionbudgets",
                "/apis/apps/v1/namespaces/default/statefulsets");
        assertThat(objects).hasSameSizeAs(paths);
        try (TestCluster cluster = new TestCluster(directory, 1, 8 << 20).startAll();
                ApiServer api = new ApiServer(directory, cluster.clientUrls())) {
            Await.that(
                    "Kubernetes",
                    () -> api.codeOf("GET", "/readyz", "") == 200 && api.codeOf("POST", MAPS, map("first", "")) == 201);
            for (int i = 0; i < objects.length; i++) {
                String path = paths.get(i) + "?fieldValidation=Strict";
                assertThat(api.codeOf("POST", path, objects[i].replace("metadata: {", "metadata: {unknown: 1, ")))
                        .isEqualTo(400);
                assertThat(metadata(api.call("POST", path, objects[i]), "name")).startsWith("bank");
            }
        }
    }

    @Test
    void an_api_server_loses_no_write_and_no_event_when_the_leader_stops() throws Exception {
        need("kube-apiserver");
        try (TestCluster cluster = new TestCluster(directory, 3, 8 << 20).startAll();
                ApiServer api = new ApiServer(directory, cluster.clientUrls())) {
            Await.that(
                    "Kubernetes",
                    () -> api.codeOf("GET", "/readyz", "") == 200 && api.codeOf("POST", MAPS, map("first", "")) == 201);
            String begin = metadata(api.call("GET", MAPS, ""), "resourceVersion");
            List<String> names = IntStream.range(0, 40).mapToObj(i -> "map" + i).toList();

            try (Stream<JsonObject> events = api.watch(MAPS + "?watch=1&resourceVersion=" + begin)) {
                int leader = cluster.awaitLeader();
                for (String name : names) {
                    if (name.equals("map20")) {
                        cluster.stop(leader);
                    }
                    // A conflict says that an attempt without an answer was executed.
                    Await.that(name, () -> Set.of(201, 409).contains(api.codeOf("POST", MAPS, map(name, "1"))));
                }
                cluster.start(leader);

                assertThat(events.limit(names.size()).map(event -> metadata(event.getAsJsonObject("object"), "name")))
                        .containsExactlyElementsOf(names);
            }

            JsonObject page = api.call("GET", MAPS + "?limit=30", "");
            api.call("DELETE", MAPS + "/map9", "");
            for (int i = 0; i < 40; i++) {
                api.call("PUT", MAPS + "/first", map("first", i + "x".repeat(500_000)));
            }
            assertThat(api.call("GET", MAPS + "?limit=30&continue=" + metadata(page, "continue"), "")
                            .getAsJsonArray("items"))
                    .as("the second page, as it was at the first")
                    .hasSize(11);
        }
    }

    /** With {@code -Dkeel.kubernetes.store=etcd} they run on that program. */
    @Test
    void the_storage_tests_of_kubernetes_pass() throws Exception {
        assertPassed(runStorageTests("-skip"));
    }

    /** That test gives each request a fixed time, which a busy machine can miss. Only that failure is tried again. */
    @Test
    void the_test_of_the_compactor_passes_on_a_slow_machine_too() throws Exception {
        GoRun run = runStorageTests("-run");
        for (int attempt = 1; attempt < 10 && run.output.contains(": No waiters"); attempt++) {
            run = runStorageTests("-run");
        }
        assertPassed(run);
    }

    private record GoRun(Path log, String output, int exitCode) {}

    /** Runs only {@code TestCompact}, or all others. */
    private GoRun runStorageTests(String runOrSkip) throws Exception {
        need("go");
        String server = String.join(
                "\n",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx1g",
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                Main.class.getName(),
                "server");
        Path log = Path.of("target", runOrSkip.equals("-run") ? "kubernetes-compactor.log" : "kubernetes-storage.log");
        ProcessBuilder go = new ProcessBuilder(
                        "go",
                        "test",
                        "-v",
                        "-count=1",
                        "-timeout=50m",
                        runOrSkip + "=^TestCompact$",
                        "k8s.io/apiserver/pkg/storage/etcd3")
                .directory(new File("src/test/kubernetes"))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        go.environment().put("KEEL_STORE", System.getProperty("keel.kubernetes.store", server));

        int exitCode = go.start().waitFor();

        return new GoRun(log, new String(Files.readAllBytes(log), StandardCharsets.UTF_8), exitCode);
    }

    private static void assertPassed(GoRun run) {
        List<String> results = run.output
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("--- "))
                .toList();
        assertThat(results).as("see %s", run.log).isNotEmpty().noneMatch(line -> line.startsWith("--- FAIL"));
        assertThat(run.exitCode).as("see %s", run.log).isZero();
    }
}
