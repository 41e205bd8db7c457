/** Publishes the metrics of keel-host to Micrometer: see {@link dev.keelraft.micrometer.KeelMetrics}. */
@NullMarked
package dev.keelraft.micrometer;

import org.jspecify.annotations.NullMarked;
