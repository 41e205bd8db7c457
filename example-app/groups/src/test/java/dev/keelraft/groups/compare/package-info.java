/**
 * Compares keel-loop and keel-multiraft with dragonboat, SOFAJRaft and Apache Ratis. {@code METHOD.md} has the command and the method.
 *
 * <p>{@code Comparison} is the command. Its {@code Schedule} gives each {@code Side} a {@code Cluster} of three processes, and
 * measures the rows on them in turns. {@code Report} prints the {@code Results}.
 * In the rows on a slow {@code Line}, the cluster puts a {@code Relay} before each process.
 *
 * <p>{@code Member} is a process of a Java library, which it calls through a {@code Server}.
 * {@code src/compare/java} has the servers of the other Java libraries, and {@code src/compare/go} the process of dragonboat.
 */
@NullMarked
package dev.keelraft.groups.compare;

import org.jspecify.annotations.NullMarked;
