/** What a user implements: a {@link dev.keelraft.multiraft.StateMachine} on the heap, or a {@link dev.keelraft.multiraft.Database}. */
@NullMarked
package dev.keelraft.multiraft;

import org.jspecify.annotations.NullMarked;
