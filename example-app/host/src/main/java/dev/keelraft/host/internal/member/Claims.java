package dev.keelraft.host.internal.member;

import dev.keelraft.host.Transport;
import dev.keelraft.host.internal.protocol.BootstrapQuestion;
import dev.keelraft.host.internal.threads.Ids;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The processes that claim to know an earlier directory of this sole founder. Either the founder has lost its disk, or
 * it has got an address of another deployment. It cannot tell which. So it refuses its clients while a claim is
 * repeated, and neither stops nor stores the claim. Any thread.
 */
public final class Claims {
    /** A claim expires if it is not repeated for so many election timeouts. */
    private static final int LASTING_TIMEOUTS = 10;

    private static final Logger LOG = System.getLogger(Claims.class.getName());

    private record Claim(long group, BootstrapQuestion question, int timeouts) {}

    private final Transport transport;
    private final Map<Long, Claim> claims = new ConcurrentSkipListMap<>();

    Claims(Transport transport) {
        this.transport = transport;
    }

    /** Notes that a process has answered a question with a claim. */
    public void note(long group, BootstrapQuestion question) {
        if (claims.put(question.to(), new Claim(group, question, 0)) == null) {
            LOG.log(Level.WARNING, "group " + group + ": " + reasonOf(question.to()));
        }
    }

    public boolean exist() {
        return !claims.isEmpty();
    }

    /** Returns why the founder refuses its clients; empty if it serves them. */
    Optional<String> reason() {
        return exist() ? claims.keySet().stream().findFirst().map(Claims::reasonOf) : Optional.empty();
    }

    private static String reasonOf(long member) {
        return "this sole founder serves no client while member " + Ids.text(member)
                + " of an older group knows its id. If the founder has lost its disk, stop it, and replace it under a"
                + " new id. Otherwise correct the address in the other deployment";
    }

    /** Lets an election timeout pass, and asks again, because a quiescent group sends nothing by itself. */
    void askAgain() {
        claims.replaceAll((member, claim) -> new Claim(claim.group, claim.question, claim.timeouts + 1));
        if (claims.values().removeIf(claim -> claim.timeouts > LASTING_TIMEOUTS) && !exist()) {
            LOG.log(
                    Level.WARNING,
                    "the older group has become silent, so this sole founder serves its own, new cluster. If it has lost its disk,"
                            + " its clients now miss the old data: stop it, and replace it under a new id");
        }
        claims.values().forEach(claim -> transport.send(claim.group, claim.question.encode()));
    }
}
