package dev.keelraft.host;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.InstanceofCheck;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.keelraft.host.internal.state.ReplicatedState;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Holds the layers that the tour of the package describes. */
class ArchitectureTest {
    private static final String ROOT = "dev.keelraft.host";
    private static final JavaClasses MAIN = new ClassFileImporter()
            .importUrl(RaftHost.class.getProtectionDomain().getCodeSource().getLocation());

    /**
     * The classes of the root package that put the layers together. Its other types are the contracts that the layers
     * fulfil.
     */
    private static final Set<String> ENTRANCES =
            Set.of("RaftHost", "RaftGroup", "GroupClient", "Restore", "Rescue", "Placement", "AdminPort");

    /** The classes of the package {@code tcp} that serve clients or start a node, and are no part of the transport. */
    private static final Set<String> CLIENTS = Set.of(
            "tcp.ClientPort",
            "tcp.ServedClient",
            "tcp.RaftClient",
            "tcp.RemoteGroup",
            "tcp.ClientLink",
            "tcp.RaftNode",
            "tcp.NodeProcess",
            "tcp.Queries");

    /** From the bottom. */
    private static final List<String> LAYERS = List.of(
            "internal.threads",
            "internal.net",
            "contracts",
            "internal.placement",
            "internal.protocol",
            "internal.disk",
            "internal.state",
            "internal.member",
            "internal.quiescence",
            "internal.guard",
            "internal.group",
            "internal.loop",
            "internal.admin",
            "entrances",
            "internal.client",
            "internal.node",
            "transport",
            "tcp",
            "clients");

    private static String layerOf(JavaClass type) {
        String name = type.getName().substring(ROOT.length() + 1).split("\\$", -1)[0];
        if (CLIENTS.contains(name)) {
            return "clients";
        }
        if (name.contains(".")) {
            return name.substring(0, name.lastIndexOf('.'));
        }
        return ENTRANCES.contains(name) ? "entrances" : "contracts";
    }

    private record Use(JavaClass user, JavaClass used) {
        @Override
        public String toString() {
            return user.getName() + " uses " + used.getName();
        }
    }

    private static Stream<Use> uses() {
        return MAIN.stream()
                .flatMap(user -> user.getDirectDependenciesFromSelf().stream()
                        .map(dependency ->
                                new Use(user, dependency.getTargetClass().getBaseComponentType())))
                .filter(use -> use.used.getName().startsWith(ROOT + "."))
                .distinct();
    }

    @Test
    void each_layer_uses_only_those_below_it() {
        assertThat(MAIN.stream().map(ArchitectureTest::layerOf).distinct()).containsExactlyInAnyOrderElementsOf(LAYERS);
        assertThat(uses().filter(use -> LAYERS.indexOf(layerOf(use.used)) > LAYERS.indexOf(layerOf(use.user))))
                .isEmpty();
    }

    /* A user's transport has no more than these either. */
    @Test
    void transports_use_only_the_contracts_and_their_shared_parts() {
        assertThat(uses().filter(use -> List.of("transport", "tcp").contains(layerOf(use.user))))
                .allMatch(use ->
                        List.of("internal.net", "contracts", "transport", "tcp").contains(layerOf(use.used)));
    }

    /* Otherwise each new kind of state would add its own tests to the loop. */
    @Test
    void only_the_implementations_of_a_state_know_its_kind() {
        Set<String> kinds = Set.of(
                "MachineState",
                "HeapState",
                "DiskState",
                "DiskStates",
                "ApplicationState",
                "OpenStore",
                "OpenStores",
                "HostRows");
        // These choose the kind, when a group starts or a command is encoded.
        Set<String> choosers = Set.of("Groups", "GroupClient");
        Function<JavaClass, String> nameOf = type -> type.getName().replaceAll(".*\\.|\\$.*", "");

        assertThat(uses().filter(use -> kinds.contains(nameOf.apply(use.used))).map(use -> nameOf.apply(use.user)))
                .isNotEmpty()
                .allMatch(user -> kinds.contains(user) || choosers.contains(user));
        assertThat(MAIN.stream()
                        .filter(type -> !kinds.contains(nameOf.apply(type)))
                        .flatMap(type -> type.getInstanceofChecks().stream())
                        .map(InstanceofCheck::getRawType))
                .noneMatch(type -> type.isAssignableTo(ReplicatedState.class)
                        || type.isAssignableTo(StateMachine.class)
                        || type.isAssignableTo(Application.class));
    }

    /* Listeners is what HostListener.both returns. */
    @Test
    void the_root_package_is_the_api() {
        assertThat(MAIN.stream()
                        .filter(type -> type.getPackageName().equals(ROOT) && type.isTopLevelClass())
                        .filter(type -> !type.getModifiers().contains(JavaModifier.PUBLIC))
                        .map(JavaClass::getSimpleName))
                .containsExactlyInAnyOrder("Listeners", "package-info");
    }

    @Test
    void no_internal_type_shows_in_the_api() {
        assertThat(MAIN.stream()
                        .filter(type -> !type.getPackageName().contains(".internal."))
                        .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
                        .flatMap(type -> type.getMembers().stream())
                        .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
                        .flatMap(member -> member.getAllInvolvedRawTypes().stream()))
                .isNotEmpty()
                .noneMatch(type -> type.getName().contains(".internal."));
    }

    /* The wait for a real thread to end takes real time. */
    @Test
    void the_layers_read_the_time_from_their_clock() {
        noClasses()
                .that()
                .resideInAPackage(ROOT + ".internal..")
                .and()
                .haveNameNotMatching(".*\\.(Clock.*|HostThreads)")
                .should()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .check(MAIN);
    }
}
