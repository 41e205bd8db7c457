/**
 * Measures keel-host beside other libraries that replicate a state machine. {@link dev.keelraft.host.compare.Comparison} starts three processes
 * of each, and gives them their load in turns. {@link dev.keelraft.host.compare.Member} is such a process.
 */
@NullMarked
package dev.keelraft.host.compare;

import org.jspecify.annotations.NullMarked;
