/**
 * The command {@code bench}, which measures the puts per second of a group, and their latency. It uses etcd's client
 * API, so it can also measure etcd.
 *
 * <p>Read {@code Bench} first, which explains what is measured and what is not.
 */
@NullMarked
package dev.keelraft.example.bench;

import org.jspecify.annotations.NullMarked;
