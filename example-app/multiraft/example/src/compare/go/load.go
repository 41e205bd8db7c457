package main

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	allDraws       = 1 << 18
	latencyBits    = 7
	requestTimeout = 20 * time.Second
)

// load is Load.java: change both.
type load struct {
	member   *member
	size     int
	inFlight int
	draws    []int32
	next     int64
}

func plan(m *member, size, allInFlight int, spread string, seed int) load {
	leads, _ := m.led()
	groups := float64(len(leads))
	random := rand.New(rand.NewSource(int64(seed)))
	draws := make([]int32, 0, allDraws)
	isAnywhere, shares := spread == "ALL_PROCESSES", allDraws
	if isAnywhere {
		shares *= 3
	}
	for i := 0; i < allDraws; i++ {
		x := random.Float64()
		if spread == "SKEWED" {
			x = math.Pow(groups+1, x) - 1
		} else {
			x *= groups
		}
		if group := min(len(leads)-1, int(x)); isAnywhere || leads[group] {
			draws = append(draws, int32(group))
		}
	}
	return load{member: m, size: size, inFlight: (allInFlight*len(draws) + shares - 1) / shares, draws: draws}
}

// tally is Tally.java: change both.
type tally struct {
	begin     time.Time
	histogram [64 << latencyBits]atomic.Int64
	failed    atomic.Int64
	refused   atomic.Int64
}

// request makes the next request, and returns when it was answered. Times count from the begin of the tally.
func (l *load) request(t *tally, due time.Duration) (now time.Duration, ok bool) {
	sequence := int(atomic.AddInt64(&l.next, 1))
	_, end := l.member.call(int(l.draws[sequence%len(l.draws)]), l.size, sequence, requestTimeout)
	now = time.Since(t.begin)
	if end == refused {
		t.refused.Add(1)
	}
	if ok = end == succeeded; ok {
		shift := max(0, bits.Len64(uint64(now-due))-latencyBits)
		t.histogram[shift<<latencyBits+int((now-due)>>shift)].Add(1)
	} else {
		t.failed.Add(1)
	}
	return now, ok
}

func (t *tally) answer(length time.Duration) string {
	var done int64
	var pairs strings.Builder
	for i := range t.histogram {
		if count := t.histogram[i].Load(); count > 0 {
			fmt.Fprint(&pairs, " ", (i&(1<<latencyBits-1))<<(i>>latencyBits), count)
			done += count
		}
	}
	return fmt.Sprint(done, t.failed.Load(), int64(length), t.refused.Load()) + pairs.String()
}

// run is ClosedLoop.java: change both. But a follower of dragonboat can lose a read, and the wait for its timeout would
// divide the rate by ten. So the turn counts only until its last success.
func (l *load) run(length time.Duration) string {
	var clients sync.WaitGroup
	t := &tally{begin: time.Now()}
	ends := make([]time.Duration, l.inFlight)
	for i := range ends {
		clients.Go(func() {
			now, ok := time.Since(t.begin), true
			for now < length {
				if now, ok = l.request(t, now); !ok {
					time.Sleep(time.Millisecond)
				}
			}
			if ok {
				ends[i] = now
			}
		})
	}
	clients.Wait()
	return t.answer(slices.Max(append(ends, length)))
}

// pace is FixedRate.java: change both.
func (l *load) pace(length, period time.Duration) string {
	var clients sync.WaitGroup
	t := &tally{}
	dues := make(chan time.Duration)
	client := func(first time.Duration) {
		defer clients.Done()
		for due, open := first, true; open; due, open = <-dues {
			l.request(t, due)
		}
	}
	started := 0
	t.begin = time.Now()
	for sent, inFlight := time.Duration(0), time.Duration(l.inFlight); sent*period < length*inFlight; sent++ {
		due := (sent * period / inFlight).Truncate(time.Millisecond)
		time.Sleep(due - time.Since(t.begin))
		select {
		case dues <- due:
		default: // All clients are busy. They start only now, because a row on a line allows far more than it needs.
			if started < l.inFlight {
				started++
				clients.Add(1)
				go client(due)
			} else {
				dues <- due
			}
		}
	}
	close(dues)
	clients.Wait()
	return t.answer(time.Since(t.begin))
}

// sweep is Sweep.java: change both.
func sweep(m *member, size int) string {
	leads, _ := m.led()
	timeout := requestTimeout
	if size == 0 {
		timeout = max(time.Second, 2*m.tick) // A read that went to a dead leader ends only by its timeout.
	}
	var done, failed, counts atomic.Uint64
	var clients sync.WaitGroup
	for group := range leads {
		if size > 0 && !leads[group] {
			continue
		}
		clients.Add(1)
		go func() {
			defer clients.Done()
			for pause := 20 * time.Millisecond; ; pause = min(320*time.Millisecond, 2*pause) {
				if count, end := m.call(group, size, group, timeout); end == succeeded {
					done.Add(1)
					counts.Add(count)
					return
				}
				if failed.Add(1); size > 0 {
					return
				}
				time.Sleep(pause)
			}
		}()
	}
	clients.Wait()
	return fmt.Sprint(done.Load(), failed.Load(), counts.Load())
}
