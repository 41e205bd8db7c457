package dev.keelraft.model;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A change of the group's members, as it is proposed and as its log entry contains it.
 *
 * <p>A change of more than one voter goes through a joint configuration (paper, section 6). In a joint configuration
 * every decision needs a majority of the old voters and a majority of the new voters. An empty change with
 * {@link Transition#AUTO} leaves the joint configuration.
 *
 * @param form how the entry is encoded
 * @param id any number that the host chooses; only {@link Form#V1} stores it
 * @param transition how the group gets to the new configuration
 * @param changes the single changes, in the order in which they are made; exactly one in {@link Form#V1}
 * @param context any bytes that the host chooses (for instance the new member's address). The change owns the array
 *     from now on: do not change it
 */
public record ConfChange(Form form, long id, Transition transition, List<Change> changes, byte[] context) {

    /** How an entry encodes a change. */
    public enum Form {
        /** etcd's older form, with one change and no transition. New hosts do not need it; mixed clusters may. */
        V1,
        /** The form that can encode every change. */
        V2
    }

    /** How the group gets from one configuration to the next. */
    public enum Transition {
        /** At once if that is safe, as it is for one single change; otherwise like {@link #JOINT_IMPLICIT}. */
        AUTO(0),
        /** Through a joint configuration, which the leader leaves by itself. */
        JOINT_IMPLICIT(1),
        /** Through a joint configuration, which the host leaves by proposing {@link #leave}. */
        JOINT_EXPLICIT(2);

        private final int number;

        Transition(int number) {
            this.number = number;
        }

        /** Returns the number of this transition on the wire. */
        public int number() {
            return number;
        }
    }

    /** The type of a single change. */
    public enum ChangeType {
        /** The node becomes a voter, whether it was a learner or not a member before. */
        ADD_VOTER(0),
        /** The member leaves the group. Its id must never be used again, except with another incarnation. */
        REMOVE(1),
        /**
         * Only the member's incarnation changes, if the change has one. The context may carry new information about the
         * member, such as a new address.
         */
        UPDATE(2),
        /** The node becomes a learner: it receives the log and does not vote. */
        ADD_LEARNER(3);

        private final int number;

        ChangeType(int number) {
            this.number = number;
        }

        /** Returns the number of this type on the wire. */
        public int number() {
            return number;
        }
    }

    /**
     * One single change.
     *
     * @param type what changes
     * @param nodeId the member that changes; with {@link NodeId#NONE} the change has no effect
     * @param incarnation the new incarnation of the member, any 64 bits; 0 does not change it. It has no meaning if the
     *     member is removed. A voter that has an incarnation keeps it for as long as it is a voter. See
     *     {@code RaftConfig.Builder.incarnation}
     */
    public record Change(ChangeType type, long nodeId, long incarnation) {
        /** Checks that there is a type. */
        public Change {
            Objects.requireNonNull(type, "type");
        }

        /** Creates a change without an incarnation. */
        public Change(ChangeType type, long nodeId) {
            this(type, nodeId, 0);
        }

        @Override
        public String toString() {
            return type + " " + Long.toUnsignedString(nodeId)
                    + (incarnation == 0 ? "" : "#" + Long.toHexString(incarnation));
        }
    }

    private static final byte[] NO_CONTEXT = {};

    /**
     * Checks that {@link Form#V1} can encode the change, and copies the list.
     *
     * @param form see above
     * @param id see above
     * @param transition {@link Transition#AUTO} in {@link Form#V1}
     * @param changes see above
     * @param context not copied
     */
    public ConfChange {
        Objects.requireNonNull(form, "form");
        Objects.requireNonNull(transition, "transition");
        Objects.requireNonNull(context, "context");
        changes = List.copyOf(changes);
        if (form == Form.V1 && (changes.size() != 1 || transition != Transition.AUTO)) {
            throw new IllegalArgumentException("Form.V1 needs exactly one change and no transition");
        }
        if (form == Form.V2 && id != 0) {
            throw new IllegalArgumentException("only Form.V1 can have an id: " + id);
        }
    }

    /** Creates a change with {@link Transition#AUTO} and no context. */
    public static ConfChange of(Change... changes) {
        return of(Transition.AUTO, List.of(changes), NO_CONTEXT);
    }

    /** Creates a change in {@link Form#V2}. */
    public static ConfChange of(Transition transition, List<Change> changes, byte[] context) {
        return new ConfChange(Form.V2, 0, transition, changes, context);
    }

    /** Creates a change in {@link Form#V1}. */
    public static ConfChange v1(long id, ChangeType type, long nodeId, byte[] context) {
        return new ConfChange(Form.V1, id, Transition.AUTO, List.of(new Change(type, nodeId)), context);
    }

    /** Creates the change that leaves a joint configuration. */
    public static ConfChange leave() {
        return of();
    }

    /** Returns whether this change leaves a joint configuration. */
    public boolean isLeave() {
        return form == Form.V2 && transition == Transition.AUTO && changes.isEmpty();
    }

    /** Returns whether this change goes through a joint configuration. */
    public boolean entersJoint() {
        return transition != Transition.AUTO || changes.size() > 1;
    }

    /** Returns whether the leader leaves the joint configuration by itself, if this change enters one. */
    public boolean autoLeave() {
        return transition != Transition.JOINT_EXPLICIT;
    }

    /** Returns the type of the log entry that contains this change. */
    public EntryType entryType() {
        return form == Form.V1 ? EntryType.CONF_CHANGE : EntryType.CONF_CHANGE_V2;
    }

    /**
     * Returns the payload of the log entry that contains this change: etcd's {@code ConfChange} or
     * {@code ConfChangeV2}.
     */
    public byte[] encode() {
        return ConfChangeWire.encode(this);
    }

    /**
     * Decodes the change that a log entry contains.
     *
     * @return empty if the payload is damaged, contains something that this version does not know, or is the
     *     application's
     */
    public static Optional<ConfChange> decode(Entry entry) {
        return switch (entry.type()) {
            case NORMAL -> Optional.empty();
            case CONF_CHANGE -> ConfChangeWire.decodeV1(entry.data());
            case CONF_CHANGE_V2 -> ConfChangeWire.decodeV2(entry.data());
        };
    }

    /** Returns whether all fields are equal; contexts are compared byte by byte. */
    @Override
    public boolean equals(Object other) {
        return other instanceof ConfChange that
                && form == that.form
                && id == that.id
                && transition == that.transition
                && changes.equals(that.changes)
                && Arrays.equals(context, that.context);
    }

    @Override
    public int hashCode() {
        return 31 * (31 * transition.hashCode() + changes.hashCode()) + Arrays.hashCode(context);
    }

    @Override
    public String toString() {
        return "ConfChange[" + form + ", " + transition + ", " + changes + ", context=" + context.length + " B]";
    }
}
