package dev.keelraft.testkit;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The HTML page, in one file, that shows a group: its members, messages and logs at every moment of a recorded run. */
final class Page {
    private Page() {}

    /** Returns the page of a recorded run, which opens at the violated rule. */
    static String of(Report report) {
        return of(
                "Keel simulation, seed " + report.seed(), report.command() + "\n" + report.setup(), report.recording());
    }

    static String of(String title, String about, String recording) {
        return with(title, about, recording, "", file("report.js"));
    }

    /**
     * Returns a page.
     *
     * @param title plain text
     * @param about plain text for the end of the page
     * @param recording what {@link Recording} has written
     * @param style more style sheets
     * @param script what starts the page, after the classes that draw it
     */
    static String with(String title, String about, String recording, String style, String script) {
        String classes =
                file("recording.js") + file("stage.js") + file("logs.js") + file("timeline.js") + file("player.js");
        return file("page.html")
                .replace("%TITLE%", escaped(title))
                .replace("%ABOUT%", escaped(about))
                .replace("%STYLE%", file("page.css") + style)
                .replace("%SCRIPT%", classes + script)
                .replace("%RECORDING%", recording);
    }

    private static String escaped(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;");
    }

    private static String file(String name) {
        try (InputStream in = Page.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalStateException(name + " is missing in the jar");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
