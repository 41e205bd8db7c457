package dev.keelraft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintStream;
import java.util.Scanner;

/** A program that reads the nanoseconds of each turn, and answers with its rounds per second. It exits at the end of its input. */
final class PeerProcess implements AutoCloseable {
    private final PrintStream turns;
    private final Scanner rates;

    PeerProcess(String... command) throws IOException {
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        turns = new PrintStream(process.getOutputStream(), true, UTF_8);
        rates = new Scanner(process.getInputStream(), UTF_8);
    }

    double turn() {
        turns.println(ShortTurns.TURN_NANOS);
        return Double.parseDouble(rates.nextLine());
    }

    @Override
    public void close() {
        turns.close();
        rates.close();
    }
}
