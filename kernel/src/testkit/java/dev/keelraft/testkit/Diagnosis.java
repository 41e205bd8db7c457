package dev.keelraft.testkit;

import dev.keelraft.testkit.Violation.Rule;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Adds the likely cause to a violation that shows only a symptom of a user's mistake. */
final class Diagnosis {
    /** How a node refuses the calls of the other kind of host. */
    private static final Pattern WRONG_WRITES = Pattern.compile("(with|without) asynchronous storage writes call");

    private final Lanes lanes = new Lanes();
    private boolean reportsEntries;
    private boolean reportsMembers;
    private boolean hadOverdueTicks;

    Lanes lanes() {
        return lanes;
    }

    void entryReported() {
        reportsEntries = true;
    }

    void membersReported() {
        reportsMembers = true;
    }

    /** Notes that a member with leases has missed ticks in a pause. */
    void ticksWereOverdue() {
        hadOverdueTicks = true;
    }

    Violation explain(SimulatedCluster cluster, Violation found) {
        if (!(reportsEntries && reportsMembers)
                && cluster.safetyChecker().decidedIndex() > cluster.setup().members()) {
            return found.explained("No host has called Site." + (reportsEntries ? "configured" : "applied")
                    + ", which the simulator needs: mend that first");
        }
        Matcher wrongWrites = WRONG_WRITES.matcher(String.valueOf(found.getMessage()));
        if (cluster.options().hasOwnHosts() && wrongWrites.find()) {
            return found.explained("The seed has chosen this setting. If your host does not follow Site.config(), add"
                    + " withConfig(config -> config.asyncStorageWrites("
                    + wrongWrites.group(1).equals("without") + "))");
        }
        if (cluster.options().machines().isPresent()
                && (found.rule() == Rule.LINEARIZABILITY || found.rule() == Rule.NO_FAILURE)) {
            return found.explained(
                    "A state machine of withMachines must behave as Registers does; for other commands, use withService");
        }
        if (cluster.options().hasOwnHosts() && hadOverdueTicks && found.rule() == Rule.LINEARIZABILITY) {
            return found.explained(Duty.OVERDUE_TICKS_FIRST.text());
        }
        if (!cluster.options().hasOwnHosts() || found.rule() != Rule.LIVENESS || found.namesDuty()) {
            return found;
        }
        Optional<String> omitted = cluster.memberList().stream()
                .flatMap(member -> member.omissions().flatMap(Omissions::describe).stream()
                        .map(text -> "The host of node " + member.id() + " " + text))
                .findFirst();
        // A host may learn of its removal in its own way, so its stop need not be the cause.
        for (SimulatedMember member : cluster.memberList()) {
            if (member.hasEndedItself() && !cluster.removals().isKnownTo(member)) {
                return found.explained("The host of node " + member.id() + " has stopped. "
                        + Duty.RUN_UNTIL_REMOVED.text() + ". " + Duty.DRIVE_NODE.text()
                        + omitted.map(text -> ". " + text).orElse(""));
            }
        }
        // A member that is stuck can also silence a lane, so a run with both names both.
        Optional<String> causes = Stream.concat(lanes.describeStuck(cluster).stream(), omitted.stream())
                .reduce((first, second) -> first + ". " + second);
        if (causes.isPresent()) {
            return found.explained(causes.get());
        }
        return found.explained(
                (cluster.clients().areForgotten() ? Duty.ANSWER_READS.text() + ". " : "") + Duty.DRIVE_NODE.text());
    }
}
