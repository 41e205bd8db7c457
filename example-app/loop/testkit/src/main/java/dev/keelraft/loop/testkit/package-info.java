/** Runs keel-loop and your machine in the simulator. Begin with {@link dev.keelraft.loop.testkit.SimulatedLoop}. */
@NullMarked
package dev.keelraft.loop.testkit;

import org.jspecify.annotations.NullMarked;
