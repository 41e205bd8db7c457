/**
 * Internal: the members of a group, and the rules for changing them (paper, section 6; thesis 4). Pure values and
 * functions, without nodes or logs; and {@code ChangeHistory}, by which kernel and keel-wal check the members of a host.
 */
@NullMarked
package dev.keelraft.confchange;

import org.jspecify.annotations.NullMarked;
