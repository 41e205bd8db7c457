/**
 * Abstract JUnit tests for your own {@link dev.keelraft.Storage} or log, and a simulator that tests a whole host. The
 * page {@code kernel/docs/testkit.md} in the repository shows how to use them.
 *
 * <table>
 * <caption>What there is</caption>
 * <tr><th>you have</th><th>start with</th></tr>
 * <tr><td>a storage</td><td>{@link dev.keelraft.testkit.StorageContract}</td></tr>
 * <tr><td>a log</td><td>{@link dev.keelraft.testkit.LogContract} and {@link dev.keelraft.testkit.HostLog}</td></tr>
 * <tr><td>a host</td><td>{@link dev.keelraft.testkit.Simulation} and {@link dev.keelraft.testkit.Host}; keel-loop-testkit
 *     has an example</td></tr>
 * <tr><td>a state machine</td><td>{@link dev.keelraft.testkit.SimulationOptions#withService}</td></tr>
 * </table>
 *
 * <p>The hosts of this package do what the documentation of the kernel requires, and no more. Where it leaves a choice,
 * each run draws one from its seed; see {@link dev.keelraft.testkit.HostChoices}.
 *
 * <p>To use the simulator, read {@code Simulation}, {@code SimulationOptions}, {@code Host}, {@code Site} and {@code Violation}.
 * To change it, continue in this order:
 *
 * <ol>
 *   <li>{@code EventQueue} and {@code Dice}: virtual time, and all random numbers.
 *   <li>{@code Setup}, {@code Schedule} and {@code Fault}: what a seed draws before the run.
 *   <li>{@code SimulatedCluster}: its method {@code run} has the phases of a run, and {@code inject} the faults.
 *   <li>{@code SimulatedMember} and {@code SimulatedProcess}: a machine, and the {@code Site} of one of its processes.
 *   <li>{@code SerialHost} and {@code HostLoop}: the shortest host. Then {@code Network}, {@code Clients} and {@code Operator}, which surround it.
 *   <li>{@code SafetyChecker}: the rules of Raft. The other classes named {@code *Checker} can be read in any order.
 *   <li>{@code ServiceChecker}, {@code Replay} and {@code WatchedMachine}: how a state machine is judged without a model.
 *   <li>{@code AimedFaults}, {@code HostScenarios} and {@code IdleScenarios}: situations that random faults rarely reach.
 *   <li>{@code Diagnosis}, {@code Explanation}, {@code ScriptSearch} and {@code Shrinker}: from a violation to its report. {@code Page} draws the picture.
 * </ol>
 *
 * <p>The contracts do not use the simulator: read {@code StorageContract}, and then {@code LogContract} with its {@code Group}.
 *
 * <p>A complete test of a log in memory, which restores its content from a simulated disk:
 *
 * <pre> {@code
 * class MemoryLogContractTest extends LogContract {
 *     private final Map<String, MemoryLog.Disk> disks = new HashMap<>();
 *
 *     @Override
 *     protected HostLog open(String name) {
 *         return new MemoryLog(disks.computeIfAbsent(name, missing -> new MemoryLog.Disk()));
 *     }
 *
 *     @Override
 *     protected void crash(String name, HostLog log, Random random) {
 *         disks.getOrDefault(name, new MemoryLog.Disk()).crash(random); // loses some of what was not synced
 *     }
 *
 *     @Override
 *     protected void discard(String name) {
 *         disks.remove(name);
 *     }
 * }
 * }</pre>
 */
@NullMarked
package dev.keelraft.testkit;

import org.jspecify.annotations.NullMarked;
