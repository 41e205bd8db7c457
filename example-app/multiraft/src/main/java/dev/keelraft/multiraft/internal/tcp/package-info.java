/**
 * Carries packets and calls between the processes of a cluster over TCP, with or without {@code Tls}.
 *
 * <ol>
 *   <li>{@code Transport} is the API, and {@code Addresses} says where each process listens.
 *   <li>A {@code Link} sends to one peer, and an {@code Inlet} receives from one: {@code FrameWriter} to
 *       {@code FrameReader}, after the {@code Handshake} has exchanged a {@code Greeting} and two {@code Book}s.
 *   <li>{@code Acceptor} accepts connections, and {@code CallConnections} keeps those of calls. {@code Sockets} owns each thread and each {@code Connection}.
 *   <li>{@code Presence} tells a rescue whether a process runs.
 * </ol>
 *
 * <p>The wire format uses the encodings of {@link java.io.DataOutput}:
 *
 * <pre>
 * greeting  magic, int version, UTF cluster, long from, UTF address, long to, byte kind ('P' or 'C'), book
 * answer    magic, UTF reason of a refusal; if the reason is empty, a book follows
 * magic     0x89 "KEELG" CR LF
 * book      short count, and for the sender and each process that it reaches: long id, UTF address.
 *           Before these, each pair of the proof has the sender's id, and the address KEY.VALUE.proof:0 in hexadecimal
 * frame     int length (1 to 64 MiB), int CRC-32C of the packets, packets
 * </pre>
 *
 * <p>After a greeting of kind 'P', the sender writes frames. While they arrive, the receiver writes one byte each
 * second, so that the sender notices a receiver that has vanished. That byte is 1 if the receiver does not find the sender
 * at its address, and otherwise 0. After a greeting of kind 'C', both directions belong
 * to the call, which needs its own checksums. For a further call, the caller sends 'N', and the receiver repeats it or closes.
 * The greeting guards against mistakes; only TLS authenticates a process.
 */
@NullMarked
package dev.keelraft.multiraft.internal.tcp;

import org.jspecify.annotations.NullMarked;
