package dev.keelraft.wal.internal.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.Readys;
import dev.keelraft.model.HardState;
import dev.keelraft.wal.Driver;
import dev.keelraft.wal.MemoryFiles;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalFailed;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.format.Frame;
import dev.keelraft.wal.internal.format.SegmentHeader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import jdk.jfr.Event;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the events in a flight recording, and that a log also runs on a JVM without a flight recorder. */
class EventsTest {
    @TempDir
    private Path directory = Path.of("");

    @Test
    void a_recording_shows_opens_syncs_cuts_releases_and_failures() throws IOException {
        List<RecordedEvent> events;
        try (Recording recording = new Recording()) {
            assertThat(Events.Types.ALL).hasSize(6);
            for (Class<?> event : Events.Types.ALL) {
                recording.enable(event.asSubclass(Event.class)).withoutThreshold();
            }
            recording.start();
            run();
            recording.stop();
            Path file = directory.resolve("recording.jfr");
            recording.dump(file);
            events = RecordingFile.readAllEvents(file);
        }
        RecordedEvent sync = only(events, "Sync", 1); // that of the open comes first
        assertThat(sync.getLong("bytes")).isEqualTo(Frame.HEADER_BYTES + 16 + 16 + 3000);
        RecordedEvent cut = only(events, "SegmentCut", 0);
        assertThat(cut.getLong("sequence")).isEqualTo(2);
        assertThat(cut.getLong("fileBytes")).isEqualTo(WalOptions.MIN_SEGMENT_BYTES);
        assertThat(cut.getBoolean("prepared")).isTrue();
        assertThat(only(events, "SegmentCut", 1).getBoolean("prepared")).isFalse();
        RecordedEvent release = only(events, "Release", 0);
        assertThat(release.getInt("segments")).isEqualTo(2);
        assertThat(release.getLong("firstSegment")).isEqualTo(3);
        RecordedEvent created = only(events, "Recovery", 0);
        assertThat(created.getLong("bootCount")).isEqualTo(1);
        RecordedEvent opened = only(events, "Recovery", 1);
        assertThat(opened.getLong("bootCount")).isEqualTo(2);
        assertThat(opened.getBoolean("cleanClose")).isFalse();
        assertThat(opened.getInt("groups")).isEqualTo(1);
        assertThat(opened.getInt("segments")).isEqualTo(1);
        assertThat(opened.getLong("droppedBytes")).isZero();
        RecordedEvent poison = only(events, "Poison", 0);
        assertThat(poison.getString("what")).isEqualTo("frames could not be synced");
        assertThat(poison.getString("cause")).contains("fails");
    }

    @Test
    void a_recording_shows_damage_that_stops_the_copies() throws IOException {
        Driver host = new Driver(new MemoryFiles(), Driver.smallOptions(1).withSegmentBytes(64 << 10));
        host.create();
        host.group(7);
        host.commit(500);
        host.sync();
        host.files().flip(Layout.in(Driver.DATA).segment(1), 8L * (SegmentHeader.BYTES + 500));
        Path file = directory.resolve("recording.jfr");
        try (Recording recording = new Recording()) {
            recording.start();
            host.group(0);
            for (int i = 0; i < 6; i++) {
                host.commit(50_000);
                host.compact();
            }
            recording.dump(file);
        }
        assertThat(host.wal().damage())
                .contains(only(RecordingFile.readAllEvents(file), "Damage", 0).getString("message"));
    }

    private static void run() {
        Driver host = new Driver(new MemoryFiles(), Driver.smallOptions(1), true);
        host.create();
        host.files().runJobs();
        for (int i = 1; i <= 6; i++) {
            host.entries(1, i, 1, 3000);
            if (i < 3) {
                host.sync();
            }
        }
        host.hardState(1, 1, 6);
        host.saveSnapshot(6);
        host.release(6);
        host.files().kill();
        host.open();
        host.files().failAt(host.files().operations() + 1, new Random(1));
        host.append(new HardState(2, 1, 6), List.of());
        assertThatThrownBy(host::sync).isInstanceOf(WalFailed.class);
    }

    private static RecordedEvent only(List<RecordedEvent> events, String name, int position) {
        return events.stream()
                .filter(event -> event.getEventType().getName().equals("dev.keelraft.wal." + name))
                .toList()
                .get(position);
    }

    @Test
    void a_jvm_without_a_flight_recorder_runs_a_log() throws Exception {
        assertThat(runLog("--limit-modules", "java.base", "-Xverify:all")).contains("present: false");
    }

    /** Loading the recorder would take a large part of the time in which a server starts. */
    @Test
    void a_jvm_that_does_not_record_does_not_load_the_recorder() throws Exception {
        assertThat(runLog("-Xlog:class+load"))
                .contains("present: true")
                .contains(Events.class.getName())
                .doesNotContain(Events.SyncEvent.class.getName())
                .doesNotContain("jdk.jfr.internal");
    }

    private String runLog(String... options) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(options));
        command.addAll(List.of(
                "-cp", System.getProperty("java.class.path"), WithoutRecorder.class.getName(), directory.toString()));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        assertThat(output).contains("last index: 9");
        return output;
    }

    /** Creates a log, begins new segments, closes the log and opens it. */
    static final class WithoutRecorder {
        private WithoutRecorder() {}

        public static void main(String[] arguments) {
            Path directory = Path.of(arguments[0]);
            WalIdentity identity = new WalIdentity(1, 1);
            WalOptions options = WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES);
            System.out.println("present: " + Events.PRESENT);
            try (Wal wal = Wal.create(directory, identity, options)) {
                for (int i = 1; i <= 9; i++) {
                    wal.append(Readys.of(
                            HardState.EMPTY,
                            dev.keelraft.model.Snapshot.NONE,
                            List.of(dev.keelraft.model.Entry.normal(1, i, new byte[3000]))));
                    wal.sync();
                }
            }
            try (Wal wal = Wal.open(directory, identity, options)) {
                System.out.println("last index: " + wal.recovered().lastIndex());
            }
        }
    }
}
