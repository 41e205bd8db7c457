package main

import (
	"fmt"
	"math/rand"
	"os"
	"reflect"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	"github.com/lni/dragonboat/v4/config"
	sm "github.com/lni/dragonboat/v4/statemachine"
)

// member is the NodeHost of this process, with one replica of each group.
type member struct {
	id       uint64
	host     *dragonboat.NodeHost
	tick     time.Duration
	sessions []*client.Session // by group
	commands []byte            // random bytes, so that compression gains nothing
}

// open starts all groups. DragonboatSide.java has the reasons for the settings.
func open(id uint64, groups int, ports []string, settings map[string]string) *member {
	addresses := map[uint64]string{}
	for i, port := range ports[:3] {
		addresses[uint64(i+1)] = "127.0.0.1:" + port
	}
	tickMillis, workers := uint64(number(settings["tick"])), uint64(number(settings["workers"]))
	m := &member{id: id, tick: time.Duration(tickMillis) * time.Millisecond, commands: make([]byte, 4<<20)}
	rand.New(rand.NewSource(1)).Read(m.commands)

	hostConfig := config.NodeHostConfig{NodeHostDir: fmt.Sprint("data/member-", id), RaftAddress: addresses[id], RTTMillisecond: tickMillis}
	hostConfig.ListenAddress = "127.0.0.1:" + ports[2+id]
	hostConfig.Expert.Engine = config.EngineConfig{ExecShards: workers, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1}
	hostConfig.Expert.LogDB = config.GetDefaultLogDBConfig()
	hostConfig.Expert.LogDB.Shards = workers
	idStep := useLog(&hostConfig, settings["log"])
	if _, err := os.Stat(hostConfig.NodeHostDir); err != nil {
		isCreating.Store(true)
		defer isCreating.Store(false)
		// Ticks of the same phase on all members would split many votes in the first election.
		time.Sleep((m.tick*time.Duration(id)/3 + m.tick - time.Duration(time.Now().UnixNano())%m.tick) % m.tick)
	}
	m.host = must(dragonboat.NewNodeHost(hostConfig))
	m.startReplicas(groups, idStep, addresses, config.Config{
		ReplicaID:          id,
		HeartbeatRTT:       1,
		ElectionRTT:        uint64(number(settings["election"])),
		CheckQuorum:        true,
		PreVote:            true,
		Quiesce:            settings["quiesce"] == "true",
		SnapshotEntries:    100_000,
		CompactionOverhead: 5_000,
	})
	return m
}

// startReplicas hides all starts but the last from four goroutines of dragonboat, through two private fields.
// They list all groups again after each start, which takes minutes for 10,000 groups.
func (m *member) startReplicas(groups, idStep int, addresses map[uint64]string, replica config.Config) {
	shared := reflect.ValueOf(m.host).Elem().FieldByName("mu")
	version := (*uint64)(shared.FieldByName("cci").Addr().UnsafePointer())
	signal := (*chan struct{})(shared.FieldByName("cciCh").Addr().UnsafePointer())
	monitor := *signal
	time.Sleep(10 * time.Millisecond) // The goroutines must first read the channel.
	for group := 0; group < groups; group++ {
		replica.ShardID = uint64((group + 1) * idStep)
		create := func(_, _ uint64) sm.IStateMachine { // StartReplica holds its lock here, and then raises the version.
			if *signal = monitor; group < groups-1 {
				*signal = nil
				*version--
			}
			return &counter{}
		}
		must(0, m.host.StartReplica(addresses, false, create, replica))
		m.sessions = append(m.sessions, m.host.GetNoOPSession(replica.ShardID))
	}
}

// led returns for each group whether this member leads it, and the number of those groups.
func (m *member) led() (led []bool, count int) {
	for group, session := range m.sessions {
		leader, _, known, _ := m.host.GetLeaderID(session.ShardID)
		if led = append(led, known && leader == m.id); led[group] {
			count++
		}
	}
	return led, count
}

type outcome int

const (
	succeeded outcome = iota
	refused           // The request has had no effect.
	unknown           // The request may still take effect.
)

// call returns the number of commands that the group has applied. A size of 0 means a read.
func (m *member) call(group, size, sequence int, timeout time.Duration) (count uint64, end outcome) {
	var request *dragonboat.RequestState
	var err error
	if size == 0 {
		request, err = m.host.ReadIndex(m.sessions[group].ShardID, timeout)
	} else {
		offset := sequence * size % (len(m.commands) - size)
		request, err = m.host.Propose(m.sessions[group], m.commands[offset:offset+size], timeout)
	}
	if err != nil {
		return 0, refused
	}
	defer request.Release()
	result := <-request.AppliedC()
	if result.Dropped() {
		return 0, refused
	}
	if !result.Completed() {
		return 0, unknown
	}
	if size == 0 {
		return must(m.host.ReadLocalNode(request, nil)).(uint64), succeeded
	}
	return result.GetResult().Value, succeeded
}
