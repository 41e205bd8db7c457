package dev.keelraft.example.server;

import dev.keelraft.example.net.Tls;
import dev.keelraft.example.peer.Introduction;
import dev.keelraft.example.peer.wire.ClusterDescription;
import dev.keelraft.example.peer.wire.DescribedMember;
import dev.keelraft.example.server.Cluster.ClusterMember;
import dev.keelraft.example.server.ServerFailure.Kind;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Asks running members about their cluster at the first start of a member that joins. */
final class RunningCluster {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private RunningCluster() {}

    /**
     * Finds the running cluster that a new member joins with {@code --initial-cluster-state existing}: asks the other members of
     * {@code --initial-cluster} for the cluster's id and members, and finds this member among them.
     *
     * @param tls for connections to the other members
     * @throws ServerFailure if no other member answers, if the cluster does not know this member, or if this member has taken
     *     part in it before
     */
    static Cluster join(ServerOptions options, Optional<Tls> tls) throws ServerFailure {
        List<String> problems = new ArrayList<>();
        for (Map.Entry<String, List<URI>> other : options.initialCluster().entrySet()) {
            if (other.getKey().equals(options.name())) {
                continue;
            }
            for (URI url : other.getValue()) {
                try {
                    return clusterOf(Introduction.ask(url, tls, false, PATIENCE), options);
                } catch (IOException e) {
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
        }
        throw new ServerFailure(
                Kind.OTHER,
                "--initial-cluster-state existing: no other member of --initial-cluster answers"
                        + (problems.isEmpty() ? ", because it names none" : " (" + String.join("; ", problems) + ")")
                        + ". Name the running members as well. To begin a new cluster, use --initial-cluster-state new on all"
                        + " of its members.",
                null);
    }

    private static Cluster clusterOf(ClusterDescription description, ServerOptions options) throws ServerFailure {
        Set<URI> own =
                Set.copyOf(options.initialCluster().getOrDefault(options.name(), options.initialAdvertisePeerUrls()));
        Optional<DescribedMember> self = description.getMembersList().stream()
                .filter(member -> urlsOf(member).equals(own))
                .findFirst();
        if (self.isEmpty()) {
            String urls = own.stream().map(URI::toString).sorted().collect(Collectors.joining(","));
            throw new ServerFailure(
                    Kind.USAGE,
                    "the cluster has no member at " + urls + ". Add this member first: etcdctl member add "
                            + options.name() + " --peer-urls=" + urls,
                    null);
        }
        if (!self.get().getName().isEmpty()) {
            // As in etcd, a member that has registered its name has taken part in its cluster.
            throw DataDirectory.lost("the data in " + options.dataDirectory());
        }
        List<ClusterMember> members = new ArrayList<>();
        for (DescribedMember member : description.getMembersList()) {
            boolean isSelf = member.getId() == self.get().getId();
            String name = isSelf ? options.name() : member.getName();
            members.add(new ClusterMember(
                    member.getId(),
                    name.isEmpty() ? Long.toHexString(member.getId()) : name,
                    List.copyOf(urlsOf(member))));
        }
        return new Cluster(
                description.getClusterId(), description.getToken(), self.get().getId(), members);
    }

    private static Set<URI> urlsOf(DescribedMember member) {
        Set<URI> urls = new HashSet<>();
        member.getPeerUrlsList().forEach(url -> urls.add(URI.create(url)));
        return urls;
    }
}
