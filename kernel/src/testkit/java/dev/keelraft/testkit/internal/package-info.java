/**
 * What Keel's test tools share: the model of what a power loss leaves of files, and texts for users' data. It is not part
 * of the API, and may change in any release.
 */
@NullMarked
package dev.keelraft.testkit.internal;

import org.jspecify.annotations.NullMarked;
