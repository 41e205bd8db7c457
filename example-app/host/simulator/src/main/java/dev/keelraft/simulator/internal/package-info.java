/**
 * Virtual time and a network for whole hosts. The tests of keel-host use them too. They are no API, and may change with
 * any release.
 */
@NullMarked
package dev.keelraft.simulator.internal;

import org.jspecify.annotations.NullMarked;
