package main

import (
	"io"
	"log"

	"go.etcd.io/raft/v3"
)

// compactEvery is the number of applied entries after which a node compacts its log, as in Keel's benchmarks.
const compactEvery = 10_000

var quiet = &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}

// node is a member with its log on the heap.
type node struct {
	raw       *raft.RawNode
	storage   *raft.MemoryStorage
	applied   uint64
	compacted uint64
	commands  int
}

// group is three nodes in one goroutine. Messages pass by reference, unless encodes is set.
type group struct {
	nodes   []*node
	sent    []message
	arrived []message
	encodes bool
}

func newStorage() *raft.MemoryStorage {
	storage := raft.NewMemoryStorage()
	check(storage.ApplySnapshot(firstSnapshot(1, 2, 3)))
	return storage
}

func newRawNode(id uint64, storage *raft.MemoryStorage, electionTicks int) *raft.RawNode {
	raw, err := raft.NewRawNode(&raft.Config{
		ID: id, ElectionTick: electionTicks, HeartbeatTick: 1, Storage: storage, Applied: 1,
		MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256, CheckQuorum: true, PreVote: true, Logger: quiet,
	})
	check(err)
	return raw
}

// newGroup returns a group whose first node leads.
func newGroup() *group {
	g := &group{}
	for id := uint64(1); id <= 3; id++ {
		storage := newStorage()
		g.nodes = append(g.nodes, &node{raw: newRawNode(id, storage, 10), storage: storage, applied: 1, compacted: 1})
	}
	check(g.nodes[0].raw.Campaign())
	g.settle()
	require(g.nodes[0].raw.BasicStatus().RaftState == raft.StateLeader, "the first node does not lead")
	return g
}

// settle handles Readys and delivers messages until there are none.
func (g *group) settle() {
	for {
		for _, n := range g.nodes {
			for n.raw.HasReady() {
				g.sent = append(g.sent, n.handleReady()...)
			}
		}
		if len(g.sent) == 0 {
			return
		}
		g.sent, g.arrived = g.arrived[:0], g.sent
		for _, m := range g.arrived {
			if g.encodes {
				m = throughCodec(m)
			}
			check(g.nodes[receiverOf(m)-1].raw.Step(m))
		}
	}
}

// handleReady stores and applies one Ready, and returns its messages.
func (n *node) handleReady() []message {
	ready := n.raw.Ready()
	check(n.storage.Append(ready.Entries))
	if !raft.IsEmptyHardState(ready.HardState) {
		check(n.storage.SetHardState(ready.HardState))
	}
	for _, entry := range ready.CommittedEntries {
		n.applied = indexOf(entry)
		if len(entry.Data) > 0 {
			n.commands++
		}
	}
	n.raw.Advance(ready)
	if n.applied-n.compacted >= compactEvery {
		n.compacted = n.applied
		check(n.storage.Compact(n.applied))
	}
	return ready.Messages
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func require(holds bool, problem string) {
	if !holds {
		log.Fatal(problem)
	}
}
