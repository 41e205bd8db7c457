package dev.keelraft.host.internal.state;

import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalStorage;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Where the logs of one member end. The remaining members exchange this as text before a rescue.
 *
 * @param groups by their ids
 */
public record LogEnds(long cluster, long member, Map<Long, End> groups) {
    private static final Pattern HEAD =
            Pattern.compile("member (\\d{1,20}) of cluster (-?\\d{1,19}), groups: (\\d{1,9})\\.");
    private static final Pattern GROUP =
            Pattern.compile("group (-?\\d{1,19}) ends at (\\d{1,18}) in term (\\d{1,18})\\.");

    /** The last entry of a log. */
    public record End(long term, long index) {
        static final Comparator<End> ORDER = Comparator.comparingLong(End::term).thenComparingLong(End::index);

        @Override
        public String toString() {
            return "ends at " + index + " in term " + term;
        }
    }

    /** Reads the ends of a log that no host uses. */
    public static LogEnds of(Wal wal) {
        Map<Long, End> groups = new TreeMap<>();
        for (long group : wal.groups()) {
            WalStorage storage = wal.storage(group);
            if (storage.lastIndex() > 0) {
                groups.put(group, new End(storage.term(storage.lastIndex()), storage.lastIndex()));
            }
        }
        return new LogEnds(wal.identity().clusterId(), wal.identity().memberId(), groups);
    }

    /** Reads the text of {@link #toString}, with any white space, and with anything around it. */
    public static LogEnds parse(String report) {
        String text = report.replaceAll("[\\s\\p{Z}]+", " ");
        List<MatchResult> heads = HEAD.matcher(text).results().toList();
        Map<Long, End> groups = new TreeMap<>();
        GROUP.matcher(text)
                .results()
                .forEach(found -> groups.put(
                        Long.parseLong(found.group(1)),
                        new End(Long.parseLong(found.group(3)), Long.parseLong(found.group(2)))));
        if (heads.size() != 1 || Integer.parseInt(heads.get(0).group(3)) != groups.size()) {
            throw new IllegalArgumentException(
                    "a report is not the whole text that Rescue.report has returned for one member: \""
                            + text.substring(0, Math.min(text.length(), 100)) + "\"");
        }
        return new LogEnds(
                Long.parseLong(heads.get(0).group(2)),
                Long.parseUnsignedLong(heads.get(0).group(1)),
                groups);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("member " + Long.toUnsignedString(member) + " of cluster " + cluster
                + ", groups: " + groups.size() + ".\n");
        groups.forEach((group, end) -> text.append("group " + group + " " + end + ".\n"));
        return text.toString();
    }
}
