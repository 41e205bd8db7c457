package dev.keelraft.testkit;

import java.util.stream.Collectors;
import org.teavm.jso.JSExport;

/** What the page's script calls. There is one visit at a time. */
public final class Playground {
    private static Visit visit = new Visit(Stories.all().get(0), false);

    /** What {@link #opened} returns. */
    private static String opened = "{}";

    private Playground() {}

    /** Does nothing: the compiler to JavaScript wants a program. */
    public static void main(String[] args) {}

    /** Returns the stories as a JSON array. */
    @JSExport
    public static String stories() {
        return Stories.all().stream()
                .map(story -> "{\"name\":\"" + story.name() + "\",\"title\":\"" + story.title() + "\",\"difference\":\""
                        + story.difference() + "\"}")
                .collect(Collectors.joining(",", "[", "]"));
    }

    /** Opens what an {@link Address} names. Returns what is wrong with it, or an empty text. */
    @JSExport
    public static String open(String text) {
        try {
            Address address = Address.parse(text);
            String at = address.at().map(String::valueOf).orElse("null");
            if (address.isSeed()) {
                Report report = SeedRun.of(address.options());
                opened = "{\"at\":" + at + ",\"seed\":\"" + report.seed() + "\",\"hash\":\""
                        + Long.toHexString(report.traceHash()) + "\",\"records\":[" + report.recording() + "]}";
            } else {
                visit = address.visit();
                opened = "{\"at\":" + at + ",\"name\":\"" + visit.story().name() + "\",\"likeEtcd\":"
                        + visit.isLikeEtcd() + "}";
            }
            return "";
        } catch (IllegalArgumentException invalid) {
            return String.valueOf(invalid.getMessage());
        }
    }

    /**
     * Returns what {@link #open} has opened, as a JSON object with the time {@code at}, which may be null. A scenario has a
     * {@code name} and {@code likeEtcd}. A run of the simulator has its {@code seed}, its {@code hash} and all {@code records}.
     */
    @JSExport
    public static String opened() {
        return opened;
    }

    /** Continues up to a time in milliseconds; returns false if the visit has ended at a broken rule. */
    @JSExport
    public static boolean advance(int until) {
        return visit.session().advance(until);
    }

    /** Returns what was recorded since the last call, as a JSON array. */
    @JSExport
    public static String records() {
        return "[" + visit.session().records() + "]";
    }

    /** Does something, see {@link Actions}; returns whether all records begin anew. */
    @JSExport
    public static boolean act(int at, String action) {
        return visit.act(at, action);
    }

    /** Returns what the visitor has done, for the page's address. */
    @JSExport
    public static String done() {
        return visit.done();
    }

    /** Returns a hash of all events of the visit; it is the same on a JVM. */
    @JSExport
    public static String hash() {
        return Long.toHexString(visit.session().cluster().trace().hash());
    }

    /** Returns how many rules the simulator checks. */
    @JSExport
    public static int rules() {
        return Violation.Rule.values().length - 1; // Its hosts make no promise of their own.
    }

    /** Returns after how many steps it has checked them in this visit. */
    @JSExport
    public static int steps() {
        return (int) visit.session().cluster().queue().done();
    }
}
