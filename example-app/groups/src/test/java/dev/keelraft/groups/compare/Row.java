package dev.keelraft.groups.compare;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One thing to measure. The last three components describe a load, in which 0 bytes means reads. */
record Row(int groups, Kind kind, int bytes, int inFlight, boolean isSkewed) {
    enum Kind {
        LOAD,
        IDLE,
        MEMORY,
        KILL
    }

    private static final int MAX_GROUPS = 20_000;
    private static final int MAX_BYTES = 1 << 16;
    private static final int MAX_IN_FLIGHT = 10_000;
    private static final Pattern FORM =
            Pattern.compile("([1-9]\\d{0,8}):(?:(idle|memory|kill)|(read|[1-9]\\d{0,8})x([1-9]\\d{0,8})(s?))");

    static Row parse(String text) {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("invalid row '" + text
                    + "': write it as 100:128x3000, 100:128x3000s, 100:readx3000, 100:idle, 100:memory or 100:kill");
        }
        int groups = atMost(MAX_GROUPS, "groups", parts.group(1), text);
        if (parts.group(2) != null) {
            return new Row(groups, Kind.valueOf(parts.group(2).toUpperCase(Locale.ROOT)), 0, 0, false);
        }
        int bytes = parts.group(3).equals("read") ? 0 : atMost(MAX_BYTES, "bytes", parts.group(3), text);
        int inFlight = atMost(MAX_IN_FLIGHT, "requests in flight", parts.group(4), text);
        return new Row(groups, Kind.LOAD, bytes, inFlight, !parts.group(5).isEmpty());
    }

    private static int atMost(int max, String unit, String digits, String row) {
        int value = Integer.parseInt(digits);
        if (value > max) {
            throw new IllegalArgumentException("invalid row '" + row + "': use at most " + max + " " + unit);
        }
        return value;
    }

    /** Returns the load in words. */
    String title() {
        String request = bytes == 0 ? "reads" : bytes % 1024 == 0 ? bytes / 1024 + " KiB" : bytes + " B";
        return request + (isSkewed ? ", skewed" : "") + ", " + Figures.of(inFlight) + " in flight";
    }

    @Override
    public String toString() {
        String load = (bytes == 0 ? "read" : Integer.toString(bytes)) + "x" + inFlight + (isSkewed ? "s" : "");
        return groups + ":" + (kind == Kind.LOAD ? load : kind.name().toLowerCase(Locale.ROOT));
    }
}
