//go:build !etcd36

package main

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

type message = *raftpb.Message

func receiverOf(m message) uint64    { return m.GetTo() }
func indexOf(e *raftpb.Entry) uint64 { return e.GetIndex() }

func firstSnapshot(voters ...uint64) *raftpb.Snapshot {
	one := uint64(1)
	return &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{Index: &one, Term: &one, ConfState: &raftpb.ConfState{Voters: voters}}}
}

func proposeTogether(leader *raft.RawNode, count int) {
	entries := make([]*raftpb.Entry, count)
	for i := range entries {
		entries[i] = &raftpb.Entry{Data: payload}
	}
	from := uint64(1)
	check(leader.Step(&raftpb.Message{Type: raftpb.MsgProp.Enum(), From: &from, Entries: entries}))
}

func throughCodec(m message) message {
	bytes, err := proto.Marshal(m)
	check(err)
	decoded := &raftpb.Message{}
	check(proto.Unmarshal(bytes, decoded))
	return decoded
}
