package dev.keelraft.search;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.search.Input.Kind;
import java.util.ArrayList;
import java.util.List;

/**
 * How often an input may occur after the opening, at all members together.
 *
 * @param members the ids of the members that may get the input, such as "12"; empty for all
 * @param changes the configuration changes that a leader may propose, in the notation of {@link #change}
 */
record Budget(int count, Kind kind, String members, List<String> changes) {
    static Budget upTo(int count, Kind kind, String... changes) {
        return new Budget(count, kind, "", List.of(changes));
    }

    Budget at(String ids) {
        return new Budget(count, kind, ids, changes);
    }

    boolean allows(int member) {
        return members.isEmpty() || members.indexOf('0' + member) >= 0;
    }

    /** Reads a change: +2 adds a voter, -2 removes, ~2 adds a learner or demotes, =2 updates; #1 is an incarnation. */
    static ConfChange change(String text) {
        List<ChangeType> types =
                List.of(ChangeType.ADD_VOTER, ChangeType.REMOVE, ChangeType.ADD_LEARNER, ChangeType.UPDATE);
        List<Change> parts = new ArrayList<>();
        for (String part : text.split("(?=[-+~=])", -1)) {
            long incarnation = part.length() > 2 ? Long.parseLong(part.substring(3)) : 0;
            parts.add(new Change(types.get("+-~=".indexOf(part.charAt(0))), part.charAt(1) - '0', incarnation));
        }
        return ConfChange.of(parts.toArray(Change[]::new));
    }

    @Override
    public String toString() {
        return count + " × " + kind + (changes.isEmpty() ? "" : " `" + String.join(" ", changes) + "`")
                + (members.isEmpty() ? "" : " at " + String.join("/", members.split("")));
    }
}
