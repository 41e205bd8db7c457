package dev.keelraft.multiraft.internal.rescue;

import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.rescue.Finding.Verdict;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a {@link Rescue} does to each group. Each process computes the same from the surveys. */
final class Plan {
    final CatalogRescue catalog;
    final List<Survivors> forced = new ArrayList<>();

    /** The stores that have a voter, and no survey. */
    final Set<Long> lostStores;

    private final List<Finding> findings = new ArrayList<>();

    Plan(long self, List<Survey> surveys) {
        catalog = new CatalogRescue(surveys);
        List<Survey.Log> logs =
                surveys.stream().flatMap(survey -> survey.logs().stream()).toList();
        lostStores = logs.stream().flatMap(Survey.Log::voters).map(Ids::store).collect(Collectors.toSet());
        surveys.forEach(survey -> lostStores.remove(survey.store()));
        List<Survivors> groups = logs.stream()
                .filter(log -> log.group() != Ids.CATALOG && !catalog.removed.contains(log.group()))
                .collect(Collectors.groupingBy(log -> List.of(log.group(), Ids.lineage(log.member()))))
                .values()
                .stream()
                .map(members -> new Survivors(members, surveys))
                .toList();
        // A log stores its commit index late. After a restore, its end may be acknowledged although a majority lacks
        // it.
        boolean isRestore = lostStores.isEmpty() || groups.stream().anyMatch(Survivors::canLoseCommit);
        for (Survivors group : groups) {
            Survey.Log best = group.best();
            int process = Ids.process(best.member());
            Verdict verdict;
            if (group.haveMajority() && !(isRestore && group.canLoseEnd())) {
                verdict = Verdict.HAS_MAJORITY;
            } else if (best.lastIndex() == 0) {
                verdict = Verdict.NO_DATA;
            } else {
                verdict = process == self ? Verdict.FORCE_HERE : Verdict.FORCE_ELSEWHERE;
                forced.add(group);
            }
            findings.add(
                    new Finding(best.group(), verdict, process, best.lastIndex(), best.lastIndex() - best.commit()));
        }
        catalog.keeper.listed().stream()
                .filter(id -> !catalog.held.contains(id) && !catalog.removed.contains(id))
                .forEach(id -> findings.add(new Finding(id, Verdict.NO_DATA, 0, 0, 0)));
    }

    List<Finding> findings() {
        return findings.stream()
                .sorted(Comparator.comparingLong(Finding::group))
                .toList();
    }

    /** Returns the keys of a store's members that must not run beside the forced ones: they could elect a second leader. */
    Set<Long> rivalsIn(long store) {
        return Stream.concat(
                        catalog.rivalsIn(store),
                        forced.stream()
                                .flatMap(group -> Survivors.keysIn(
                                        store, group.logs(), group.best().member())))
                .collect(Collectors.toSet());
    }
}
