//go:build etcd36

package main

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

type message = raftpb.Message

func receiverOf(m message) uint64   { return m.To }
func indexOf(e raftpb.Entry) uint64 { return e.Index }

func firstSnapshot(voters ...uint64) raftpb.Snapshot {
	return raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{Index: 1, Term: 1, ConfState: raftpb.ConfState{Voters: voters}}}
}

func proposeTogether(leader *raft.RawNode, count int) {
	entries := make([]raftpb.Entry, count)
	for i := range entries {
		entries[i] = raftpb.Entry{Data: payload}
	}
	check(leader.Step(raftpb.Message{Type: raftpb.MsgProp, From: 1, Entries: entries}))
}

func throughCodec(m message) message {
	bytes, err := m.Marshal()
	check(err)
	decoded := raftpb.Message{}
	check(decoded.Unmarshal(bytes))
	return decoded
}
