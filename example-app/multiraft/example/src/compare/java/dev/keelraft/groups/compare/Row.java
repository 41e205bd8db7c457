package dev.keelraft.groups.compare;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One thing to measure. The last three components describe a load, in which 0 bytes means reads. */
record Row(int groups, Kind kind, int bytes, int inFlight, Spread spread) {
    enum Kind {
        /** A load at full speed, after the warm-up. */
        LOAD,
        /** A load at half of the rate that the side has at full speed. */
        HALF,
        /** A load at full speed on new processes. */
        FRESH,
        /** Writes at half of what a {@link Line} can carry. */
        LINE_HALF,
        /** Writes at twice what a {@link Line} can carry. */
        LINE_TWICE,
        IDLE,
        MEMORY,
        KILL
    }

    /** Which groups get the requests of a load, and at which process. */
    enum Spread {
        EVEN("", ""),
        SKEWED("s", ", skewed"),
        /** Each process makes a third of the requests for each group. Only for reads. */
        ALL_PROCESSES("a", " at all processes");

        private final String letter;
        private final String words;

        Spread(String letter, String words) {
            this.letter = letter;
            this.words = words;
        }
    }

    private static final int MAX_GROUPS = 20_000;
    private static final int MAX_BYTES = 1 << 16;
    private static final int MAX_IN_FLIGHT = 10_000;

    /** So many that no request waits in the client: on a line, the library must queue it or refuse it. */
    private static final int MAX_IN_FLIGHT_ON_LINE = 100_000;

    private static final Pattern FORM = Pattern.compile(
            "([1-9]\\d{0,8}):(?:(idle|memory|kill)|(read|[1-9]\\d{0,8})x([1-9]\\d{0,8})([sa]?)(?::(half|fresh))?"
                    + "|([1-9]\\d{0,8}):(line-half|line-twice))");

    static Row parse(String text) {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("invalid row '" + text
                    + "': write it as 100:128x3000, 100:128x3000s, 100:readx3000, 100:readx3000a, 100:128x3000:half, 100:128x3000:fresh,"
                    + " 1:4096:line-half, 1:4096:line-twice, 100:idle, 100:memory or 100:kill");
        }
        int groups = atMost(MAX_GROUPS, "groups", parts.group(1), text);
        if (parts.group(2) != null) {
            return new Row(groups, kindOf(parts.group(2)), 0, 0, Spread.EVEN);
        }
        if (parts.group(7) != null) {
            int bytes = atMost(MAX_BYTES, "bytes", parts.group(7), text);
            return new Row(groups, kindOf(parts.group(8)), bytes, MAX_IN_FLIGHT_ON_LINE, Spread.EVEN);
        }
        int bytes = parts.group(3).equals("read") ? 0 : atMost(MAX_BYTES, "bytes", parts.group(3), text);
        int inFlight = atMost(MAX_IN_FLIGHT, "requests in flight", parts.group(4), text);
        Kind kind = parts.group(6) == null ? Kind.LOAD : kindOf(parts.group(6));
        Spread spread = Stream.of(Spread.values())
                .filter(each -> each.letter.equals(parts.group(5)))
                .findAny()
                .orElseThrow();
        if (spread == Spread.ALL_PROCESSES && bytes > 0) {
            throw new IllegalArgumentException("invalid row '" + text + "': only reads run at all processes");
        }
        return new Row(groups, kind, bytes, inFlight, spread);
    }

    private static Kind kindOf(String word) {
        return Kind.valueOf(word.toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    private static int atMost(int max, String unit, String digits, String row) {
        int value = Integer.parseInt(digits);
        if (value > max) {
            throw new IllegalArgumentException("invalid row '" + row + "': use at most " + max + " " + unit);
        }
        return value;
    }

    /** Returns whether the sides take turns in this row, after their warm-up. */
    boolean hasTurns() {
        return kind == Kind.LOAD || kind == Kind.HALF || isOnLine();
    }

    boolean isOnLine() {
        return kind == Kind.LINE_HALF || kind == Kind.LINE_TWICE;
    }

    /** Returns how many of these writes the line can carry in a second. */
    double lineCapacity() {
        return Line.capacity(groups) / bytes;
    }

    /** Returns how many writes become due in a second on the line. */
    double lineRate() {
        return lineCapacity() * (kind == Kind.LINE_HALF ? 0.5 : 2);
    }

    /** Returns the cluster that this row needs. */
    Side.Setup setup() {
        return new Side.Setup(
                groups, kind == Kind.KILL ? Side.Purpose.KILLS : isOnLine() ? Side.Purpose.LINE : Side.Purpose.LOADS);
    }

    /** Returns the row that measures the capacity for this load. */
    Row atFullSpeed() {
        return new Row(groups, Kind.LOAD, bytes, inFlight, spread);
    }

    /** Returns the load in words. */
    String title() {
        String request = bytes == 0 ? "reads" : bytes % 1024 == 0 ? bytes / 1024 + " KiB" : bytes + " B";
        if (isOnLine()) {
            return request + (kind == Kind.LINE_HALF ? ", half of the link" : ", twice the link");
        }
        return request + spread.words + ", " + Figures.of(inFlight) + " in flight"
                + (kind == Kind.HALF ? ", half" : "");
    }

    @Override
    public String toString() {
        if (isOnLine()) {
            return groups + ":" + bytes + (kind == Kind.LINE_HALF ? ":line-half" : ":line-twice");
        }
        String load = ":" + (bytes == 0 ? "read" : Integer.toString(bytes)) + "x" + inFlight + spread.letter;
        return groups
                + (inFlight == 0 ? "" : load)
                + (kind == Kind.LOAD ? "" : ":" + kind.name().toLowerCase(Locale.ROOT));
    }
}
