package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	watchers = 10_000
	leases   = 100_000
)

// manyTest measures what some users have many of.
type manyTest struct {
	name string
	run  func(*cluster) result
}

var (
	watchedPuts = manyTest{
		fmt.Sprintf("100 clients put to %d watched keys, until the watcher of the key hears of it", watchers), (*cluster).watchedPuts}
	grants = manyTest{fmt.Sprintf("500 clients grant %d leases", leases), (*cluster).grants}
)

// watchedPuts opens a watcher for each key, and puts once to each key.
func (c *cluster) watchedPuts() result {
	const clients = 100
	connections, closeAll := c.connect(clients)
	defer closeAll()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	key := func(n int) string { return fmt.Sprintf("watched%05d", n) }
	events := make([]clientv3.WatchChan, watchers)
	for n := range events {
		events[n] = connections[n%len(connections)].Watch(ctx, key(n), clientv3.WithCreatedNotify())
	}
	for _, created := range events {
		<-created
	}
	return share(clients, watchers, func(n int) error {
		if _, err := connections[(n+1)%len(connections)].Put(ctx, key(n), "value"); err != nil {
			return err
		}
		heard := <-events[n]
		return heard.Err()
	})
}

// fill puts once to each key.
func (c *cluster) fill() {
	const clients = 500
	connections, closeAll := c.connect(clients)
	defer closeAll()
	value := strings.Repeat("v", valueBytes)
	share(clients, keys, func(n int) error { return send(connections[n%len(connections)], put, keyOf(n), value) })
}

// grants creates leases that last longer than this program.
func (c *cluster) grants() result {
	const clients = 500
	connections, closeAll := c.connect(clients)
	defer closeAll()
	return share(clients, leases, func(n int) error {
		_, err := connections[n%len(connections)].Grant(context.Background(), 3600)
		return err
	})
}

// share lets clients do a number of tasks, each the next one when its last one is done.
func share(clients, tasks int, do func(n int) error) result {
	latencies := make([][]float64, clients)
	var running sync.WaitGroup
	start := time.Now()
	for i := range latencies {
		running.Go(func() {
			for n := i; n < tasks; n += clients {
				begun := time.Now()
				check(do(n))
				latencies[i] = append(latencies[i], float64(time.Since(begun).Microseconds())/1000)
			}
		})
	}
	running.Wait()
	return resultOf(latencies, time.Since(start))
}
