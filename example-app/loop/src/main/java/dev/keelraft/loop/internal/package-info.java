/** What keel-loop-testkit needs of the loop. Nothing here is promised. */
@NullMarked
package dev.keelraft.loop.internal;

import org.jspecify.annotations.NullMarked;
