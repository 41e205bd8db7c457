package dev.keelraft.example.kv;

import dev.keelraft.example.etcd.wire.AlarmMember;
import dev.keelraft.example.etcd.wire.AlarmRequest;
import dev.keelraft.example.etcd.wire.AlarmType;
import java.util.Comparator;

/**
 * An alarm that a member has raised. All members know it until it is disarmed.
 *
 * @param member the id of the member, unsigned
 */
public record Alarm(long member, AlarmType type) implements Comparable<Alarm> {
    private static final Comparator<Alarm> ORDER =
            Comparator.comparing(Alarm::member, Session.ORDER).thenComparing(Alarm::type);

    static Alarm of(AlarmMember wire) {
        return new Alarm(wire.getMemberID(), wire.getAlarm());
    }

    /** Returns the alarm as clients see it. */
    public AlarmMember toWire() {
        return AlarmMember.newBuilder().setMemberID(member).setAlarm(type).build();
    }

    /** Returns whether a request means this alarm. Without a member it means those of all members, and without a type all types. */
    public boolean isNamedBy(AlarmRequest request) {
        return (request.getMemberID() == 0 || request.getMemberID() == member)
                && (request.getAlarm() == AlarmType.NONE || request.getAlarm() == type);
    }

    @Override
    public int compareTo(Alarm other) {
        return ORDER.compare(this, other);
    }
}
