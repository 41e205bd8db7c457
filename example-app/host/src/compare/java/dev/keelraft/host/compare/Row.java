package dev.keelraft.host.compare;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One kind of load.
 *
 * @param size the bytes of a command; 0 for linearizable reads
 */
record Row(int groups, int size, int inFlight) {
    private static final Pattern NAME = Pattern.compile("(?:(\\d+):)?(read|\\d+K?)x(\\d+)");

    /** Reads a name such as {@code 128x64}, {@code 16Kx64}, {@code readx64}, or {@code 48:128x1024} for 48 groups. */
    static Row of(String name) {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches() || Integer.parseInt(parts.group(3)) > Member.MAX_IN_FLIGHT) {
            throw new IllegalArgumentException("a row is like 128x64, 16Kx64, readx64 or 48:128x1024, and not " + name);
        }
        String size = parts.group(2).replace("read", "0");
        return new Row(
                parts.group(1) == null ? 1 : Integer.parseInt(parts.group(1)),
                Integer.parseInt(size.replace("K", "")) * (size.endsWith("K") ? 1024 : 1),
                Integer.parseInt(parts.group(3)));
    }

    @Override
    public String toString() {
        String what = size == 0 ? "reads" : size % 1024 == 0 ? size / 1024 + " KiB" : size + " B";
        return (groups > 1 ? groups + " groups, " : "")
                + what
                + String.format(Locale.ROOT, ", %,d in flight", inFlight);
    }
}
