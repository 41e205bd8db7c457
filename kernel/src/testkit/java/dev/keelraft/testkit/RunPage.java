package dev.keelraft.testkit;

import dev.keelraft.Storage;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.SoftState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.LongFunction;

/**
 * Builds the playground's page for one run of any simulator. Report the events to it in chronological order. Times are
 * in milliseconds. Each record is one line of JSON; {@code recording.js} reads them.
 */
public final class RunPage {
    /** The most records that are kept; a violation is recorded all the same. */
    private static final int MAX_RECORDS = 500_000;

    /**
     * What the page shows of a member.
     *
     * @param applied the index up to which it has applied its log
     * @param durable the index up to which its log is durable
     * @param state {@code UP}, {@code DOWN}, {@code PAUSED} or {@code STALLED}
     */
    public record Look(
            HardState hardState, SoftState softState, long applied, long durable, String state, ConfState members) {}

    /** The last recorded state and log of a member. */
    private static final class Shown {
        private String state = "";
        private long first = 1;
        private long last;

        /** The terms of the entries from index 1 on; those before {@link #first} are outdated. */
        private final List<Long> terms = new ArrayList<>();

        long term(long index) {
            return terms.get((int) index);
        }
    }

    private final StringBuilder lines = new StringBuilder();
    private final Map<Long, Shown> shown = new HashMap<>();
    private String links = "";
    private int records;
    private int messages;

    /** Begins an empty page. */
    public RunPage() {}

    /**
     * Returns the page as one HTML file, which opens at the violation if there is one.
     *
     * @param title plain text
     * @param about plain text for the end of the page
     */
    public String html(String title, String about) {
        return Page.of(title, about, records());
    }

    /** Returns the records as elements of a JSON array. */
    String records() {
        return lines.toString();
    }

    /** Forgets the records so far. */
    void forget() {
        lines.setLength(0);
        records = 0;
    }

    boolean isFull() {
        return records >= MAX_RECORDS;
    }

    // ---------------------------------------------------------------- events

    /** Marks something that is done to a member, or with 0 to the group. */
    public void action(long at, long member, String text) {
        mark(Recording.Mark.ACTION, at, at, member, text);
    }

    /** Marks a broken rule. */
    public void violation(long at, long member, String text) {
        mark(Recording.Mark.VIOLATION, at, at, member, text);
    }

    void mark(Recording.Mark mark, long at, long until, long member, String text) {
        if (!isFull() || mark == Recording.Mark.VIOLATION) {
            begin(mark.name(), at);
            number("until", until);
            number("member", member);
            text("text", text);
            end();
        }
    }

    /** Records that a message was sent, and returns its number. */
    public int sent(long at, long arrival, Message message) {
        messages++;
        if (!isFull()) {
            begin("MESSAGE", at);
            number("until", arrival);
            number("number", messages);
            number("member", message.from());
            number("other", message.to());
            text("type", message.type().name());
            number("term", message.term());
            text("text", MessageText.of(message));
            end();
        }
        return messages;
    }

    void lost(long at, int number) {
        if (!isFull()) {
            begin("LOST", at);
            number("number", number);
            end();
        }
    }

    // ---------------------------------------------------------------- states

    /** Records which links between members are cut, if that has changed. */
    public void links(long at, Collection<Long> members, BiPredicate<Long, Long> isCut) {
        StringBuilder cut = new StringBuilder();
        for (long from : members) {
            for (long to : members) {
                if (from != to && isCut.test(from, to)) {
                    cut.append(cut.length() == 0 ? "" : " ")
                            .append(from)
                            .append('>')
                            .append(to);
                }
            }
        }
        if (!links.contentEquals(cut)) {
            links = cut.toString();
            begin("CUT", at);
            text("links", links);
            end();
        }
    }

    boolean hasCuts() {
        return !links.isEmpty();
    }

    /**
     * Records the log of a member, if it has changed. This reads only the terms of its entries.
     *
     * @param texts returns a few characters for the entry at an index
     */
    public void log(long at, long member, Storage log, LongFunction<String> texts) {
        Shown known = shown.computeIfAbsent(member, id -> new Shown());
        long first = log.firstIndex();
        long last = log.lastIndex();
        if (first == known.first && last == known.last && (last < first || log.term(last) == known.term(last))) {
            return;
        }
        long from = Math.min(last, known.last) + 1;
        while (from > Math.max(first, known.first) && log.term(from - 1) != known.term(from - 1)) {
            from--;
        }
        from = Math.max(from, first);
        begin("LOG", at);
        number("member", member);
        number("first", first);
        number("from", from);
        lines.append(",\"entries\":[");
        while (known.terms.size() <= last) {
            known.terms.add(0L);
        }
        for (long index = from; index <= last; index++) {
            known.terms.set((int) index, log.term(index));
            lines.append(index == from ? "[" : ",[").append(log.term(index)).append(',');
            quote(texts.apply(index));
            lines.append(']');
        }
        lines.append(']');
        end();
        known.first = first;
        known.last = last;
    }

    /** Records the state of a member, if it has changed. */
    public void state(long at, long member, Look look) {
        Shown known = shown.computeIfAbsent(member, id -> new Shown());
        int begin = lines.length();
        number("commit", look.hardState.commit());
        number("applied", look.applied);
        number("durable", look.durable);
        number("term", look.hardState.term());
        number("vote", look.hardState.catchUpIndex() > 0 ? 0 : look.hardState.vote());
        number("lead", look.softState.lead());
        text("role", look.softState.role().name());
        text("state", look.state);
        text("members", MessageText.of(look.members));
        String state = lines.substring(begin);
        lines.setLength(begin);
        if (!state.equals(known.state)) {
            known.state = state;
            begin("STATE", at);
            number("member", member);
            lines.append(state);
            end();
        }
    }

    /** Records that a member is permanently gone. */
    public void gone(long at, long member) {
        shown.remove(member);
        begin("GONE", at);
        number("member", member);
        end();
    }

    // ---------------------------------------------------------------- JSON

    private void begin(String kind, long at) {
        records++;
        lines.append(lines.length() == 0 ? "" : ",\n")
                .append("{\"kind\":\"")
                .append(kind)
                .append('"');
        number("at", at);
    }

    private void end() {
        lines.append('}');
    }

    private void number(String name, long value) {
        lines.append(",\"").append(name).append("\":").append(value);
    }

    private void text(String name, String value) {
        lines.append(",\"").append(name).append("\":");
        quote(value);
    }

    private void quote(String text) {
        lines.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            // A "<" could end the script element that surrounds the recording.
            if (c == '"' || c == '\\' || c == '<' || c < ' ') {
                lines.append("\\u00").append(Character.forDigit(c >> 4, 16)).append(Character.forDigit(c & 15, 16));
            } else {
                lines.append(c);
            }
        }
        lines.append('"');
    }
}
