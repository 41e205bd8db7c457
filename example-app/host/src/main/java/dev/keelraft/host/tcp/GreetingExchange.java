package dev.keelraft.host.tcp;

import java.util.Arrays;

/** Keeps the greetings on one connection for messages current, and ends the connection if the host refuses one. */
final class GreetingExchange {
    private record Heard(byte[] greeting, boolean isIncoming) {}

    private final Context context;
    private final long member;
    private final Connection connection;
    private final MemberQueue queue;
    private volatile Heard heard;
    private byte[] sent = {};

    /** Passes the first greeting, which is checked already, to the host. */
    GreetingExchange(Context context, Connection connection, Hello hello, boolean isIncoming, MemberQueue queue) {
        this.context = context;
        this.member = hello.from();
        this.connection = connection;
        this.queue = queue;
        this.heard = new Heard(hello.greeting(), isIncoming);
        context.handler().greeted(member, hello.greeting());
    }

    void received(byte[] greeting) throws RefusedException {
        if (!Arrays.equals(greeting, heard.greeting)) {
            context.checkGreeting(member, greeting, false);
            heard = new Heard(greeting, false);
            context.handler().greeted(member, greeting);
        }
    }

    /** Any thread: checks the other process again, and sends it the own greeting if that is new. */
    synchronized void review(byte[] own) {
        Heard last = heard;
        try {
            context.checkGreeting(member, last.greeting, last.isIncoming);
        } catch (RefusedException e) {
            connection.fail(e);
            return;
        }
        if (last.greeting.length > 0
                && !Arrays.equals(own, sent)
                && queue.offer(new Frame.OfGreeting(own)).isTaken()) {
            sent = own;
        }
    }
}
