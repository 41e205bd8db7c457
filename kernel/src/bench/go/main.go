// The program bench runs the turns of BesideEtcd with etcd's raft library. See kernel/docs/benchmarks.md.
package main

import (
	"flag"
	"fmt"
	"runtime"
	"time"
)

var payload []byte

func main() {
	entries := flag.Int("entries", 1, "the number of entries in a round")
	bytes := flag.Int("bytes", 16, "the length of a payload")
	flag.Parse()
	payload = make([]byte, *bytes)
	turns(*entries)
}

func replicate(g *group, count int) {
	expected := g.nodes[0].commands + count
	proposeTogether(g.nodes[0].raw, count)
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
				replicate(g, count)
			}
		}
		fmt.Println(float64(rounds) / time.Since(start).Seconds())
	}
}
