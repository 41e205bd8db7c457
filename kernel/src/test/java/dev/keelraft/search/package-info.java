/**
 * An exhaustive search of small groups of real nodes. {@code kernel/docs/search.md} has its bounds and assumptions.
 *
 * <p>{@code Starts} lists the cases. Each plays an opening on a {@code Group} of {@code Member}s, and has {@code
 * Budget}s for the {@code Input}s that follow. {@code Search} tries all their orders, and {@code History} checks the
 * rules. {@code MemberStates} computes each step of a member only once, and knows a state by its {@code Fingerprint}.
 */
@NullMarked
package dev.keelraft.search;

import org.jspecify.annotations.NullMarked;
