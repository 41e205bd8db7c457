package dev.keelraft.testkit;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.teavm.jso.JSExport;

/** What the page's script calls. There is one visit at a time. */
public final class Playground {
    private static final String GROUP = "group-";

    private static Visit visit = new Visit(Stories.all().get(0), false);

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

    /**
     * Begins a story.
     *
     * @param name its name, or {@code group-N} for a group of N members that belongs to the visitor
     * @param likeEtcd whether the members behave like those of etcd's library in the point that the story is about
     * @param done what was done in it, see {@link #done}
     * @throws IllegalArgumentException if there is no such story or no such action
     */
    @JSExport
    public static void open(String name, boolean likeEtcd, String done) {
        Story story = name.startsWith(GROUP)
                ? Stories.group(Integer.parseInt(name.substring(GROUP.length())))
                : Stories.named(name);
        visit = new Visit(story, likeEtcd);
        visit.repeat(done);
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

    /**
     * Runs the simulator, and returns the records as a JSON array.
     *
     * @param options names and values as in an address, {@code seed=17&members=3}; see {@link SeedRun}
     */
    @JSExport
    public static String simulate(String options) {
        Map<String, String> values = new LinkedHashMap<>();
        for (String option : options.split("&", -1)) {
            int sign = option.indexOf('=');
            if (sign > 0) {
                values.put(option.substring(0, sign), option.substring(sign + 1));
            }
        }
        return "[" + SeedRun.of(values).recording() + "]";
    }
}
