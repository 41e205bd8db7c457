package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** A browser without a window, whose clicks and keys are real ones: see <a href="https://www.w3.org/TR/webdriver2/">WebDriver</a>. */
final class Browser implements AutoCloseable {
    static final String ENTER = "\ue007";
    static final String TAB = "\ue004";
    static final String LEFT = "\ue012";
    static final String RIGHT = "\ue014";

    enum Kind {
        CHROMIUM("chromedriver", 1280, 800),
        CHROMIUM_ON_A_PHONE("chromedriver", 360, 720),
        FIREFOX("geckodriver", 1280, 800);

        final String driver;
        final int width;
        final int height;

        Kind(String driver, int width, int height) {
            this.driver = driver;
            this.width = width;
            this.height = height;
        }

        boolean isPhone() {
            return this == CHROMIUM_ON_A_PHONE;
        }
    }

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Kind kind;
    private final Process driver;
    private String base;

    Browser(Kind kind, Path log) throws IOException {
        Needs.program(kind.driver);
        this.kind = kind;
        int port = Ports.reserve();
        base = "http://127.0.0.1:" + port;
        List<String> command = new ArrayList<>(List.of(kind.driver, "--port=" + port));
        if (kind == Kind.FIREFOX) {
            command.add("--websocket-port=" + Ports.reserve());
        }
        driver = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            Await.that("the driver answers", this::answers);
            JsonElement session = call("POST", "/session", Map.of("capabilities", Map.of("alwaysMatch", options())));
            base += "/session/" + session.getAsJsonObject().get("sessionId").getAsString();
            if (kind == Kind.FIREFOX) {
                int frame = run("return outerHeight - innerHeight").getAsInt();
                call("POST", "/window/rect", Map.of("width", kind.width, "height", kind.height + frame));
            }
        } catch (RuntimeException | AssertionError e) {
            endProcesses();
            throw e;
        }
    }

    private Map<String, Object> options() {
        Map<String, Object> timeouts = Map.of("script", Await.PATIENCE.toMillis());
        if (kind == Kind.FIREFOX) {
            return Map.of("timeouts", timeouts, "moz:firefoxOptions", Map.of("args", List.of("-headless")));
        }
        Map<String, Object> screen =
                Map.of("width", kind.width, "height", kind.height, "touch", kind.isPhone(), "mobile", kind.isPhone());
        List<String> arguments =
                List.of("--headless", "--no-sandbox", "--disable-gpu", "--disable-quic", "--disable-component-update");
        return Map.of(
                "timeouts",
                timeouts,
                "goog:chromeOptions",
                Map.of("args", arguments, "mobileEmulation", Map.of("deviceMetrics", screen)));
    }

    private boolean answers() {
        try {
            return call("GET", "/status", Map.of()).isJsonObject();
        } catch (UncheckedIOException notYet) {
            return false;
        }
    }

    void open(String url) {
        call("POST", "/url", Map.of("url", url));
    }

    /** Runs the body of a function in the page, after the page has drawn what has happened so far. */
    JsonElement run(String script) {
        String drawn = "await new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)));";
        // Firefox shows the constants of the page only to its own eval.
        List<String> function = List.of("(async () => {" + drawn + script + "})()");
        return call("POST", "/execute/sync", Map.of("script", "return window.eval(arguments[0])", "args", function));
    }

    /** Clicks the centre of the element that an expression returns, so many times in quick succession. */
    void click(String element, int times) {
        JsonElement found = run("const found = " + element + "; found.scrollIntoView({block: 'center'}); return found");
        List<Object> steps = new ArrayList<>(List.of(Map.of("type", "pointerMove", "origin", found, "x", 0, "y", 0)));
        for (int i = 0; i < times; i++) {
            steps.add(Map.of("type", "pointerDown", "button", 0));
            steps.add(Map.of("type", "pointerUp", "button", 0));
            steps.add(Map.of(
                    "type", "pause", "duration", times > 1 ? 60 : 0)); // A person's pace: the page draws between.
        }
        String device = kind.isPhone() && times == 1 ? "touch" : "mouse";
        perform(Map.of("type", "pointer", "id", device, "parameters", Map.of("pointerType", device), "actions", steps));
    }

    void press(String... keys) {
        for (String key : keys) {
            List<Object> steps =
                    List.of(Map.of("type", "keyDown", "value", key), Map.of("type", "keyUp", "value", key));
            perform(Map.of("type", "key", "id", "keyboard", "actions", steps));
        }
    }

    private void perform(Map<String, Object> source) {
        call("POST", "/actions", Map.of("actions", List.of(source)));
        call("DELETE", "/actions", Map.of());
        run("");
    }

    void screenshot(Path file) throws IOException {
        Files.write(
                file,
                Base64.getDecoder().decode(call("GET", "/screenshot", Map.of()).getAsString()));
    }

    private JsonElement call(String method, String path, Object body) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(base + path))
                .timeout(Await.PATIENCE)
                .method(
                        method,
                        !method.equals("POST")
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString(new Gson().toJson(body)))
                .build();
        try {
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode())
                    .as("%s: %s", body, response.body())
                    .isEqualTo(200);
            return JsonParser.parseString(response.body()).getAsJsonObject().get("value");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        try (http) {
            call("DELETE", "", Map.of());
        } finally {
            endProcesses();
        }
    }

    private void endProcesses() {
        driver.descendants().forEach(ProcessHandle::destroyForcibly);
        driver.destroyForcibly();
    }
}
