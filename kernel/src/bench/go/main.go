// The program bench runs the cases of Keel's kernel benchmarks with etcd's raft library. See kernel/docs/benchmarks.md.
package main

import (
	"flag"
	"fmt"
	"runtime"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
)

const (
	runs      = 5
	idleNodes = 100_000
	// never is an election time-out that no measurement reaches.
	never = 1 << 30
)

var payload []byte

func main() {
	entries := flag.Int("entries", 0, "run the turns of BesideEtcd, with so many entries in a round")
	bytes := flag.Int("bytes", 16, "the length of a payload")
	flag.Parse()
	payload = make([]byte, *bytes)
	if *entries > 0 {
		turns(*entries)
		return
	}
	proposals("A", 1, proposeEach)
	proposals("B", 64, proposeEach)
	proposals("B1", 64, proposeTogether)
	reads("R1", 1)
	reads("R64", 64)
	ticks()
	idle()
}

func proposeEach(leader *raft.RawNode, count int) {
	for range count {
		check(leader.Propose(payload))
	}
}

func proposals(name string, count int, propose func(*raft.RawNode, int)) {
	g := newGroup()
	measure(name, count, func() { replicate(g, count, propose) })
}

func replicate(g *group, count int, propose func(*raft.RawNode, int)) {
	expected := g.nodes[0].commands + count
	propose(g.nodes[0].raw, count)
	g.settle()
	for _, n := range g.nodes {
		require(n.commands == expected, "a node has not applied all proposals")
	}
}

// turns reads the nanoseconds of each turn, and answers with the rounds per second. A batch is one message, which is fastest.
func turns(count int) {
	// The collector runs when the heap has doubled, so this gives about the 256 MiB of the JVM.
	ballast := make([]byte, 128<<20)
	defer runtime.KeepAlive(ballast)
	g := newGroup()
	g.encodes = true
	for {
		var turn time.Duration
		if _, err := fmt.Scan(&turn); err != nil {
			return
		}
		rounds, start := 0, time.Now()
		for ; time.Since(start) < turn; rounds += 16 {
			for range 16 {
				replicate(g, count, proposeTogether)
			}
		}
		fmt.Println(float64(rounds) / time.Since(start).Seconds())
	}
}

func reads(name string, count int) {
	g := newGroup()
	contexts := make([][]byte, count)
	for i := range contexts {
		contexts[i] = fmt.Appendf(nil, "read%04d", i)
	}
	leader := g.nodes[0]
	measure(name, count, func() {
		expected := leader.reads + count
		for _, context := range contexts {
			leader.raw.ReadIndex(context)
		}
		g.settle()
		require(leader.reads == expected, "the leader has not confirmed all reads")
	})
}

func ticks() {
	g := newGroup()
	measure("T", 1, func() {
		for _, n := range g.nodes {
			n.raw.Tick()
		}
		g.settle()
	})
	require(g.nodes[0].raw.BasicStatus().RaftState == raft.StateLeader, "the leader has changed")
}

func idle() {
	storages := make([]*raft.MemoryStorage, idleNodes)
	nodes := make([]*raft.RawNode, idleNodes)
	empty := liveBytes()
	for i := range storages {
		storages[i] = newStorage()
	}
	withLogs := liveBytes()
	for i := range nodes {
		nodes[i] = newRawNode(uint64(i%3+1), storages[i], never)
	}
	fmt.Printf("idle heap: %d B for a node, %d B for its log\n", (liveBytes()-withLogs)/idleNodes, (withLogs-empty)/idleNodes)
	measure("idle tick", idleNodes, func() {
		for _, n := range nodes {
			n.Tick()
		}
	})
	runtime.KeepAlive(storages)
}

func liveBytes() uint64 {
	runtime.GC()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	return memory.HeapAlloc
}

// measure repeats a round of so many operations, and prints the median and the range of the runs. The first run only warms up.
func measure(name string, operations int, round func()) {
	var rates []float64
	var bytes uint64
	for range 1 + runs {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		done, start := 0, time.Now()
		for time.Since(start) < time.Second {
			for range 16 {
				round()
			}
			done += 16 * operations
		}
		rates = append(rates, float64(done)/time.Since(start).Seconds())
		runtime.ReadMemStats(&after)
		bytes = (after.TotalAlloc - before.TotalAlloc) / uint64(done)
	}
	rates = rates[1:]
	slices.Sort(rates)
	fmt.Printf("%s: %.0f/s (%.0f to %.0f), %.1f ns and %d B each\n", name, rates[runs/2], rates[0], rates[runs-1], 1e9/rates[runs/2], bytes)
}
