package dev.keelraft.wal.tool.internal;

import dev.keelraft.model.HardState;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.UnreadableEntries;
import dev.keelraft.wal.WalRecord;
import dev.keelraft.wal.WalReport;
import dev.keelraft.wal.WalVerdict;
import java.util.Locale;

/** Formats logs for people. Positions have no separators, so that they can be copied into a command. */
final class Texts {
    private static final int WIDTH = 100;
    private static final int SHOWN = 4;

    private Texts() {}

    // ---------------------------------------------------------------- report

    /** Writes the whole report. */
    static void report(Output out, WalReport report, LogArgument log) {
        field(out, "log", report.directory().toString());
        report.identity().ifPresent(identity -> {
            field(
                    out,
                    "member",
                    "member " + Long.toUnsignedString(identity.member().memberId()) + " of cluster "
                            + log.clusterText(identity.member().clusterId()));
            field(out, "incarnation", identity.incarnation().toString());
            field(out, "created", identity.created() + ", format " + identity.major() + "." + identity.minor());
        });
        report.owner()
                .ifPresent(owner -> field(
                        out,
                        "last opened",
                        "by process " + owner.pid() + " at " + owner.since()
                                + (owner.alive() ? ", which is running" : ", which has stopped")));
        report.mark()
                .ifPresent(mark -> field(
                        out,
                        "durable",
                        "up to position " + mark.durablePosition() + ", batch " + mark.lastBatch() + "; opened "
                                + (mark.bootCount() == 1 ? "once" : mark.bootCount() + " times") + ", "
                                + (mark.closed() ? "closed" : "not closed")));
        out.line("");
        verdict(out, report, log);
        section(out, "Segments", segments(report));
        section(out, "Groups", groups(report));
        section(out, "Snapshots", snapshots(report));
        section(out, "Other files", others(report));
    }

    private static void section(Output out, String title, Table table) {
        out.line("");
        out.line(title);
        if (table.isEmpty()) {
            out.line("  none");
        }
        table.print(out);
    }

    private static Table segments(WalReport report) {
        Table table = new Table("file", ">bytes", ">position", ">end", ">open");
        for (WalReport.SegmentFile segment : report.segments()) {
            table.row(
                    segment.name(),
                    orUnknown(segment.bytes()),
                    orUnknown(segment.position()),
                    orUnknown(segment.endPosition()),
                    orUnknown(segment.bootCount()));
        }
        return table;
    }

    private static Table groups(WalReport report) {
        Table table = new Table(">group", ">term", ">vote", ">commit", ">first index", ">last index", ">last term");
        for (WalReport.GroupLog group : report.groups()) {
            HardState state = group.hardState();
            table.row(
                    Long.toUnsignedString(group.group()),
                    state.term(),
                    vote(state),
                    state.commit(),
                    group.firstIndex(),
                    group.lastIndex(),
                    group.lastTerm());
        }
        return table;
    }

    private static Table snapshots(WalReport report) {
        Table table = new Table(">group", ">index", ">term", "file", ">bytes", "crc32c", "content");
        for (WalReport.SavedState saved : report.snapshots()) {
            table.row(
                    Long.toUnsignedString(saved.group()),
                    saved.index(),
                    saved.term(),
                    saved.file().name(),
                    saved.file().bytes(),
                    hex(saved.file().crc32c()),
                    word(saved.content()));
        }
        return table;
    }

    private static Table others(WalReport report) {
        Table table = new Table("file", ">bytes", "what it is");
        for (WalReport.OtherFile other : report.others()) {
            table.row(escaped(other.name()), orUnknown(other.bytes()), word(other.meaning()));
        }
        return table;
    }

    // ---------------------------------------------------------------- verdict

    /** Writes the verdict on a log, and what to do if the log is damaged. */
    static void verdict(Output out, WalReport report, LogArgument log) {
        WalVerdict verdict = report.verdict();
        wrapped(out, "verdict", verdict.kind() + ": " + verdict.text());
        if (!verdict.file().isEmpty()) {
            field(out, "where", verdict.file() + ", offset " + verdict.offset());
        }
        if (verdict.kind() == WalVerdict.Kind.CORRUPT) {
            damage(out, verdict);
        }
        String label = "unreadable";
        for (UnreadableEntries entries : verdict.unreadable()) {
            field(
                    out,
                    label,
                    group(entries.group()) + "entries " + entries.firstIndex() + " to " + entries.lastIndex() + ", in "
                            + entries.file().getFileName());
            label = "";
        }
        if (costsData(verdict)) {
            cut(out, verdict, log);
        }
        report.identity()
                .filter(identity -> identity.damagedCopy() > 0)
                .ifPresent(identity -> wrapped(
                        out,
                        "note",
                        "copy " + identity.damagedCopy()
                                + " of IDENTITY cannot be read, but the other copy is whole. The next start or"
                                + " repair writes the damaged copy again."));
        report.mark()
                .filter(WalReport.Marked::slotUnreadable)
                .ifPresent(mark -> wrapped(
                        out,
                        "note",
                        "one slot of MARK cannot be read, so the other slot is used. A crash or a damaged disk can"
                                + " cause this. The next start or repair writes the slot again."));
        for (WalReport.SavedState saved : report.snapshots()) {
            if (isBad(saved.content())) {
                wrapped(
                        out,
                        "note",
                        "the snapshot " + saved.file() + " is " + word(saved.content())
                                + ". The next start uses an older snapshot or the log, if they still have the data.");
            }
        }
    }

    static boolean isBad(WalReport.Content content) {
        return content != WalReport.Content.WHOLE && content != WalReport.Content.NOT_READ;
    }

    /** Returns whether a last copy would need a cut. */
    static boolean costsData(WalVerdict verdict) {
        return verdict.kind() == WalVerdict.Kind.CORRUPT
                || !verdict.unreadable().isEmpty();
    }

    private static void damage(Output out, WalVerdict verdict) {
        field(out, "good up to", "position " + verdict.endPosition());
        field(
                out,
                "was durable",
                verdict.certifiedPosition() < 0
                        ? "up to an unknown position"
                        : "up to position " + verdict.certifiedPosition());
        String label = "last good";
        for (WalVerdict.LastEntry last : verdict.lastGood()) {
            field(out, label, group(last.group()) + "entry " + last.index() + " of term " + last.term());
            label = "";
        }
        label = "missing";
        for (WalVerdict.LastEntry last : verdict.lastGood()) {
            long next = firstLater(verdict, last.group());
            if (next > last.index() + 1) {
                field(
                        out,
                        label,
                        group(last.group()) + "entries " + (last.index() + 1) + " to " + (next - 1)
                                + ", before the next readable entry");
                label = "";
            }
        }
        label = "readable";
        for (WalVerdict.Fragment later :
                verdict.later().subList(0, Math.min(SHOWN, verdict.later().size()))) {
            field(
                    out,
                    label,
                    group(later.group()) + "entries " + later.firstIndex() + " to " + later.lastIndex() + " of term "
                            + later.firstTerm()
                            + (later.lastTerm() == later.firstTerm() ? "" : " to " + later.lastTerm())
                            + ", in batch " + later.batch() + " at position " + later.position());
            label = "";
        }
        if (verdict.laterFrames() > 0) {
            field(
                    out,
                    label,
                    "in total " + verdict.laterFrames() + " frames with " + verdict.laterEntries()
                            + " entries after the damage");
        }
    }

    private static void cut(Output out, WalVerdict verdict, LogArgument log) {
        if (verdict.cutPosition() >= 0) {
            wrapped(
                    out,
                    "cut",
                    "only if no other member has the data, and never for keel-multiraft, which cannot rescue a cut log:"
                            + " restore a backup instead. For other hosts, copy the directory, cut, and then rescue:");
            field(out, "", log.repairCommand() + " --cut-at " + verdict.cutPosition() + " --accept-loss");
        } else {
            wrapped(out, "cut", "the log cannot be cut: " + verdict.cutProblem() + ".");
        }
    }

    private static long firstLater(WalVerdict verdict, long group) {
        return verdict.later().stream()
                .filter(later -> later.group() == group)
                .mapToLong(WalVerdict.Fragment::firstIndex)
                .findFirst()
                .orElse(0);
    }

    private static String group(long group) {
        return "group " + Long.toUnsignedString(group) + ": ";
    }

    // ---------------------------------------------------------------- records

    /** Returns the headings for the lines of {@link #record}. */
    static String recordHeadings() {
        return recordLine("position", "batch", "group", "type", "index", "term", "bytes", "crc32c", "");
    }

    /** Returns a record as one line. */
    static String record(WalRecord record, boolean payload) {
        boolean entry = record.type() == WalRecord.Type.ENTRY;
        return recordLine(
                Long.toString(record.position()),
                Long.toString(record.batch()),
                Long.toUnsignedString(record.group()),
                record.type().toString(),
                orNone(record.index()),
                orNone(record.term()),
                entry ? Integer.toString(record.payloadBytes()) : "",
                entry ? hex(record.payloadCrc32c()) : "",
                detail(record) + (payload && entry ? "  " + printable(record.payload()) : ""));
    }

    private static String recordLine(String... cells) {
        return String.format(Locale.ROOT, "%12s %9s %6s %-10s %11s %8s %9s %-8s  %s", (Object[]) cells);
    }

    private static String detail(WalRecord record) {
        return switch (record.type()) {
            case ENTRY -> record.entryType().map(Enum::toString).orElse("");
            case HARD_STATE -> hardState(record.hardState());
            case STATE -> hardState(record.hardState()) + file(record.file());
            case SNAPSHOT, INSTALL -> record.file().toString();
            case COMPACT -> "";
            case BOOT -> "open " + record.bootCount();
        };
    }

    private static String hardState(HardState state) {
        return "vote " + vote(state) + ", commit " + state.commit();
    }

    private static String vote(HardState state) {
        return state.catchUpIndex() > 0
                ? "unknown (joined at index " + state.catchUpIndex() + ")"
                : Long.toUnsignedString(state.vote());
    }

    private static String file(SnapshotFile file) {
        return file.isNone() ? "" : ", " + file;
    }

    /* Payloads come from clients. Control characters are escaped, because a terminal would execute them. */
    static String printable(byte[] bytes) {
        StringBuilder text = new StringBuilder("\"");
        for (byte b : bytes) {
            char c = (char) (b & 0xff);
            if (c == '"' || c == '\\') {
                text.append('\\').append(c);
            } else if (c >= ' ' && c < 0x7f) {
                text.append(c);
            } else {
                text.append(String.format(Locale.ROOT, "\\x%02x", (int) c));
            }
        }
        return text.append('"').toString();
    }

    // ---------------------------------------------------------------- parts

    /** Writes a label and its value. */
    static void field(Output out, String label, String value) {
        out.line(String.format(Locale.ROOT, "%-12s", label) + value);
    }

    /** Writes a label and its value, with line breaks between words. */
    static void wrapped(Output out, String label, String text) {
        String name = label;
        StringBuilder line = new StringBuilder();
        for (String word : text.split(" ", -1)) {
            if (!line.isEmpty() && line.length() + 1 + word.length() > WIDTH) {
                field(out, name, line.toString());
                name = "";
                line.setLength(0);
            }
            line.append(line.isEmpty() ? "" : " ").append(word);
        }
        field(out, name, line.toString());
    }

    static String hex(int checksum) {
        return String.format(Locale.ROOT, "%08x", checksum);
    }

    private static String orUnknown(long number) {
        return number < 0 ? "-" : Long.toString(number);
    }

    private static String orNone(long number) {
        return number == 0 ? "" : Long.toString(number);
    }

    private static String word(Enum<?> constant) {
        return constant.toString().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    private static String escaped(String name) {
        return name.chars().anyMatch(Character::isISOControl)
                ? printable(name.getBytes(java.nio.charset.StandardCharsets.UTF_8))
                : name;
    }
}
