package dev.keelraft.testkit;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The part of the page's URL after {@code #}: a scenario with what was done in it, or a seed of the simulator.
 *
 * @param options the parts between the signs {@code &}, by their names in lower case; a part without a value has an empty one
 */
record Address(Map<String, String> options) {
    /** A later time would keep the browser busy for too long. */
    static final long MAX_MILLIS = 3_600_000;

    private static final String FIRST_STORY = "group-5";

    static Address parse(String text) {
        Map<String, String> options = new LinkedHashMap<>();
        for (String part : text.split("&", -1)) {
            int sign = part.indexOf('=');
            String name = (sign < 0 ? part : part.substring(0, sign)).strip().toLowerCase(Locale.ROOT);
            if (!part.isBlank()
                    && options.put(
                                    name,
                                    sign < 0 ? "" : part.substring(sign + 1).strip())
                            != null) {
                throw new IllegalArgumentException("'" + name + "' occurs twice");
            }
        }
        return new Address(options);
    }

    boolean isSeed() {
        return options.containsKey("seed");
    }

    /** Returns the time at which the page opens, if the address names one. */
    Optional<Long> at() {
        return Optional.ofNullable(options.get("at")).map(value -> number("at", value, 0, MAX_MILLIS));
    }

    /** Begins the scenario, and repeats what was done in it. */
    Visit visit() {
        Map<String, String> rest = new LinkedHashMap<>(options);
        String etcd = rest.remove("etcd");
        String done = rest.remove("do");
        rest.remove("at");
        String name = rest.keySet().stream().findFirst().orElse(FIRST_STORY);
        String value = rest.remove(name);
        Story story = Stories.named(value == null || value.isEmpty() ? name : name + "=" + value);
        if (etcd != null && story.difference().isEmpty()) {
            throw new IllegalArgumentException(name + " shows no difference from etcd's library, so remove '&etcd'");
        } else if (etcd != null && !etcd.isEmpty()) {
            throw new IllegalArgumentException("'etcd' takes no value");
        } else if (!rest.isEmpty()) {
            throw new IllegalArgumentException(
                    "unknown option '" + rest.keySet().iterator().next() + "'; a scenario takes etcd, do and at");
        }
        Visit visit = new Visit(story, etcd != null);
        if (done != null) {
            visit.repeat(done);
        }
        return visit;
    }

    /** Returns a number in a range, or throws with the name of its place. */
    static long number(String name, String value, long min, long max) {
        try {
            long number = Long.parseLong(value);
            if (number >= min && number <= max) {
                return number;
            }
        } catch (NumberFormatException invalid) {
            // The message below fits both.
        }
        throw new IllegalArgumentException("invalid value of " + name + ": '" + value + "'; expected a whole number"
                + (min == Long.MIN_VALUE ? "" : " from " + min + " to " + max));
    }
}
