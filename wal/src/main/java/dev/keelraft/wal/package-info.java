/**
 * The write-ahead log. It makes the content of a {@link dev.keelraft.Ready} durable, recovers it after a crash, and
 * reports when a disk has lost durable data.
 *
 * <p>Start with {@link dev.keelraft.wal.Wal}. The repository has pages for users:
 *
 * <ul>
 *   <li>{@code wal/README.md}: what the host must do, and the limits of the log;
 *   <li>{@code wal/docs/format.md}: the files and their bytes, how the log distinguishes damage from a torn end, and
 *       why this is safe;
 *   <li>{@code wal/docs/tools.md}: how to inspect and repair a log, and the events of a flight recording.
 * </ul>
 *
 * <h2>Reading order</h2>
 *
 * The classes in the order in which the data passes them:
 *
 * <pre>
 *   Ready ─► Wal ─► Batch ─► GroupState ─► FrameBuffer ─► LogWriter ─► Segment, MarkFile ─► FileLayer
 *             │              checks the      encodes       knows what    the files         DiskFiles, or one
 *             │              batch                         is durable                      in memory (tests)
 *             └─► WalStorage ─► TermRuns, EntryCache                 what the kernel reads from memory
 *                     └──────► EntryReader ─► Fetches ─► Fetch       and from the files, on the host's executor
 *
 *   LogOpener ─► Recovery ─► SegmentReader ─► Replay ─► GroupState   what an open does; Recovery has the rules,
 *      └───────► TailRewrite, RunStart                               and only reads
 *
 *   WalInspection ─► LogInspector ─► Recovery, SalvageScan           the tools of an operator
 *   WalRepair     ─► Quarantine
 * </pre>
 *
 * <p>{@code CallChecks} has the checks that run only at a call of the host, and not at a replay.
 *
 * <p>The writer and the view that the kernel reads are separate. {@code LogWriter} and {@code GroupState} belong to the
 * thread that appends, {@link dev.keelraft.wal.WalStorage} belongs to the kernel's thread. Each append changes
 * the view, or, if the log has its own thread, {@code WalStorage.catchUp} does. Writer and view share only the
 * {@code FrameIndex}, in which {@code SegmentCleaner} moves old entries.
 *
 * <h2>Layers</h2>
 *
 * The package is flat, because its public types and its internals use each other. A class uses only its own layer and
 * those below, with one exception: a {@code Group} holds its {@code WalStorage}. The public exceptions are values.
 * {@code ArchitectureTest} reads this list.
 *
 * <pre>
 *   tools:     WalInspection WalRepair WalUpgrade WalRecord WalVisitor WalReport WalVerdict WalProgress LogInspector
 *              SalvageScan LaterCopies CutPlan Quarantine SoleMember
 *   calls:     Wal WriteLock CallChecks ReadyBatch LogOpener Recovered LogFolder Owner ProcessMark SnapshotDirectory
 *              SnapshotInUse PreparedSnapshot
 *   writing:   LogWriter RunStart SegmentCleaner DiskSpace ReserveFile SegmentPreparer PreparedSegment
 *              TailSpace DeletedSegments SpareStatus Events WalOptions
 *   recovery:  Recovery Replay UsualFrames LostMark RestoredPadding TailRewrite
 *   reading:   WalStorage ViewUpdates ThreadGuard EntryCache CacheBudget EntryReader Block BlockCache Fetches Fetch
 *              FramePlace
 *   segments:  Segments Segment SegmentGroups Groups Group FrameIndex Reserve
 *   bytes:     Frame FrameBuffer RecordWriter RecordReader RecordType SegmentHeader SegmentReader Checksum Zeros Mark
 *              Words MarkFile IdentityFile Id Version Layout LogEnd MalformedRecordException
 *   values:    GroupState Batch TermRuns SavedSnapshot SnapshotFile WalIdentity ErrorText
 * </pre>
 */
@NullMarked
package dev.keelraft.wal;

import org.jspecify.annotations.NullMarked;
