/**
 * Compares keel-loop and keel-multiraft with dragonboat, SOFAJRaft and Apache Ratis. keel-multiraft's {@code docs/benchmarks.md} has the command.
 *
 * <p>{@code Comparison} is the command. Its {@code Schedule} gives each {@code Side} a {@code Cluster} of three processes, and
 * measures the rows on them in turns. {@code Report} prints the {@code Results}.
 * In the rows on a slow {@code Line}, the cluster puts a {@code Relay} before each process.
 *
 * <p>{@code Member} is a process of a Java library, which it calls through a {@code Server}.
 * {@code src/compare/go} has the process of dragonboat.
 *
 * <ul>
 *   <li>Load. Each process makes the requests for the groups that it leads, and a new request follows each answer. A
 *       skewed load gives group n a share of about 1/n. In the rows "at all processes", each process makes a third of
 *       the reads of each group.
 *   <li>Turns. The sides take turns, and the processes of the others are stopped meanwhile. A ratio divides two
 *       neighbouring turns. A turn ends with its last answer, and only a successful answer counts.
 *   <li>Warm-up. The loads run in short bursts, and pause while the JIT is busy. A side is warm when the JIT takes
 *       less than a tenth of the processor time in each load. The JVMs stay for the next number of groups. The rates
 *       include what the JIT still takes.
 *   <li>Fixed rate. Requests become due evenly, in steps of 1 ms, and a latency counts from that time.
 *   <li>Fresh. New processes with empty logs get the load as soon as their leaders are in place. The sides take turns
 *       by whole starts.
 *   <li>Line. A relay queues one round trip, loses no byte, and has no slow start. No request waits in the client.
 *       The useful bytes count until the last answer.
 *   <li>Check. After each number of groups, each member reads all groups. The sum of their counts must include each
 *       acknowledged write, and may exceed that only by the writes that have failed.
 *   <li>Idle. The command waits until the processes have neither written nor compiled for 3 s, and then takes the
 *       mean of the three. The memory and the threads are those of the largest process, after the loads.
 *   <li>Kill. Each group of a new cluster gets four writes of 1 KiB. After 3 s without load, the process with the
 *       most leaders is killed. All groups serve when a survivor has read each one.
 * </ul>
 */
@NullMarked
package dev.keelraft.groups.compare;

import org.jspecify.annotations.NullMarked;
