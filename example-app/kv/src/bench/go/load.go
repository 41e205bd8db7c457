package main

import (
	"context"
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	put             = "put"
	get             = "linearizable get"
	serializableGet = "serializable get"

	keys       = 100_000
	valueBytes = 256
	// More clients share the connections, as the threads of a program do.
	maxConnections = 32
)

// result has the requests per second, and latencies in milliseconds.
type result struct {
	rate, least, most, p50, p99 float64
}

func (r result) String() string {
	return fmt.Sprintf("%.0f/s (%.0f to %.0f), p50 %.1f ms, p99 %.1f ms", r.rate, r.least, r.most, r.p50, r.p99)
}

// summarize returns the median of each figure.
func summarize(results []result) result {
	median := func(figure func(result) float64) float64 {
		var all []float64
		for _, r := range results {
			all = append(all, figure(r))
		}
		slices.Sort(all)
		return all[len(all)/2]
	}
	m := result{
		rate: median(func(r result) float64 { return r.rate }),
		p50:  median(func(r result) float64 { return r.p50 }),
		p99:  median(func(r result) float64 { return r.p99 }),
	}
	m.least, m.most = m.rate, m.rate
	for _, r := range results {
		m.least, m.most = min(m.least, r.rate), max(m.most, r.rate)
	}
	return m
}

// connect opens the connections that so many clients share.
func (c *cluster) connect(clients int) ([]*clientv3.Client, func()) {
	connections := make([]*clientv3.Client, min(max(len(c.members), clients/10), maxConnections))
	for i := range connections {
		connections[i] = c.members[i%len(c.members)].client()
	}
	return connections, func() {
		for _, connection := range connections {
			connection.Close()
		}
	}
}

// load lets clients send requests to all members, each the next one when the last one is answered.
func (c *cluster) load(r row, duration time.Duration) result {
	connections, closeAll := c.connect(r.clients)
	defer closeAll()
	value := strings.Repeat("v", valueBytes)
	latencies := make([][]float64, r.clients)
	var running sync.WaitGroup
	start := time.Now()
	for i := range latencies {
		running.Go(func() {
			random := rand.New(rand.NewSource(start.UnixNano() + int64(i)))
			for n := i; time.Since(start) < duration; n += r.clients {
				sent := time.Now()
				err := send(connections[n%len(connections)], r.request, keyOf(random.Intn(keys)), value)
				check(err)
				latencies[i] = append(latencies[i], float64(time.Since(sent).Microseconds())/1000)
			}
		})
	}
	running.Wait()
	return resultOf(latencies, time.Since(start))
}

func keyOf(number int) string {
	return fmt.Sprintf("key%06d", number)
}

// resultOf takes the latencies of each client in milliseconds.
func resultOf(latencies [][]float64, duration time.Duration) result {
	all := slices.Concat(latencies...)
	slices.Sort(all)
	return result{rate: float64(len(all)) / duration.Seconds(), p50: all[len(all)/2], p99: all[len(all)*99/100]}
}

func send(connection *clientv3.Client, request, key, value string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	var err error
	switch request {
	case put:
		_, err = connection.Put(ctx, key, value)
	case get:
		_, err = connection.Get(ctx, key)
	case serializableGet:
		_, err = connection.Get(ctx, key, clientv3.WithSerializable())
	}
	return err
}
