package dev.keelraft.host.internal.member;

import static java.util.Objects.requireNonNull;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives nodes and client ports the parts of a {@code RaftHost}, which are in another package and are no API. */
public final class HostAccess {
    private static volatile @Nullable Function<Object, HostParts> access;

    private HostAccess() {}

    /** Only for the initializer of {@code RaftHost}. */
    public static void provide(Function<Object, HostParts> partsOfHost) {
        access = partsOfHost;
    }

    public static HostParts partsOf(Object host) {
        return requireNonNull(access).apply(host);
    }
}
