package dev.keelraft.loop.testkit;

import dev.keelraft.loop.Database;
import dev.keelraft.loop.Database.Command;
import dev.keelraft.loop.Machine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** Random commands, and what a database answers that gets them one by one and never crashes. Command N has the index N + 1. */
final class Model {
    static final int COMMANDS = 300;
    private static final int QUESTIONS = 16;

    private final List<byte[]> commands = new ArrayList<>();
    private final List<byte[]> results = new ArrayList<>();
    private final List<byte[]> questions;

    /** By the number of applied commands. */
    private final List<List<String>> answers = new ArrayList<>();

    Model(
            Database database,
            Function<RandomGenerator, byte[]> commandsOf,
            Function<RandomGenerator, byte[]> queriesOf,
            RandomGenerator random)
            throws Exception {
        questions =
                Stream.generate(() -> queriesOf.apply(random)).limit(QUESTIONS).toList();
        database.clear();
        answers.add(answersOf(database));
        for (int number = 0; number < COMMANDS; number++) {
            commands.add(commandsOf.apply(random));
            results.add(copyOf(
                    Machine.of(database).apply(number + 1L, command(number).bytes())));
            answers.add(answersOf(database));
        }
    }

    private static byte[] copyOf(byte[] result) {
        return result == null ? new byte[0] : result.clone();
    }

    private List<String> answersOf(Database database) throws Exception {
        List<String> all = new ArrayList<>();
        for (byte[] question : questions) {
            all.add(Arrays.toString(copyOf(database.query(question.clone()))));
        }
        return all;
    }

    Command command(int number) {
        return new Command(number + 1L, commands.get(number).clone());
    }

    boolean hasResult(int number, byte[] result) {
        return Arrays.equals(results.get(number), copyOf(result));
    }

    /** Returns whether a database answers as after so many commands. */
    boolean isAfter(int count, Database database) throws Exception {
        return answers.get(count).equals(answersOf(database));
    }
}
