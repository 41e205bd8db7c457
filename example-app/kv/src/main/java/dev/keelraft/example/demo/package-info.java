/**
 * The command {@code demo}. It starts three server processes, writes through all of them, kills the leader and starts
 * it again, and checks that no write was lost or executed twice.
 *
 * <p>Read {@link dev.keelraft.example.demo.Demo} first, which has the steps. {@code Workload} defines the writes,
 * {@code Writers} sends them and handles unknown outcomes, {@code Ledger} records which writes must exist in the end,
 * and {@code Servers} runs the processes. The demo uses only etcd's flags and client API, so it can also run etcd
 * itself.
 */
@NullMarked
package dev.keelraft.example.demo;

import org.jspecify.annotations.NullMarked;
