/**
 * The admin port. {@code AdminWire} has the bytes, which keel-tool uses too. {@code AdminServer} limits the
 * connections, {@code AdminConnection} serves one request, and {@code Administration} carries it out.
 */
@NullMarked
package dev.keelraft.host.internal.admin;

import org.jspecify.annotations.NullMarked;
