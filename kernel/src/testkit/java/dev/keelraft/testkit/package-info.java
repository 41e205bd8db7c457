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
 * <p>A run demands the following:
 *
 * <ul>
 *   <li>After the faults, the simulator heals only a <i>core</i>: a majority of each configuration that still
 *       matters. Each other member stays stopped or cannot send. With pre-vote and check-quorum on all members, it
 *       may also receive nothing, flap, or reach only some members.
 *   <li>The group must then commit a new command and answer a read, each within 30 election timeouts, or 60 with
 *       priorities or without pre-vote. Finally all members are healed, and each must catch up. A limit begins again
 *       whenever a member stores or applies more of the entries that it lacked.
 *   <li>A leader of the testkit's own hosts sends no more than {@code FlowChecker} allows. A follower that stays slow
 *       must catch up, and may be sent at most three times what it lacked.
 * </ul>
 *
 * <p>Of 13 seeds, four generate the settings once for the run, three use the defaults, and six generate them for each
 * member and each start. The last two kinds also aim faults at rare moments, leave out ticks if the host implements
 * {@code passTicks}, and rescue copies of the group. In two of seven seeds, the default hosts confirm reads with
 * questions in packets. In one of eleven, the founders begin with {@code restart} at index 0; a run with your own
 * host, log, state machine or settings always bootstraps. {@code Report.coverage} prints how often each fault and
 * state occurred. {@code SimulationMain --help} explains runs from the command line.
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
