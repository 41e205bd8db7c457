package dev.keelraft.multiraft.internal.rescue;

import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;

import dev.keelraft.multiraft.internal.disk.Founders;
import dev.keelraft.multiraft.internal.disk.MemberFile;
import dev.keelraft.multiraft.internal.model.Catalog;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Goal;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Listing;
import dev.keelraft.multiraft.internal.model.Numbers;
import dev.keelraft.wal.Wal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Gives a cluster a catalog that agrees with its remaining directories: the best remaining copy, or an empty one on the lowest
 * process. It gets all ids of the surveys, because even the best copy can lack the last ones. It finds further voters by itself.
 */
final class CatalogRescue {
    /** The directory that is to have the catalog. */
    final Survey keeper;

    /** The groups of which a directory has a member. */
    final Set<Long> held;

    /** A tombstone may be that of an earlier group with the same id, so it deletes no group that the catalog still has. */
    final Set<Long> removed;

    private final List<Survey.Log> copies;
    private final List<Long> begun;
    private final Optional<Survivors> newest;

    CatalogRescue(List<Survey> surveys) {
        List<Survey.Log> logs =
                surveys.stream().flatMap(survey -> survey.logs().stream()).toList();
        copies = logs.stream().filter(log -> log.group() == Ids.CATALOG).toList();
        newest = Optional.of(copies.stream()
                        .filter(log -> Ids.lineage(log.member()) == lineage())
                        .toList())
                .filter(all -> all.stream().anyMatch(log -> log.lastIndex() > 0))
                .map(all -> new Survivors(all, surveys));
        keeper = surveys.stream()
                .filter(survey ->
                        newest.isEmpty() || survey.logs().contains(newest.get().best()))
                .min(Comparator.comparing((Survey survey) -> survey.store() == 0)
                        .thenComparingLong(Survey::process))
                .orElseThrow();
        held = logs.stream()
                .map(Survey.Log::group)
                .filter(id -> id != Ids.CATALOG)
                .collect(toCollection(TreeSet::new));
        removed = surveys.stream().flatMap(survey -> survey.removed().stream()).collect(toCollection(TreeSet::new));
        keeper.listed().stream().filter(held::contains).forEach(removed::remove);
        Set<Long> led = logs.stream()
                .filter(log -> log.lastTerm() > 1)
                .map(Survey.Log::group)
                .collect(toSet());
        begun = keeper.listed().stream()
                .filter(id -> led.contains(id) || !held.contains(id))
                .toList();
    }

    private long lineage() {
        return copies.stream().mapToLong(log -> Ids.lineage(log.member())).max().orElse(0);
    }

    /** Returns the keys of a store's members that must not run beside the forced one. */
    Stream<Long> rivalsIn(long store) {
        return Survivors.keysIn(
                store, copies, newest.map(all -> all.best().member()).orElse(0L));
    }

    /** Call this in the keeper's directory, after it has deleted the rivals. */
    void force(Wal wal) {
        List<List<Long>> commands = new ArrayList<>(List.of(Catalog.open(false)));
        commands.addAll(Catalog.imports(Listing.IMPORTED, List.copyOf(held)));
        commands.addAll(Catalog.begun(begun));
        commands.addAll(Catalog.imports(Listing.removed(keeper.lost()), List.copyOf(removed)));
        commands.addAll(Catalog.imports(
                Listing.ENDED, removed.stream().filter(id -> !held.contains(id)).toList()));
        commands.add(Catalog.open(true));
        new StoppedMember(
                        wal, Ids.CATALOG, newest.map(all -> all.best().member()).orElseGet(() -> newMember(wal)))
                .force(
                        newest.map(Survivors::highestSerial).orElse(0L),
                        Goal.NONE,
                        commands.stream()
                                .map(command -> Numbers.encodeAll(List.of(command)))
                                .toList());
    }

    private long newMember(Wal wal) {
        long highest = MemberFile.deletedOf(wal)
                .filter(name -> name.group() == Ids.CATALOG)
                .mapToLong(name -> Ids.lineage(name.member()))
                .reduce(Math.max(lineage(), Catalog.OF_OLDER_CLUSTER), Math::max);
        long member = Ids.member(highest + 1, 0, keeper.store());
        MemberFile names = new MemberFile(Founders.directoryOf(wal), Runnable::run, Runnable::run, new Events() {
            @Override
            public void warn(String problem) {
                throw new IllegalStateException(problem);
            }
        });
        names.add(new MemberFile.Name(Ids.CATALOG, member), isDurable -> {});
        names.flush();
        return member;
    }
}
