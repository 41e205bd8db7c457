package dev.keelraft.example.kv;

import dev.keelraft.example.kv.wire.ErrorStatus;

/**
 * The errors that clients can get: a status code of gRPC and a text.
 *
 * <p>Clients use the text to decide whether to try again, and whether to try another member. So codes and texts are
 * exactly those of etcd ({@code api/v3rpc/rpctypes/error.go} of etcd 3.6.16). The text of an error that does not exist in
 * etcd begins with {@code keel}.
 */
public enum EtcdError {
    /** A key is empty. */
    EMPTY_KEY(Code.INVALID_ARGUMENT, "etcdserver: key is not provided"),
    /** A put must keep the value or lease of a missing key; or, as in etcd, an operation of a transaction is empty. */
    KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "etcdserver: key not found"),
    /** A put has a value, but must keep the old one. */
    VALUE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: value is provided"),
    /** A put has a lease, but must keep the old one. */
    LEASE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: lease is provided"),
    /** A transaction has more than {@link RequestValidator#MAX_OPERATIONS} operations or comparisons. */
    TOO_MANY_OPERATIONS(Code.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
    /** A transaction writes a key twice. */
    DUPLICATE_KEY(Code.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
    /** A range has an unknown sort order or sort field. */
    INVALID_SORT_OPTION(Code.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
    /** A write is larger than {@link RequestValidator#MAX_REQUEST_BYTES}. */
    REQUEST_TOO_LARGE(Code.INVALID_ARGUMENT, "etcdserver: request is too large"),
    /** The peer URLs of a member are not URLs that a member can have. */
    MEMBER_BAD_URLS(Code.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
    /** There is no member with that id. */
    MEMBER_NOT_FOUND(Code.NOT_FOUND, "etcdserver: member not found"),
    /** Another member has one of the peer URLs. */
    PEER_URL_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
    /** The member has a vote already. */
    MEMBER_NOT_LEARNER(Code.FAILED_PRECONDITION, "etcdserver: can only promote a learner member"),
    /** The learner has not caught up yet. */
    LEARNER_NOT_READY(
            Code.FAILED_PRECONDITION, "etcdserver: can only promote a learner member which is in sync with leader"),
    /** After the change, the group would have no majority of running members. */
    NOT_ENOUGH_STARTED_MEMBERS(
            Code.FAILED_PRECONDITION, "etcdserver: re-configuration failed due to not enough started members"),
    /** The lease does not exist. */
    LEASE_NOT_FOUND(Code.NOT_FOUND, "etcdserver: requested lease not found"),
    /** Another lease has this id. */
    LEASE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: lease already exists"),
    /** The time to live of a lease is too long. */
    LEASE_TTL_TOO_LARGE(Code.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
    /** Only the leader can serve the request. */
    NOT_LEADER(Code.FAILED_PRECONDITION, "etcdserver: not leader"),
    /** The member that should lead has no vote. */
    BAD_LEADER_TRANSFEREE(Code.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
    /** There are no users. */
    AUTH_NOT_ENABLED(Code.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
    /** A queue of the member is full. The request was not and will not be executed. */
    TOO_MANY_REQUESTS(Code.RESOURCE_EXHAUSTED, "etcdserver: too many requests"),
    /** There is no room to store a write. The write was not and will not be executed. */
    NO_SPACE(Code.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
    /** The response would exceed the maximum size of a message. Nothing was changed. */
    RESPONSE_TOO_LARGE(Code.RESOURCE_EXHAUSTED, "keel: response is too large; request fewer keys, or set a limit"),
    /** The client has said before that it has the result of this command. */
    COMMAND_ACKNOWLEDGED(
            Code.FAILED_PRECONDITION, "keel: this command was executed before, and its result was acknowledged"),
    /** The requested revision is no longer kept. */
    COMPACTED(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
    /** The requested revision does not exist yet. */
    FUTURE_REVISION(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
    /** No leader is known. The request was not and will not be executed. */
    NO_LEADER(Code.UNAVAILABLE, "etcdserver: no leader"),
    /** The leader is changing, or changed while a read waited for it. The request was not and will not be executed. */
    LEADER_CHANGED(Code.UNAVAILABLE, "etcdserver: leader changed"),
    /** The member is stopping. A write that was sent may still be executed. */
    STOPPED(Code.UNAVAILABLE, "etcdserver: server stopped"),
    /** The request has timed out. A write may have been executed, or may still be. */
    TIMEOUT(Code.UNAVAILABLE, "etcdserver: request timed out"),
    /**
     * The leader that had a write has failed, and there is no new leader. The write may have been executed, or may
     * still be.
     */
    LEADER_FAILED(Code.UNAVAILABLE, "etcdserver: request timed out, possibly due to previous leader failure"),
    /**
     * The disk of this member is stalled, so the member cannot apply the entries that the answer depends on. A write
     * may have been executed, or may still be.
     */
    APPLY_STALLED(Code.UNAVAILABLE, "etcdserver: request timed out, waiting for the applied index took too long");

    /** The status codes of gRPC that are used here, as numbers, because the state machine does not depend on gRPC. */
    private static final class Code {
        static final int INVALID_ARGUMENT = 3;
        static final int NOT_FOUND = 5;
        static final int RESOURCE_EXHAUSTED = 8;
        static final int FAILED_PRECONDITION = 9;
        static final int OUT_OF_RANGE = 11;
        static final int UNAVAILABLE = 14;
    }

    private final int code;
    private final String text;

    EtcdError(int code, String text) {
        this.code = code;
        this.text = text;
    }

    /** Returns the number of the gRPC status code. */
    public int code() {
        return code;
    }

    /** Returns the text of the status. */
    public String text() {
        return text;
    }

    /** Returns the error as results store it: with code and text, so that stored results do not depend on this enum. */
    ErrorStatus toWire() {
        return ErrorStatus.newBuilder().setCode(code).setText(text).build();
    }
}
