package dev.keelraft.host.internal.group;

import dev.keelraft.RawNode;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.wal.WalStorage;
import java.util.Map;

/**
 * What a group begins with on this member.
 *
 * @param id the id of the group
 * @param incarnation identifies the data of this member, see {@link MemberInfo}; 0 if the group does not use it
 * @param applied the state at the newest snapshot
 * @param newest that snapshot
 * @param founders the addresses of the initial members, which count as long as the group does not know better. The map
 *     is immutable, and may be {@link NodeMembers}
 */
public record GroupStart(
        long id,
        long incarnation,
        RawNode node,
        WalStorage storage,
        AppliedState applied,
        Stored newest,
        Map<Long, String> founders) {}
