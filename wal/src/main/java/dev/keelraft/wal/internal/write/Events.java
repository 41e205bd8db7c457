package dev.keelraft.wal.internal.write;

import java.util.List;
import jdk.jfr.Category;
import jdk.jfr.DataAmount;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;

/**
 * Writes the events of a log to a flight recording; {@code wal/docs/tools.md} has the list. An event that takes time
 * starts with a method of this class, and is recorded when it is ended. Without the module {@code jdk.jfr} nothing is
 * recorded, and the classes that need this module are not loaded.
 */
public final class Events {
    /** True if this JVM has the flight recorder. */
    static final boolean PRESENT = ModuleLayer.boot().findModule("jdk.jfr").isPresent();

    /** The classes of all events. */
    public static final class Types {
        public static final List<Class<?>> ALL = List.of(
                SyncEvent.class,
                CutEvent.class,
                ReleaseEvent.class,
                OpenEvent.class,
                DamageEvent.class,
                PoisonEvent.class);

        private Types() {}
    }

    private Events() {}

    /**
     * Returns whether this JVM records, or has ever recorded. Only then the event classes are loaded: that takes long
     * when a JVM starts. All are loaded together. If one were loaded later, to report a lack of file descriptors, the
     * same lack could prevent the loading.
     */
    private static boolean isOn() {
        return PRESENT && FlightRecorder.isInitialized() && !Types.ALL.isEmpty();
    }

    static Sync sync() {
        return isOn() ? new SyncEvent() : bytes -> {};
    }

    static Cut cut() {
        return isOn() ? new CutEvent() : (sequence, fileBytes, prepared) -> {};
    }

    static Release release() {
        return isOn() ? new ReleaseEvent() : (segments, firstSegment) -> {};
    }

    public static Open open() {
        return isOn() ? new OpenEvent() : (bootCount, cleanClose, droppedBytes, groups, segments) -> {};
    }

    static void damage(UnreadableFrame frame) {
        if (isOn()) {
            DamageEvent.record(frame.describe());
        }
    }

    static void poison(String what, Throwable cause) {
        if (isOn()) {
            PoisonEvent.record(what, cause);
        }
    }

    interface Sync {
        void end(long bytes);
    }

    interface Cut {
        void end(long sequence, long fileBytes, boolean prepared);
    }

    interface Release {
        void end(int segments, long firstSegment);
    }

    public interface Open {
        void end(long bootCount, boolean cleanClose, long droppedBytes, int groups, int segments);
    }

    /** A sync has made data durable. */
    public @Name("dev.keelraft.wal.Sync") @Label("WAL Sync") @Category({"Keel", "WAL"}) @StackTrace(false) static final
    class SyncEvent extends Event implements Sync {
        @Label("Bytes")
        @Description("How many bytes became durable, over all groups")
        @DataAmount
        long bytes;

        SyncEvent() {
            begin();
        }

        @Override
        public void end(long bytes) {
            this.bytes = bytes;
            commit();
        }
    }

    /** The log continues in a new segment. */
    @Name("dev.keelraft.wal.SegmentCut")
    @Label("WAL Segment Cut")
    @Category({"Keel", "WAL"})
    @StackTrace(false)
    static final class CutEvent extends Event implements Cut {
        @Label("Sequence")
        @Description("The number of the new segment")
        long sequence;

        @Label("File Bytes")
        @DataAmount
        long fileBytes;

        @Label("Prepared")
        @Description("Whether the segment was prepared before, so that the append did not have to write its zeros")
        boolean prepared;

        CutEvent() {
            begin();
        }

        @Override
        public void end(long sequence, long fileBytes, boolean prepared) {
            this.sequence = sequence;
            this.fileBytes = fileBytes;
            this.prepared = prepared;
            commit();
        }
    }

    /** Segments were deleted. */
    @Name("dev.keelraft.wal.Release")
    @Label("WAL Release")
    @Category({"Keel", "WAL"})
    @StackTrace(false)
    static final class ReleaseEvent extends Event implements Release {
        @Label("Segments")
        @Description("How many segments were deleted")
        int segments;

        @Label("First Segment")
        @Description("The number of the first segment that is left")
        long firstSegment;

        ReleaseEvent() {
            begin();
        }

        @Override
        public void end(int segments, long firstSegment) {
            this.segments = segments;
            this.firstSegment = firstSegment;
            commit();
        }
    }

    /** A log was opened. */
    @Name("dev.keelraft.wal.Recovery")
    @Label("WAL Recovery")
    @Category({"Keel", "WAL"})
    @StackTrace(false)
    static final class OpenEvent extends Event implements Open {
        @Label("Boot Count")
        long bootCount;

        @Label("Clean Close")
        @Description("Whether the log was closed before this open")
        boolean cleanClose;

        @Label("Dropped Bytes")
        @Description("How many bytes of an unfinished write, or old bytes of a reused file, were dropped")
        @DataAmount
        long droppedBytes;

        @Label("Groups")
        int groups;

        @Label("Segments")
        int segments;

        OpenEvent() {
            begin();
        }

        @Override
        public void end(long bootCount, boolean cleanClose, long droppedBytes, int groups, int segments) {
            this.bootCount = bootCount;
            this.cleanClose = cleanClose;
            this.droppedBytes = droppedBytes;
            this.groups = groups;
            this.segments = segments;
            commit();
        }
    }

    /** An old frame could not be read for a copy. */
    @Name("dev.keelraft.wal.Damage")
    @Label("WAL Damage")
    @Category({"Keel", "WAL"})
    @StackTrace(false)
    static final class DamageEvent extends Event {
        @Label("Message")
        @Description("The file, the group, and what to do")
        String message = "";

        static void record(String message) {
            DamageEvent event = new DamageEvent();
            event.message = message;
            event.commit();
        }
    }

    /** A log has failed, and accepts no more calls. */
    @Name("dev.keelraft.wal.Poison")
    @Label("WAL Poison")
    @Category({"Keel", "WAL"})
    static final class PoisonEvent extends Event {
        @Label("What")
        @Description("The operation that failed")
        String what = "";

        @Label("Cause")
        String cause = "";

        static void record(String what, Throwable cause) {
            PoisonEvent event = new PoisonEvent();
            event.what = what;
            event.cause = cause.toString();
            event.commit();
        }
    }
}
