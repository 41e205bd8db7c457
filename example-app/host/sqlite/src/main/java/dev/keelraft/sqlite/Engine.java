package dev.keelraft.sqlite;

import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What decides the rows besides the commands: the version of SQLite, and the time zone of the JVM. Libraries such as JDBI
 * convert a LocalDateTime in that zone, before any guard can see it.
 *
 * @param number 8 bits for each of the three parts of the version, 8 for the zone's offset in January in quarters of an
 *     hour, and 32 for a hash of its rules. So two names of one zone have one number
 */
record Engine(ZoneId zone, long number) {
    private static final Instant JANUARY = Instant.parse("2025-01-15T00:00:00Z");
    private static final int QUARTER_SECONDS = (int) TimeUnit.MINUTES.toSeconds(15);

    /** The rules that repeat each year are compared in this one. */
    private static final int LATE_YEAR = 2200;

    private static final int MAX_EXAMPLES = 3;
    private static final int VERSION_BITS = 24;
    private static final Map<Long, String> DESCRIPTIONS = new ConcurrentHashMap<>();

    static Engine of(String sqliteVersion, ZoneId zone) {
        long number = 0;
        for (String part : Stream.of(sqliteVersion.split("\\.", -1)).limit(3).toList()) {
            number = number << Byte.SIZE | Integer.parseInt(part);
        }
        ZoneRules rules = zone.getRules();
        int offset = rules.getOffset(JANUARY).getTotalSeconds();
        number = number << Byte.SIZE | Byte.toUnsignedLong((byte) (offset / QUARTER_SECONDS));
        int hash = Stream.concat(
                        rules.getTransitions().stream(),
                        rules.getTransitionRules().stream().map(rule -> rule.createTransition(LATE_YEAR)))
                .mapToInt(Engine::hashOf)
                .reduce(offset, (sum, next) -> 31 * sum + next);
        return new Engine(zone, number << Integer.SIZE | Integer.toUnsignedLong(hash));
    }

    /* The JDK does not specify the hash code of a transition. */
    private static int hashOf(ZoneOffsetTransition transition) {
        return 31 * Long.hashCode(transition.toEpochSecond())
                + transition.getOffsetAfter().getTotalSeconds();
    }

    static String describe(long number) {
        return DESCRIPTIONS.computeIfAbsent(number, any -> detailsOf(number) + exampleOf(number));
    }

    /* An operator needs a name for -Duser.timezone. */
    private static String exampleOf(long number) {
        return ZoneId.getAvailableZoneIds().stream()
                .sorted(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
                .filter(name -> (of("0.0.0", ZoneId.of(name)).number ^ number) << VERSION_BITS == 0)
                .limit(MAX_EXAMPLES)
                .reduce((names, next) -> names + " or " + next)
                .map(names -> ", such as " + names)
                .orElse("");
    }

    private static String detailsOf(long number) {
        int offset = (byte) (number >>> 32) * QUARTER_SECONDS;
        return String.format(
                Locale.ROOT,
                "SQLite %d.%d.%d and a time zone with %s in January (rules %08x)",
                number >>> 56,
                number >>> 48 & 0xff,
                number >>> 40 & 0xff,
                ZoneId.ofOffset("UTC", ZoneOffset.ofTotalSeconds(offset)),
                (int) number);
    }
}
