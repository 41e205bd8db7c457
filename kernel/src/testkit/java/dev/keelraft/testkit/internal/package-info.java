/**
 * The model of what a power loss leaves of files, shared by the tests of keel-wal and by keel-wal-testkit. It is not part
 * of the API, and may change in any release.
 */
@NullMarked
package dev.keelraft.testkit.internal;

import org.jspecify.annotations.NullMarked;
