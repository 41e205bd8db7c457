package dev.keelraft.map;

import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import java.util.Optional;

/** Says why a request has had no effect, with a status of HTTP. */
public final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final int status;

    /** The address of the leader, if the request should go there. */
    final transient Optional<String> leader;

    /** Whether it is about one call of the member. Otherwise the service has judged the whole request. */
    boolean isOfMember;

    Refusal(int status, String message) {
        this(status, message, Optional.empty());
    }

    private Refusal(int status, String message, Optional<String> leader) {
        super(message, null, false, false); // an answer needs no stack trace
        this.status = status;
        this.leader = leader;
    }

    Refusal ofMember() {
        isOfMember = true;
        return this;
    }

    /** Checks input. The exception becomes status 400 for a request, and exit code 2 for a flag. */
    public static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }

    /** Returns a refusal that may be over soon. */
    public static Refusal tryAgain(String reason) {
        return new Refusal(HTTP_UNAVAILABLE, reason + "; try again");
    }

    static Refusal notLeader(Optional<String> leader) {
        return new Refusal(
                HTTP_UNAVAILABLE,
                "no leader is known: it needs a majority of the voters, and at first all founders; try again",
                leader);
    }
}
