package dev.keelraft.example.server;

import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.NodeId;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;
import org.yaml.snakeyaml.resolver.Resolver;
import picocli.CommandLine.Model.CommandSpec;

/**
 * A configuration file in etcd's format: YAML, with the names of the flags as keys. The flags for certificates are in two sections of their
 * own.
 *
 * @param flags as on the command line
 * @param unknown the keys that etcd does not know either
 */
record ConfigFile(List<String> flags, List<String> unknown) {
    /** The sections, and whom they are for. */
    private static final Map<String, String> SECTIONS =
            Map.of("client-transport-security", "client", "peer-transport-security", "peer");

    /** The keys whose value is a time, for which a number counts nanoseconds. */
    private static final Pattern TIMES = Pattern.compile(".*watch-progress-notify-interval");

    /** Reads dates and times of the day as text, as etcd's parser does. */
    private static final class PlainResolver extends Resolver {
        @Override
        public Tag resolve(NodeId kind, String value, boolean isImplicit) {
            Tag tag = super.resolve(kind, value, isImplicit);
            return kind == NodeId.scalar && (tag.equals(Tag.TIMESTAMP) || value.contains(":")) ? Tag.STR : tag;
        }
    }

    /**
     * Reads a file.
     *
     * @param command whose flags are known
     * @throws IllegalArgumentException if the file cannot be read; the message says why
     */
    static ConfigFile read(Path file, CommandSpec command) {
        Object content;
        try (InputStream in = Files.newInputStream(file)) {
            DumperOptions unused = new DumperOptions();
            content = new Yaml(
                            new SafeConstructor(new LoaderOptions()),
                            new Representer(unused),
                            unused,
                            new PlainResolver())
                    .load(in);
        } catch (IOException | YAMLException e) {
            throw new IllegalArgumentException(
                    "--config-file " + file + " cannot be read: " + e.toString().replaceAll("\\s+", " "), e);
        }
        if (!(content instanceof Map<?, ?> entries)) {
            throw new IllegalArgumentException(
                    "--config-file " + file + ": must have lines such as name: m1, as etcd's configuration file");
        }
        ConfigFile config = new ConfigFile(new ArrayList<>(), new ArrayList<>());
        entries.forEach((key, value) -> config.add(nameOf(key), value, command));
        return config;
    }

    private static String nameOf(@Nullable Object key) {
        return String.valueOf(key).toLowerCase(Locale.ROOT);
    }

    private void add(String name, @Nullable Object value, CommandSpec command) {
        if (SECTIONS.containsKey(name) && value != null) {
            addSection(name, value, command);
        } else if (command.findOption("--" + name) == null || name.matches("config-file|help|version")) {
            if (value != null) {
                unknown.add(name);
            }
        } else if (!textOf(value).isEmpty()) {
            flags.add("--" + name + "=" + textOf(value)
                    + (value instanceof Number && TIMES.matcher(name).matches() ? "ns" : ""));
        }
    }

    /* A key with a typing error might have been meant to keep somebody out. */
    private void addSection(String section, Object value, CommandSpec command) {
        if (!(value instanceof Map<?, ?> entries)) {
            throw new IllegalArgumentException(section + " must have keys below it, such as cert-file");
        }
        String whose = SECTIONS.getOrDefault(section, "");
        entries.forEach((key, inner) -> {
            String name = nameOf(key);
            String flag = switch (name) {
                case "allowed-cn", "allowed-hostname" -> whose + "-cert-" + name;
                case "crl-file" -> whose + "-" + name;
                // etcd does not look at it for clients either.
                case "skip-client-san-verification" -> "peer-" + name;
                default -> whose.equals("peer") ? "peer-" + name : name;
            };
            if (command.findOption("--" + flag) == null) {
                throw new IllegalArgumentException(section + " has the unknown key " + name);
            }
            add(flag, inner, command);
        });
    }

    /** Returns a value as a flag has it. Of a section only the values that say something count. */
    private static String textOf(@Nullable Object value) {
        if (value instanceof List<?> list) {
            return list.stream()
                    .map(inner -> inner instanceof List<?> || inner instanceof Map<?, ?> ? "?" : textOf(inner))
                    .collect(Collectors.joining(","));
        }
        if (value instanceof Map<?, ?> section) {
            return section.values().stream()
                            .allMatch(inner -> inner == null || inner.equals("") || inner.equals(List.of()))
                    ? ""
                    : "?";
        }
        if (value instanceof Double number && Double.isFinite(number)) {
            return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
        }
        return value == null ? "" : value.toString();
    }
}
