// One member of a dragonboat cluster. Arguments: ID GROUPS DIRECTORY PORTS. The orders and the load are those of Member.java.
package main

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
	sm "github.com/lni/dragonboat/v4/statemachine"
)

const timeout = 30 * time.Second

var (
	pool   = make([]byte, 4<<20)
	states []counter // one for each shard
)

type counter struct{ commands, bytes atomic.Uint64 }

func (c *counter) Update(entry sm.Entry) (sm.Result, error) {
	c.bytes.Add(uint64(len(entry.Cmd)))
	return sm.Result{Value: c.commands.Add(1)}, nil
}

func (c *counter) Lookup(any) (any, error) { return c.commands.Load(), nil }

func (c *counter) SaveSnapshot(out io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	return binary.Write(out, binary.BigEndian, [2]uint64{c.commands.Load(), c.bytes.Load()})
}

func (c *counter) RecoverFromSnapshot(in io.Reader, _ []sm.SnapshotFile, _ <-chan struct{}) error {
	var saved [2]uint64
	err := binary.Read(in, binary.BigEndian, &saved)
	c.commands.Store(saved[0])
	c.bytes.Store(saved[1])
	return err
}

func (c *counter) Close() error { return nil }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func number(text string) int { return must(strconv.Atoi(text)) }

// load keeps requests in flight for some time, and then waits for the rest. A size of 0 means reads.
func load(host *dragonboat.NodeHost, size, inFlight int, length time.Duration) string {
	sessions := make([]*client.Session, len(states))
	lowest := states[0].commands.Load()
	for i := range states {
		sessions[i] = host.GetNoOPSession(uint64(i + 1))
		lowest = min(lowest, states[i].commands.Load())
	}
	fastest := timeout
	sentAt := make([]time.Duration, inFlight)
	open := make([]*dragonboat.RequestState, inFlight)
	lowest += uint64(min(size, 1))
	sent, done := 0, 0
	begin, now := time.Now(), time.Duration(0)
	for {
		if sent-done < inFlight && now < length {
			slot := sent % inFlight
			sentAt[slot] = now
			if size == 0 {
				open[slot] = must(host.ReadIndex(1, timeout))
			} else {
				offset := sent * size % (len(pool) - size)
				open[slot] = must(host.Propose(sessions[sent%len(sessions)], pool[offset:offset+size], timeout))
			}
			sent++
		} else if done < sent {
			slot := done % inFlight
			done++
			result := <-open[slot].AppliedC()
			if !result.Completed() {
				panic(fmt.Sprintf("a request has failed: %+v", result))
			}
			count := result.GetResult().Value
			if size == 0 {
				count = must(host.ReadLocalNode(open[slot], nil)).(uint64)
			}
			open[slot].Release()
			if count < lowest {
				panic(fmt.Sprint("an answer has a count below ", lowest))
			}
			now = time.Since(begin)
			fastest = min(fastest, now-sentAt[slot])
		} else {
			return fmt.Sprint(done, int64(now), int64(fastest))
		}
	}
}

// fixedRate is FixedRate.java.
func fixedRate(host *dragonboat.NodeHost, perMillisecond, millis int) string {
	const size, maxInFlight = 128, 4096
	open := make(chan *dragonboat.RequestState, maxInFlight)
	begin := time.Now()
	sinceDue := func(command int) time.Duration {
		return time.Since(begin) - time.Duration(command/perMillisecond)*time.Millisecond
	}
	go func() {
		session := host.GetNoOPSession(1)
		for sent := 0; sent < perMillisecond*millis; {
			// time.Sleep can be a millisecond late.
			if late := sinceDue(sent); late < 0 {
				pause := syscall.NsecToTimespec(int64(-late))
				_ = syscall.Nanosleep(&pause, nil) // After a signal, the loop waits again.
				continue
			}
			offset := sent * size % len(pool)
			request, err := host.Propose(session, pool[offset:offset+size], timeout)
			if err == dragonboat.ErrSystemBusy {
				time.Sleep(time.Millisecond)
				continue
			}
			open <- must(request, err)
			sent++
		}
		close(open)
	}()
	micros := hdrhistogram.New(1, time.Hour.Microseconds(), 2)
	for request := range open {
		if result := <-request.AppliedC(); !result.Completed() {
			panic(fmt.Sprintf("a request has failed: %+v", result))
		}
		request.Release()
		must(0, micros.RecordValue(sinceDue(int(micros.TotalCount())).Microseconds()))
	}
	var pairs []string
	for _, bar := range micros.Distribution() {
		pairs = append(pairs, fmt.Sprint(bar.To, bar.Count))
	}
	return strings.Join(pairs, " ")
}

// leads returns 1 if this member leads all shards. With many shards, the other members hand theirs over to the first one.
func leads(host *dragonboat.NodeHost, id uint64) int {
	all := 1
	for i := range states {
		leader, _, known, _ := host.GetLeaderID(uint64(i + 1))
		if !known || leader != id {
			all = 0
		} else if len(states) > 1 && id != 1 {
			all = 0
			_ = host.RequestLeaderTransfer(uint64(i+1), 1) // The next call asks again.
		}
	}
	return all
}

func main() {
	id, ports := uint64(number(os.Args[1])+1), strings.Split(os.Args[4], ",")
	states = make([]counter, number(os.Args[2]))
	rand.New(rand.NewSource(1)).Read(pool)
	members := map[uint64]string{}
	for member := 0; member < 3; member++ {
		members[uint64(member+1)] = "127.0.0.1:" + ports[member*len(ports)/3]
	}
	settings := config.NodeHostConfig{NodeHostDir: os.Args[3], RaftAddress: members[id], RTTMillisecond: 100}
	settings.Expert.Engine = config.EngineConfig{ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1}
	settings.Expert.LogDB = config.GetDefaultLogDBConfig()
	settings.Expert.LogDB.Shards = 1
	// The log tan is the faster one for one shard, but it syncs for each. The usual log, Pebble, has one sync for all.
	if len(states) == 1 {
		settings.Expert.LogDBFactory = tan.Factory
	}
	electionMillis := number(cmp.Or(os.Getenv("ELECTION_MILLIS"), "3000"))
	host := must(dragonboat.NewNodeHost(settings))
	for i := range states {
		replica := config.Config{ShardID: uint64(i + 1), ReplicaID: id, HeartbeatRTT: 1, ElectionRTT: uint64(electionMillis / 100), CheckQuorum: true}
		if err := host.StartReplica(members, false, func(_, _ uint64) sm.IStateMachine { return &states[i] }, replica); err != nil {
			panic(err)
		}
	}
	for orders := bufio.NewScanner(os.Stdin); orders.Scan(); {
		switch words := strings.Fields(orders.Text()); words[0] {
		case "leads":
			fmt.Println("=", leads(host, id))
		case "count":
			var commands, bytes uint64
			for i := range states {
				commands += states[i].commands.Load()
				bytes += states[i].bytes.Load()
			}
			fmt.Println("=", commands, bytes)
		case "waits":
			fmt.Println("= 0")
		case "load":
			fmt.Println("=", load(host, number(words[1]), number(words[2]), time.Duration(number(words[3]))*time.Millisecond))
		case "rate":
			fmt.Println("=", fixedRate(host, number(words[1]), number(words[2])))
		default:
			panic(words[0])
		}
	}
}
