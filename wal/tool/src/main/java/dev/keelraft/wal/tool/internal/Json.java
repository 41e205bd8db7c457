package dev.keelraft.wal.tool.internal;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.keelraft.model.HardState;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.UnreadableEntries;
import dev.keelraft.wal.WalRecord;
import dev.keelraft.wal.WalReport;
import dev.keelraft.wal.WalVerdict;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * Formats logs for programs: each method returns one JSON object. Ids can use all 64 bits, so they are strings;
 * positions, indexes, terms and lengths are numbers. Unknown or missing values are left out.
 */
final class Json {
    private Json() {}

    /** Returns the whole report. */
    static String report(WalReport report, LogArgument log) {
        JsonObject json = head(report, log);
        report.mark().ifPresent(mark -> json.add("mark", mark(mark)));
        report.owner().ifPresent(owner -> json.add("owner", owner(owner)));
        json.add("segments", array(report.segments(), Json::segment));
        json.add("groups", array(report.groups(), Json::group));
        json.add("snapshots", array(report.snapshots(), Json::snapshot));
        json.add("other_files", array(report.others(), Json::other));
        return json.toString();
    }

    /** Returns the verdict on a log, what a cut would lose, and the snapshots. */
    static String verdict(WalReport report, List<String> losses, LogArgument log) {
        JsonObject json = head(report, log);
        if (!losses.isEmpty()) {
            JsonArray sentences = new JsonArray();
            losses.forEach(sentences::add);
            json.add("cut_losses", sentences);
        }
        json.add("snapshots", array(report.snapshots(), Json::snapshot));
        return json.toString();
    }

    /** Returns what a repair did, and the verdict on the repaired log. */
    static String repaired(List<String> done, WalReport left, LogArgument log) {
        JsonObject json = new JsonObject();
        JsonArray sentences = new JsonArray();
        done.forEach(sentences::add);
        json.add("done", sentences);
        head(left, log).entrySet().forEach(field -> json.add(field.getKey(), field.getValue()));
        return json.toString();
    }

    /** Returns one record of a log. */
    static String record(WalRecord record, boolean payload) {
        JsonObject json = new JsonObject();
        json.addProperty("position", record.position());
        json.addProperty("batch", record.batch());
        addId(json, "group", record.group());
        json.addProperty("type", record.type().toString());
        switch (record.type()) {
            case ENTRY -> {
                addIndexAndTerm(json, record.index(), record.term());
                json.addProperty(
                        "entry_type", record.entryType().map(Enum::toString).orElse(""));
                json.addProperty("payload_bytes", record.payloadBytes());
                json.addProperty("payload_crc32c", Texts.hex(record.payloadCrc32c()));
                if (payload) {
                    json.addProperty("payload", Base64.getEncoder().encodeToString(record.payload()));
                }
            }
            case HARD_STATE -> addHardState(json, record.hardState());
            case STATE -> {
                addIndexAndTerm(json, record.index(), record.term());
                JsonObject state = new JsonObject();
                addHardState(state, record.hardState());
                json.add("hard_state", state);
                addFile(json, record.file());
            }
            case SNAPSHOT, INSTALL -> {
                addIndexAndTerm(json, record.index(), record.term());
                addFile(json, record.file());
            }
            case COMPACT -> addIndexAndTerm(json, record.index(), record.term());
            case BOOT -> json.addProperty("open", record.bootCount());
        }
        return json.toString();
    }

    private static JsonObject head(WalReport report, LogArgument log) {
        JsonObject json = new JsonObject();
        WalVerdict verdict = report.verdict();
        json.addProperty("log", report.directory().toString());
        json.addProperty("verdict", verdict.kind().toString());
        json.addProperty("exit_code", LogArgument.exitCode(verdict));
        json.addProperty("text", verdict.text());
        if (!verdict.file().isEmpty()) {
            json.addProperty("file", verdict.file());
            json.addProperty("offset", verdict.offset());
        }
        json.addProperty("end_position", verdict.endPosition());
        addKnown(json, "durable_position", verdict.certifiedPosition());
        json.addProperty("dropped_bytes", verdict.droppedBytes());
        addKnown(json, "cut_position", verdict.cutPosition());
        if (!verdict.cutProblem().isEmpty()) {
            json.addProperty("cut_problem", verdict.cutProblem());
        }
        if (verdict.kind() == WalVerdict.Kind.DAMAGED) {
            json.add("unreadable", array(verdict.unreadable(), Json::unreadable));
        }
        json.addProperty("in_use", report.inUse());
        json.add("last_good", array(verdict.lastGood(), Json::lastEntry));
        json.add("readable_later", array(verdict.later(), Json::fragment));
        json.addProperty("readable_later_frames", verdict.laterFrames());
        json.addProperty("readable_later_entries", verdict.laterEntries());
        report.identity().ifPresent(identity -> json.add("identity", identity(identity, log)));
        return json;
    }

    private static JsonObject unreadable(UnreadableEntries entries) {
        JsonObject json = new JsonObject();
        json.addProperty("file", entries.file().toString());
        addId(json, "group", entries.group());
        json.addProperty("first_index", entries.firstIndex());
        json.addProperty("last_index", entries.lastIndex());
        return json;
    }

    private static JsonObject lastEntry(WalVerdict.LastEntry last) {
        JsonObject json = new JsonObject();
        addId(json, "group", last.group());
        addIndexAndTerm(json, last.index(), last.term());
        return json;
    }

    private static JsonObject fragment(WalVerdict.Fragment later) {
        JsonObject json = new JsonObject();
        json.addProperty("file", later.file());
        json.addProperty("position", later.position());
        json.addProperty("batch", later.batch());
        addId(json, "group", later.group());
        json.addProperty("first_index", later.firstIndex());
        json.addProperty("last_index", later.lastIndex());
        json.addProperty("first_term", later.firstTerm());
        json.addProperty("last_term", later.lastTerm());
        return json;
    }

    private static JsonObject identity(WalReport.Identity identity, LogArgument log) {
        JsonObject json = new JsonObject();
        json.addProperty("cluster", log.clusterText(identity.member().clusterId()));
        addId(json, "member", identity.member().memberId());
        json.addProperty("incarnation", identity.incarnation().toString());
        json.addProperty("log_id", identity.log().toString());
        json.addProperty("created", identity.created().toString());
        json.addProperty("format", identity.major() + "." + identity.minor());
        json.addProperty("must_rejoin", identity.mustRejoin());
        if (identity.damagedCopy() > 0) {
            json.addProperty("damaged_copy", identity.damagedCopy());
        }
        return json;
    }

    private static JsonObject mark(WalReport.Marked mark) {
        JsonObject json = new JsonObject();
        json.addProperty("opens", mark.bootCount());
        json.addProperty("durable_position", mark.durablePosition());
        json.addProperty("last_batch", mark.lastBatch());
        json.addProperty("first_segment", mark.firstSegment());
        json.addProperty("last_segment", mark.lastSegment());
        json.addProperty("closed", mark.closed());
        json.addProperty("slot_unreadable", mark.slotUnreadable());
        return json;
    }

    private static JsonObject owner(WalReport.LastOwner owner) {
        JsonObject json = new JsonObject();
        json.addProperty("pid", owner.pid());
        json.addProperty("since", owner.since().toString());
        json.addProperty("alive", owner.alive());
        return json;
    }

    private static JsonObject segment(WalReport.SegmentFile segment) {
        JsonObject json = new JsonObject();
        json.addProperty("file", segment.name());
        json.addProperty("number", segment.number());
        addKnown(json, "bytes", segment.bytes());
        addKnown(json, "position", segment.position());
        addKnown(json, "end_position", segment.endPosition());
        addKnown(json, "open", segment.bootCount());
        return json;
    }

    private static JsonObject group(WalReport.GroupLog group) {
        JsonObject json = new JsonObject();
        addId(json, "group", group.group());
        addHardState(json, group.hardState());
        json.addProperty("first_index", group.firstIndex());
        json.addProperty("last_index", group.lastIndex());
        json.addProperty("last_term", group.lastTerm());
        return json;
    }

    private static JsonObject snapshot(WalReport.SavedState saved) {
        JsonObject json = new JsonObject();
        addId(json, "group", saved.group());
        addIndexAndTerm(json, saved.index(), saved.term());
        addFile(json, saved.file());
        json.addProperty("content", saved.content().toString());
        return json;
    }

    private static JsonObject other(WalReport.OtherFile other) {
        JsonObject json = new JsonObject();
        json.addProperty("file", other.name());
        addKnown(json, "bytes", other.bytes());
        json.addProperty("meaning", other.meaning().toString().toLowerCase(Locale.ROOT));
        return json;
    }

    private static <T> JsonArray array(List<T> values, Function<T, JsonObject> format) {
        JsonArray array = new JsonArray();
        values.forEach(value -> array.add(format.apply(value)));
        return array;
    }

    private static void addIndexAndTerm(JsonObject json, long index, long term) {
        json.addProperty("index", index);
        json.addProperty("term", term);
    }

    private static void addHardState(JsonObject json, HardState state) {
        json.addProperty("term", state.term());
        addId(json, "vote", state.catchUpIndex() > 0 ? 0 : state.vote());
        if (state.catchUpIndex() > 0) {
            json.addProperty("catch_up_index", state.catchUpIndex());
        }
        json.addProperty("commit", state.commit());
    }

    private static void addFile(JsonObject json, SnapshotFile file) {
        if (!file.isNone()) {
            json.addProperty("snapshot_file", file.name());
            json.addProperty("snapshot_bytes", file.bytes());
            json.addProperty("snapshot_crc32c", Texts.hex(file.crc32c()));
        }
    }

    private static void addId(JsonObject json, String name, long id) {
        json.addProperty(name, Long.toUnsignedString(id));
    }

    private static void addKnown(JsonObject json, String name, long number) {
        if (number >= 0) {
            json.addProperty(name, number);
        }
    }
}
