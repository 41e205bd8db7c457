package dev.keelraft.example.server;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Takes flags from variables of the environment, under the names that etcd gives them: {@code --initial-cluster} from
 * {@code ETCD_INITIAL_CLUSTER}. A flag on the command line counts more, and an empty variable counts as none.
 */
final class EtcdVariables implements IDefaultValueProvider {
    private static final String PREFIX = "ETCD_";

    private final Map<String, String> environment;

    /** Uses the environment of this process. */
    EtcdVariables() {
        this(System.getenv());
    }

    EtcdVariables(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public @Nullable String defaultValue(ArgSpec argument) {
        return argument instanceof OptionSpec option && !option.usageHelp() && !option.versionHelp()
                ? namesOf(option)
                        .map(environment::get)
                        .filter(value -> value != null && !value.isBlank())
                        .map(String::strip)
                        .findFirst()
                        .orElse(null)
                : null;
    }

    /** Returns the names of the variables for a flag: some flags have an old name too. */
    private static Stream<String> namesOf(OptionSpec option) {
        return Arrays.stream(option.names()).map(EtcdVariables::nameOf);
    }

    /** Returns the name of the variable for a flag. */
    static String nameOf(String flag) {
        return PREFIX + flag.replaceFirst("^-+", "").replace('-', '_').toUpperCase(Locale.ROOT);
    }

    /** Returns the variables that look like flags of etcd, and that etcd 3.6 does not know either. */
    List<String> unknown(CommandSpec command) {
        Map<String, String> left = new TreeMap<>(environment);
        command.options().forEach(option -> namesOf(option).forEach(left::remove));
        left.values().removeIf(String::isBlank);
        return left.keySet().stream().filter(name -> name.startsWith(PREFIX)).toList();
    }
}
