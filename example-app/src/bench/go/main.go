// The program beside measures three members of keel-kv beside three members of etcd, and prints a table.
//
// All members, and the clients, run on this machine. The members of both kinds are up at the same time and are measured in turn, so
// that other work on the machine slows both.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/version"
)

// row is one line of the table.
type row struct {
	request string
	clients int
}

var rows = []row{{put, 1}, {put, 10}, {put, 100}, {put, 1000}, {get, 100}, {serializableGet, 100}}

func main() {
	if len(os.Args) > 1 && os.Args[1] == etcdMember {
		runEtcdMember(os.Args[2:])
		return
	}
	launcher := flag.String("keel", "../../../keel-kv", "the launcher of keel-kv")
	warm := flag.Duration("warm", 3*time.Minute, "how long keel-kv gets load before the measurement, because a JVM compiles the busiest code")
	window := flag.Duration("window", 4*time.Second, "how long one measurement takes")
	rounds := flag.Int("rounds", 3, "how often each row is measured")
	flag.Parse()

	directory, err := os.MkdirTemp("", "beside-")
	check(err)
	etcd := newCluster("etcd", directory, func(m member) []string { return m.etcdCommand() })
	keel := newCluster("keel", directory, func(m member) []string { return m.keelCommand(*launcher) })
	both := []*cluster{keel, etcd}
	cleanUp = func() {
		keel.stop()
		etcd.stop()
		os.RemoveAll(directory)
	}
	defer cleanUp()
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt, syscall.SIGTERM)
	go func() { fail(<-interrupted) }()

	for _, c := range both {
		c.start()
	}
	fmt.Printf("Just started, 100 clients, puts/s:")
	for _, c := range both {
		fmt.Printf("  %s %.0f", c.name, c.load(row{put, 100}, 10*time.Second).rate)
	}
	fmt.Println()

	for start := time.Now(); time.Since(start) < *warm; {
		for _, r := range rows {
			keel.load(r, 5*time.Second)
		}
	}
	for _, r := range rows {
		etcd.load(r, 2*time.Second)
	}

	fmt.Printf("\n| clients | request | Keel | etcd %s | ratio |\n| --- | --- | --- | --- | --- |\n", version.Version)
	results := map[row][2][]result{}
	for range *rounds {
		for _, r := range rows {
			pair := results[r]
			for i, c := range both {
				pair[i] = append(pair[i], c.load(r, *window))
			}
			results[r] = pair
		}
	}
	for _, r := range rows {
		k, e := summarize(results[r][0]), summarize(results[r][1])
		fmt.Printf("| %d | %s | %s | %s | %.2f |\n", r.clients, r.request, k, e, k.rate/e.rate)
	}

	fmt.Println()
	printMemory(both)
	measureMany(both, watchedPuts, *rounds)

	for _, c := range both {
		var times []time.Duration
		for range 5 {
			times = append(times, c.restartFollower())
		}
		slices.Sort(times)
		fmt.Printf("%s: a killed member answers a linearizable get %.1f s after its restart (%.1f to %.1f s)\n", c.name,
			times[2].Seconds(), times[0].Seconds(), times[4].Seconds())
	}

	measureMany(both, grants, *rounds)
	printMemory(both)
}

func measureMany(clusters []*cluster, test manyTest, rounds int) {
	for _, c := range clusters {
		var results []result
		test.run(c) // not counted: this code of the JVM is new
		for range rounds {
			results = append(results, test.run(c))
		}
		fmt.Printf("%s: %s: %s\n", c.name, test.name, summarize(results))
	}
}

func printMemory(clusters []*cluster) {
	for _, c := range clusters {
		fmt.Printf("%s: %d MB of memory for a member\n", c.name, c.residentMegabytes())
	}
}

// cleanUp stops the members and removes their data.
var cleanUp = func() {}

var failing sync.Once

func check(err error) {
	if err != nil {
		fail(err)
	}
}

// fail ends the program. If several goroutines fail, the first one reports.
func fail(reason any) {
	failing.Do(func() {
		log.Print(reason)
		cleanUp()
		os.Exit(1)
	})
}
