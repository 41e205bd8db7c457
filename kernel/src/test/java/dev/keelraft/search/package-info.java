/**
 * An exhaustive search of small groups of real nodes. {@code kernel/docs/testing.md} has its assumptions.
 *
 * <p>{@code Starts} lists the cases. Each plays an opening on a {@code Group} of {@code Member}s, and has {@code
 * Budget}s for the {@code Input}s that follow. {@code Search} tries all their orders, and {@code History} checks the
 * rules. {@code MemberStates} computes each step of a member only once, and knows a state by its {@code Fingerprint}.
 *
 * <p>Add a case to {@code Starts}, with a planted fault that needs its budgets. One more input often multiplies the
 * states by ten, so move what you can into the opening. A search that exceeds its limit of states fails. {@code
 * -Dkeel.search.deep} adds the nightly budgets. The numbers of states, and a shortest trace of each planted fault,
 * are in {@code kernel/target/test-logs}.
 */
@NullMarked
package dev.keelraft.search;

import org.jspecify.annotations.NullMarked;
