package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.HardState;
import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import dev.keelraft.wal.Healing.Lost;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.format.SegmentHeader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Damages the summaries and the old segments of random logs. */
@Sampled
class OldDamageWalkTest {
    private static final Layout LAYOUT = Layout.in(Driver.DATA);
    private static final int SECTOR = MemoryFiles.SECTOR;

    private Random random = new Random(0);

    /** The summaries that any segment has had. */
    private final List<byte[]> earlierSummaries = new ArrayList<>();

    static LongStream seeds() {
        Seeds seeds = Seeds.of(12, 400);
        return LongStream.range(seeds.first(), seeds.end());
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void an_open_finds_the_same_state_whatever_has_happened_to_the_summaries(long seed) {
        Driver host = written(seed);
        for (int round = 0; round < 4; round++) {
            stop(host);
            MemoryFiles files = host.files();
            MemoryFiles without = files.copy();
            Driver.deleteSummaries(without);
            List<Object> expected = stateOf(Driver.open(without, Driver.smallOptions(1)));
            assertThat(stateOf(Driver.open(files.copy(), Driver.smallOptions(1))))
                    .isEqualTo(expected);

            new Forger(files)
                    .summaries().stream().filter(_ -> random.nextBoolean()).forEach(file -> spoil(files, file));
            assertThat(Driver.inspect(files).readLocked().verdict().kind())
                    .isIn(WalVerdict.Kind.CLEAN, WalVerdict.Kind.TORN);
            MemoryFiles opened = files.copy();
            assertThat(stateOf(Driver.open(opened, Driver.smallOptions(1)))).isEqualTo(expected);
            assertThat(summariesOf(opened))
                    .as("as good as new")
                    .usingRecursiveComparison()
                    .isEqualTo(summariesOf(without));
            host.open();
            write(host, 30);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void old_damage_costs_only_the_entries_that_an_inspection_names_until_they_are_restored(long seed) {
        Driver host = written(seed);
        for (int round = 0; round < 4; round++) {
            commitAll(host);
            host.close();
            damageOldSegments(host.withStrayBytes().files());
            WalVerdict verdict = Driver.inspect(host.files()).readLocked().verdict();
            assertThat(verdict.opens()).as(verdict.text()).isTrue();
            host.openUnread();
            assertThat(Healing.lostIn(host.wal(), host.all())).isEqualTo(Healing.eachOf(verdict.unreadable()));
            restoreDespiteFaults(host);
            host.close();
            assertThat(Driver.inspect(host.files()).readLocked().verdict().unreadable())
                    .isEmpty();
            host.open();
            write(host, 30);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void a_cut_does_exactly_what_was_announced(long seed) {
        Driver host = written(seed);
        stop(host);
        for (int trial = 0; trial < 10; trial++) {
            MemoryFiles files = host.files().copy();
            for (int faults = 1 + random.nextInt(3); faults > 0; faults--) {
                damageAnyFile(files, host.all());
            }
            WalVerdict verdict = Driver.inspect(files).readLocked().verdict();
            if (verdict.cutPosition() < 0) {
                continue;
            }
            List<String> announced = Driver.inspect(files).cutLosses(verdict);
            WalRepair repair = new WalRepair(files, LAYOUT, WalProgress.NONE, Driver.smallOptions(2));
            WalRepair.Outcome outcome = repair.cut(verdict.cutPosition());
            assertThat(outcome.isWhole()).as(outcome.left().verdict().text()).isTrue();
            try (Wal wal = repair.openForRescue(Driver.IDENTITY)) {
                for (String sentence : announced) {
                    long group = Long.parseUnsignedLong(sentence.split(" ", -1)[1]);
                    assertThat(wal.isRemoved(group))
                            .as("%s in %s", sentence, outcome.done())
                            .isEqualTo(sentence.contains("lost completely"));
                }
            }
            assertThat(outcome.done()).containsAll(announced);
        }
    }

    // Writing

    private Driver written(long seed) {
        random = Driver.numbers(seed);
        Driver host = new Driver(new MemoryFiles(), Driver.smallOptions(seed), random.nextBoolean())
                .withGroups(1 + random.nextInt(5));
        host.files().runJobsAtAnyMoment(random);
        (random.nextBoolean() ? host : host.asWithManyGroups()).create();
        write(random.nextInt(4) == 0 ? host : host.withOnlyCommands(), 100);
        return host;
    }

    /* Runs of commands in one term let the summaries join frames. */
    private void write(Driver host, int steps) {
        for (int i = 0; i < steps; i++) {
            Workload.stepAsInRaft(host, random);
            for (int more = random.nextInt(4) == 0 && host.now().lastIndex() > 0 ? random.nextInt(12) : 0;
                    more > 0;
                    more--) {
                host.entries(host.now().lastTerm(), host.now().lastIndex() + 1, 1, random.nextInt(3) * 192);
            }
            earlierSummaries.addAll(i % 10 == 0 ? summariesOf(host.files()) : List.of());
        }
    }

    private static void commitAll(Driver host) {
        host.all().forEach((group, state) -> {
            host.group(group);
            host.append(
                    new HardState(
                            Math.max(1, state.hardState().term()),
                            state.hardState().vote(),
                            state.lastIndex()),
                    List.of());
        });
    }

    private void stop(Driver host) {
        switch (random.nextInt(3)) {
            case 0 -> host.close();
            case 1 -> host.files().kill();
            default -> host.files().crash(random, Damage.TORN);
        }
    }

    private void restoreDespiteFaults(Driver host) {
        MemoryFiles files = host.files();
        for (int attempt = 0; ; attempt++) {
            assertThat(attempt).as("attempts").isLessThan(4);
            int operation = attempt < 2 ? files.operations() + 1 + random.nextInt(20) : 0;
            files.powerOffAt(random.nextBoolean() ? operation : 0, random);
            files.noSpaceAt(random.nextBoolean() ? operation : 0, random);
            try {
                restoreAll(host);
                host.sync();
            } catch (WalFailed | WalSpaceExhausted e) {
                assertThat(files.failed()).as("%s", e).isNotEmpty();
            }
            files.powerOffAt(0, random);
            files.noSpaceAt(0, random);
            files.crash(random, Damage.TORN);
            host.openUnread();
            if (Healing.lostIn(host.wal(), host.all()).isEmpty()) {
                return;
            }
        }
    }

    /* The other member sends more or less than is missing. */
    private void restoreAll(Driver host) {
        Wal wal = host.wal();
        for (List<UnreadableEntries> lost = wal.unreadableEntries(); !lost.isEmpty(); lost = wal.unreadableEntries()) {
            UnreadableEntries range = lost.get(random.nextInt(lost.size()));
            LogState whole = Objects.requireNonNull(host.all().get(range.group()));
            long index = random.nextLong(range.firstIndex(), range.lastIndex() + 1);
            long first = Math.max(whole.startIndex() + 1, index - random.nextInt(4));
            long last = Math.min(whole.lastIndex(), index + random.nextInt(8));
            wal.restore(range.group(), Healing.entriesOf(whole, first, last));
            assertThat(Healing.eachOf(wal.unreadableEntries())).doesNotContain(new Lost(range.group(), index));
        }
        assertThat(wal.damage()).isEmpty();
    }

    // Reading

    private static List<Object> stateOf(Wal wal) {
        List<Object> state = new ArrayList<>(List.of(Driver.allOf(wal), Arrays.toString(wal.removedGroups())));
        for (long group : wal.groups()) {
            WalStorage log = wal.storage(group);
            state.add(wal.recovered(group));
            state.add(wal.referencedSnapshots(group));
            state.add(LongStream.rangeClosed(log.firstIndex(), log.lastIndex())
                    .map(log::nextConfChange)
                    .boxed()
                    .toList());
        }
        for (int segments = 1; segments < 5; segments++) {
            state.add(wal.groupsHolding(segments));
        }
        return state;
    }

    private static List<byte[]> summariesOf(MemoryFiles files) {
        return new Forger(files).summaries().stream().map(files::content).toList();
    }

    // Damage

    private void spoil(MemoryFiles files, Path summary) {
        byte[] content = files.content(summary);
        switch (content.length == 0 || earlierSummaries.isEmpty() ? 0 : random.nextInt(5)) {
            case 0 -> files.remove(summary);
            case 1 -> files.put(summary, earlierSummaries.get(random.nextInt(earlierSummaries.size())));
            case 2 -> files.put(summary, Arrays.copyOf(content, random.nextInt(content.length)));
            case 3 ->
                files.put(
                        summary, Arrays.copyOf(Arrays.copyOf(content, random.nextInt(content.length)), content.length));
            default -> files.flip(summary, random.nextInt(8 * content.length));
        }
    }

    private void damageOldSegments(MemoryFiles files) {
        List<Path> segments = new Forger(files).segments();
        for (int faults = segments.size() == 1 ? 0 : 1 + random.nextInt(3); faults > 0; faults--) {
            damageFrames(files, segments.get(random.nextInt(segments.size() - 1)));
        }
    }

    /* Frames of one length are aligned with each other, so a misplaced part often has whole frames in the places of others. */
    private void damageFrames(MemoryFiles files, Path segment) {
        byte[] content = files.content(segment);
        int at = random.nextInt(SegmentHeader.BYTES, content.length - SECTOR) & -8;
        switch (random.nextInt(4)) {
            case 0 -> content[at] ^= (byte) (1 << random.nextInt(8));
            case 1 -> Arrays.fill(content, at, random.nextBoolean() ? at + SECTOR : content.length, (byte) 0);
            default -> {
                int from = Math.max(SegmentHeader.BYTES, at - (80 + 192 * random.nextInt(3)));
                System.arraycopy(content, from, content, at, Math.min(content.length - at, 4 * SECTOR));
            }
        }
        files.put(segment, content);
    }

    private void damageAnyFile(MemoryFiles files, Map<Long, LogState> groups) {
        List<Path> segments = new Forger(files).segments();
        List<Path> others = new ArrayList<>(List.of(LAYOUT.mark()));
        groups.values().stream()
                .filter(state -> !state.snapshotFile().isNone())
                .forEach(state -> others.add(
                        LAYOUT.snapshots().resolve(state.snapshotFile().name())));
        List<Path> choice = random.nextInt(4) == 0 || segments.isEmpty() ? others : segments;
        Path file = choice.get(random.nextInt(choice.size()));
        int length = files.exists(file) ? files.content(file).length : 0;
        switch (length == 0 ? -1 : random.nextInt(length > 2 * SegmentHeader.BYTES ? 8 : 3)) {
            case -1 -> {}
            case 0 -> files.remove(file);
            case 1 -> files.put(file, Arrays.copyOf(files.content(file), random.nextInt(length)));
            case 2 -> files.flip(file, random.nextInt(8 * length));
            default -> damageFrames(files, file);
        }
    }
}
