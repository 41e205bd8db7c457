package dev.keelraft.testkit;

import static dev.keelraft.testkit.Browser.ENTER;
import static dev.keelraft.testkit.Browser.LEFT;
import static dev.keelraft.testkit.Browser.RIGHT;
import static dev.keelraft.testkit.Browser.TAB;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.keelraft.EtcdBehaviour;
import dev.keelraft.testkit.Fault.Kind;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Uses the page that the build has made, as visitors do. It leaves screenshots beside the page. */
@LongRun
class PageTest {
    private static final Path PAGE =
            Path.of(System.getProperty("basedir", ""), "target/playground.html").toAbsolutePath();
    private static final String WITHOUT = "lease_counts_from_heartbeat";

    @TempDir
    private Path directory;

    @SuppressWarnings("NullAway.Init") // The test starts it.
    private Browser browser;

    @Test
    void the_page_needs_no_network() throws IOException {
        assertThat(Files.readString(PAGE))
                .doesNotContainPattern("(src|href)=[\"']|url\\(|@import|fetch\\(|XMLHttpRequest");
    }

    /** One test, because the start of a browser takes longer than each part. */
    @ParameterizedTest
    @EnumSource(Browser.Kind.class)
    void visitors_can_do_everything_and_see_the_same_runs_as_a_jvm(Browser.Kind kind) throws IOException {
        try (Browser started = new Browser(kind, directory.resolve("driver.log"))) {
            browser = started;
            browser.open(PAGE.toUri().toString());
            browser.run("window.errors = []; addEventListener('error', event => errors.push(event.message))");

            aKeyAfterAClickRepeatsNoOtherAction();
            theKeysWorkAfterEachControl();
            theKeyboardAloneKillsAMemberAndCutsALink();
            thePastCanChangeAndARunCanStartAgain();
            aMembersRoleChoosesItAndItsButtonsAreInView(kind);
            spacePausesAtANote();
            anAnswerStandsBesideItsButton(kind);
            aWrongUrlStaysAndIsExplained(kind);
            aSeedShowsItsMembersAndItsVerdict(kind);
            eachScenarioTellsWhatItsEventsShow();

            assertThat(text("errors.join()")).isEmpty();
            aQuestionMarkOpensTheSameRun();
            showsAFailedRunWithoutTheKernel();
        }
    }

    private void aKeyAfterAClickRepeatsNoOtherAction() {
        open("group-3&at=2000");
        click(member(1));
        click(button("Write here"));
        browser.press(" ");
        assertThat(isPlaying()).isFalse();
        browser.press(ENTER);
        assertThat(done()).matches("2000.write:1,\\d+.write:1");

        browser.run("addEventListener('click', event => window.clicks = event.detail)");
        Await.that("the browser takes two clicks for a double click", () -> {
            open("group-3&at=2000");
            click(member(1));
            browser.click(button("Kill the process"), 2);
            return text("clicks").equals("2");
        });
        browser.press(ENTER);
        assertThat(done()).isEqualTo("2000.kill:1");
        assertThat(label(1)).contains("down");
        runTo(9000);
        assertThat(label(2) + label(3)).contains("leader");
    }

    private void theKeysWorkAfterEachControl() {
        for (String control : List.of(byId("speed"), member(2), byId("next"), byId("timeline"), "playground.select")) {
            open("group-3&at=2000");
            if (control.endsWith("select")) {
                browser.run(control + ".focus()"); // A click would open its list, which then takes the keys.
            } else {
                click(control);
            }
            runTo(1500);
            String pace = text(byId("speed") + ".value");

            browser.press(LEFT);
            double before = time();
            assertThat(before).as(control).isLessThan(1500);
            browser.press(RIGHT);
            assertThat(time()).as(control).isGreaterThan(before);
            assertThat(text(byId("speed") + ".value")).as(control).isEqualTo(pace);
            browser.press("+");
            assertThat(Integer.parseInt(text(byId("speed") + ".value"))).isEqualTo(Integer.parseInt(pace) + 1);
            browser.press(" ");
            assertThat(isPlaying()).as(control).isTrue();
            browser.press(" ");
            assertThat(isPlaying()).as(control).isFalse();
            assertThat(text("location.hash")).isEqualTo("#group-3&at=2000");
        }
    }

    private void theKeyboardAloneKillsAMemberAndCutsALink() {
        open("group-3&at=2000");
        browser.run("playground.again.focus()");
        browser.press(TAB, ENTER, TAB, TAB, TAB);
        assertThat(text("document.activeElement.getAttribute('aria-label')")).isEqualTo("Cut the link between 1 and 2");
        browser.press(ENTER, " ");
        assertThat(done()).isEqualTo("2000.cut:1:2");
        assertThat(text("document.activeElement.getAttribute('aria-pressed')")).isEqualTo("true");
        for (int tabs = 0;
                tabs < 20 && !text("document.activeElement.textContent").equals("Kill the process");
                tabs++) {
            browser.press(TAB);
        }
        browser.press(ENTER);
        assertThat(label(1)).contains("down");

        click(button("Repair all links"));
        assertThat(count(".link.cut")).isZero();
    }

    private void thePastCanChangeAndARunCanStartAgain() {
        open("group-3&do=2000.kill:1");
        runTo(1900);
        click(member(1));
        click(button("Cut it off"));
        assertThat(text("location.hash")).isEqualTo("#group-3&do=1900.isolate:1");
        assertThat(count(".link.cut")).isEqualTo(2);
        click("document.querySelector('[data-part=\"1-2\"]')");
        assertThat(count(".link.cut")).isEqualTo(1);

        click(button("Start again"));
        assertThat(text("location.hash")).isEqualTo("#group-3");
        assertThat(count(".link.cut")).isZero();
        assertThat(isPlaying()).isTrue();
    }

    private void aMembersRoleChoosesItAndItsButtonsAreInView(Browser.Kind kind) throws IOException {
        open("group-5&at=2000");
        browser.run("scrollTo(0, 0)");
        screenshot(kind, "group");
        assertThat(List.of("#stage", "#log")).allMatch(this::isVisible);
        click("document.querySelector('.role.leader')");
        browser.run("scrollTo(0, 0)");
        assertThat(done()).isEmpty();
        assertThat(text("playground.player.chosen")).isEqualTo("1");
        screenshot(kind, "member");
        assertThat(List.of("#stage", "#log", "#buttons")).allMatch(this::isVisible);

        click(button("Cut it off"));
        assertThat(text(byId("buttons") + ".textContent"))
                .contains("Connect it")
                .doesNotContain("Cut it off");
        click(member(2));
        assertThat(text(byId("buttons") + ".textContent")).contains("Connect it", "Cut it off");
    }

    private void spacePausesAtANote() {
        open("election");
        browser.run("playground.player.play(true); playground.player.hold(Infinity)");
        browser.press(" ");
        assertThat(isPlaying()).isFalse();
    }

    private void aQuestionMarkOpensTheSameRun() {
        browser.open(PAGE.toUri() + "?seed=17");
        assertThat(text("playground.select.selectedOptions[0].text")).isEqualTo("Simulation, seed 17");
    }

    private void anAnswerStandsBesideItsButton(Browser.Kind kind) throws IOException {
        open("group-5&at=2000");
        click(member(2));
        click(button("Write here"));
        runTo(2100);
        assertThat(text(byId("answer") + ".textContent")).isEqualTo("2 does not accept x=2; it names the leader, 1");
        click(button("Read here"));
        runTo(3000);
        assertThat(text(byId("answer") + ".textContent")).isEqualTo("2 answers x=1");
        assertThat(isVisible("#answer")).isTrue();
        if (!kind.isPhone()) {
            browser.run("scrollTo(0, 0)");
            assertThat(List.of("#answer", "#logs .legend", "#log", "#events li"))
                    .allMatch(this::isVisible);
        }
        assertThat(text("document.documentElement.scrollWidth <= " + kind.width))
                .isEqualTo("true");
        assertThat(text(
                        "[...document.querySelectorAll('button, select, input, [role]')].filter(one => one.checkVisibility()"
                                + " && !one.getAttribute('aria-label') && !one.textContent.trim() && !one.labels?.length)"
                                + ".map(one => one.outerHTML).join()"))
                .as("controls without a name")
                .isEmpty();
        screenshot(kind, "answer");
    }

    private void aWrongUrlStaysAndIsExplained(Browser.Kind kind) throws IOException {
        for (String wrong : List.of("figure8 figure-8", "seed=17% 17%", "election&at=abc 'abc'", "<i>x '<i>x'")) {
            String address = wrong.split(" ", -1)[0];
            open(address);
            assertThat(text(byId("problem") + ".textContent")).contains(wrong.split(" ", -1)[1]);
            assertThat(text("location.hash")).endsWith(address.replace("<i>", ""));
            assertThat(isVisible("#stage")).isFalse();
        }
        screenshot(kind, "problem");
        browser.run("playground.select.value = 'snapshot'; playground.select.onchange()");
        assertThat(text(byId("problem") + ".textContent")).isEmpty();
        assertThat(count(".member")).isEqualTo(3);
    }

    private void aSeedShowsItsMembersAndItsVerdict(Browser.Kind kind) throws IOException {
        for (String address : List.of("seed=17", "seed=-4&faults=0&members=3&clients=1&millis=3000&hosts=careful")) {
            open(address);
            assertThat(text("JSON.parse(kernel.opened()).hash"))
                    .isEqualTo(Long.toHexString(
                            SeedRun.of(Address.parse(address).options()).traceHash()));
            assertThat(count(".member")).isPositive();
            assertThat(text("playground.select.selectedOptions[0].text")).startsWith("Simulation, seed ");
            assertThat(text(byId("rules") + ".textContent")).contains("breaks none");
        }
        screenshot(kind, "seed");
        open("seed=4&millis=6000&faults=400&clients=2&without=READS_FAIL_VISIBLY");
        assertThat(text(byId("violation") + ".textContent")).contains("members must work without errors");
        open(brokenSeed());
        assertThat(text(byId("violation") + ".textContent")).contains("linearizability");
        assertThat(text(byId("rules") + ".textContent")).isEmpty();
    }

    private void eachScenarioTellsWhatItsEventsShow() {
        for (Story story : Stories.all()) {
            checkScenario(story, story.name());
            if (!story.difference().isEmpty()) {
                checkScenario(story, story.name() + "&etcd");
            }
        }
        open("lost-write&etcd&at=5000");
        assertThat(text(byId("violation") + ".textContent")).contains("leader completeness", "lacks x=1");
        assertThat(text("playground.notes.lastChild.offsetHeight <= playground.notes.clientHeight"))
                .isEqualTo("true");
        open("joint-change&at=5000");
        assertThat(text("[...document.querySelectorAll('td')].map(one => one.title).join()"))
                .contains("9: no command");
    }

    private void checkScenario(Story story, String address) {
        open(address + "&at=10000");
        Session session = new Session(story, address.endsWith("&etcd"));
        session.advance(10_000);
        assertThat(text("kernel.hash()"))
                .isEqualTo(Long.toHexString(session.cluster().trace().hash()));

        List<JsonObject> notes = objects("playground.recording.marks.filter(mark => mark.kind === 'NOTE')");
        List<JsonObject> events = objects("recentEvents(playground.recording, 10000, Infinity)");
        List<String> claims = Claims.BY_ADDRESS.getOrDefault(address, List.of());
        assertThat(notes).as(address).hasSameSizeAs(claims).hasSize(count("#notes li"));
        for (int i = 0; i < notes.size(); i++) {
            long from = i == 0 ? 0 : timeOf(notes.get(i - 1));
            long to = i + 1 == notes.size() ? Long.MAX_VALUE : timeOf(notes.get(i + 1));
            String[] claim = claims.get(i).split(" -> ", -1);
            assertThat(notes.get(i).get("text").getAsString()).contains(claim[0]);
            assertThat(events.stream()
                            .filter(event -> timeOf(event) >= from && timeOf(event) <= to)
                            .map(event -> event.get("text").getAsString())
                            .collect(Collectors.joining("\n")))
                    .as("%s: %s", address, claim[0])
                    .contains(claim[1].split("; ", -1));
        }
    }

    private void showsAFailedRunWithoutTheKernel() throws IOException {
        Path picture = directory.resolve("picture.html");
        Files.writeString(
                picture, SeedRun.of(Address.parse(brokenSeed()).options()).picture());

        browser.open(picture.toUri().toString());

        assertThat(text(byId("violation") + ".textContent")).contains("Broken rule: linearizability");
        assertThat(count(".member")).isPositive();
        assertThat(count(".hit")).isZero();
    }

    // The page

    /** Opens an address at the lowest speed, so that little happens between two steps of a test. */
    private void open(String address) {
        browser.run("const opened = new Promise(done => addEventListener('hashchange', done, {once: true}));"
                + " history.replaceState(null, '', '#other'); location.hash = '" + address + "'; await opened;"
                + " playground.player.setPace(2); playground.player.play(false)");
    }

    private void runTo(int millis) {
        browser.run("const {player} = playground; player.play(false); player.source.advance(" + millis
                + "); player.seek(" + millis + ")");
    }

    private void click(String element) {
        browser.click(element, 1);
    }

    private static String byId(String id) {
        return "document.getElementById('" + id + "')";
    }

    private static String member(int id) {
        return "document.querySelector('.member[data-part=\"" + id + "\"] .body')";
    }

    private static String button(String text) {
        return "[...document.querySelectorAll('button')].find(one => one.textContent === '" + text + "')";
    }

    private String label(int id) {
        return text(member(id) + ".parentElement.getAttribute('aria-label')");
    }

    private String done() {
        return text("location.hash.split('&do=')[1] ?? ''");
    }

    private boolean isPlaying() {
        return browser.run("return playground.player.playing").getAsBoolean();
    }

    private double time() {
        return browser.run("return playground.player.time").getAsDouble();
    }

    /** Returns whether all of an element is in the window, and nothing covers its lower edge. */
    private boolean isVisible(String selector) {
        return browser.run(
                        "const found = document.querySelector('" + selector + "'), box = found.getBoundingClientRect();"
                                + " return box.height > 0 && box.top >= 0 && box.bottom <= innerHeight"
                                + " && found.contains(document.elementFromPoint(box.left + 5, box.bottom - 2))")
                .getAsBoolean();
    }

    private int count(String selector) {
        return browser.run("return document.querySelectorAll('" + selector + "').length")
                .getAsInt();
    }

    private String text(String expression) {
        return browser.run("return String(" + expression + ")").getAsString();
    }

    private List<JsonObject> objects(String expression) {
        return browser.run("return " + expression).getAsJsonArray().asList().stream()
                .map(JsonElement::getAsJsonObject)
                .toList();
    }

    private static long timeOf(JsonObject event) {
        return event.get("at").getAsLong();
    }

    private void screenshot(Browser.Kind kind, String name) throws IOException {
        browser.screenshot(PAGE.resolveSibling(kind + "-" + name + ".png"));
    }

    /** Returns the address of a run that ends with a stale read, because leases last too long in it. */
    private static String brokenSeed() {
        SimulationOptions options = SimulationOptions.defaults()
                .withConfig(EtcdBehaviour.without(WITHOUT))
                .withKinds(EnumSet.of(Kind.ISOLATION, Kind.ONE_WAY, Kind.PAUSE, Kind.PARTITION));
        for (long seed = 1; seed < 1_000; seed++) {
            String address = "seed=" + seed + "&without=" + WITHOUT + "&schedule=" + Simulation.schedule(options, seed);
            Optional<Violation> violation =
                    SeedRun.of(Address.parse(address).options()).violation();
            if (violation.isPresent() && violation.get().rule() == Violation.Rule.LINEARIZABILITY) {
                return address;
            }
        }
        throw new AssertionError("no run breaks the rule");
    }
}
