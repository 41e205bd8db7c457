package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"
)

// printFailovers kills and freezes the leader of each cluster in turn, and prints the longest times without an answer.
func printFailovers(clusters []*cluster, tries int) {
	for _, fault := range []syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP} {
		stalls := make([][]time.Duration, len(clusters))
		for range tries {
			for i, c := range clusters {
				stalls[i] = append(stalls[i], c.failLeader(fault).Round(time.Millisecond))
			}
		}
		for i, c := range clusters {
			slices.Sort(stalls[i])
			fmt.Printf("%s, leader %v: no put is answered for %v (%v to %v)\n", c.name, fault, stalls[i][tries/2], stalls[i][0], stalls[i][tries-1])
		}
	}
}

// failLeader sends the leader a signal while a follower gets puts, and brings it back afterwards.
func (c *cluster) failLeader(fault syscall.Signal) time.Duration {
	place := slices.IndexFunc(c.members, (*member).leads)
	leader := c.members[place]
	stall := c.members[(place+1)%len(c.members)].longestStall(func() { check(leader.process.Process.Signal(fault)) })
	if fault == syscall.SIGKILL {
		leader.process.Wait()
		leader.start(c.command)
	} else {
		check(leader.process.Process.Signal(syscall.SIGCONT))
	}
	leader.awaitAnswer()
	c.load(row{put, 10}, time.Second)
	return stall
}

// longestStall begins a put every 10 ms, because etcd does not repeat a put that it has forwarded to a dead leader.
// It ends when a put that has begun well after the fault is answered.
func (m *member) longestStall(fault func()) time.Duration {
	client := m.client()
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_, err := client.Put(ctx, "key", "value")
	check(err)
	var lock sync.Mutex
	var longest time.Duration
	last := time.Now()
	for sent := 0; ctx.Err() == nil; sent++ {
		if sent == 10 {
			fault()
		}
		go func() {
			if _, err := client.Put(ctx, "key", "value"); err == nil {
				lock.Lock()
				defer lock.Unlock()
				longest, last = max(longest, time.Since(last)), time.Now()
				if sent > 20 {
					cancel()
				}
			}
		}()
		time.Sleep(10 * time.Millisecond)
	}
	if ctx.Err() != context.Canceled {
		fail("no put is answered for a minute")
	}
	lock.Lock()
	defer lock.Unlock()
	return longest
}
