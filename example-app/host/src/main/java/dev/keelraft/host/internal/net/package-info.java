/**
 * The rules that all ports, clients and keel-tool share. {@code Address} reads addresses and lists of them,
 * {@code Names} looks them up, and {@code PeerCertificates} has the checks that follow a TLS handshake.
 */
@NullMarked
package dev.keelraft.host.internal.net;

import org.jspecify.annotations.NullMarked;
