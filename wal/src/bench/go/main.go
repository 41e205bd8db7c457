// The commands of LogWorker.java on etcd's WAL. It has one group, and is read only when it is opened.
package main

import (
	"bufio"
	"bytes"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

var recovered []raftpb.Entry

func main() {
	pool := make([]byte, 2<<20)
	rand.New(rand.NewSource(1)).Read(pool)
	var log *wal.WAL
	var batch []raftpb.Entry
	var last, size uint64
	var err error
	payload := func(index uint64) []byte { return pool[index*size%uint64(len(pool)):][:size] }
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var command string
		var n [3]uint64
		var result uint64
		fmt.Sscan(in.Text(), &command, &n[0], &n[1], &n[2])
		begin := time.Now()
		switch command {
		case "open":
			if wal.Exist("log") {
				snapshots, err := wal.ValidSnapshotEntries(zap.NewNop(), "log")
				must(err)
				log, err = wal.Open(zap.NewNop(), "log", snapshots[len(snapshots)-1])
				must(err)
				_, _, recovered, err = log.ReadAll()
				must(err)
				last = recovered[len(recovered)-1].Index
			} else {
				log, err = wal.Create(zap.NewNop(), "log", nil)
				must(err)
			}
			result = last
		case "size":
			size = n[0]
		case "append":
			for range n[2] {
				start := time.Now()
				for range n[1] {
					last++
					batch = append(batch, raftpb.Entry{Term: 1, Index: last, Data: payload(last)})
				}
				must(log.Save(raftpb.HardState{Term: 1, Vote: 1, Commit: last - n[1]}, batch))
				batch = batch[:0]
				result = max(result, uint64(time.Since(start)))
			}
		case "release":
			must(log.SaveSnapshot(walpb.Snapshot{Index: last - n[0], Term: 1, ConfState: &raftpb.ConfState{Voters: []uint64{1}}}))
			must(log.ReleaseLockTo(last - n[0]))
			// etcd keeps five files, and deletes the others in the background.
			files, _ := filepath.Glob("log/*.wal")
			go func() {
				for _, file := range files[:max(0, len(files)-5)] {
					os.Remove(file)
				}
			}()
		case "check":
			for i, entry := range recovered {
				if bytes.Equal(entry.Data, payload(n[1]+uint64(i))) {
					result++
				}
			}
		default:
			panic(command)
		}
		fmt.Println("=", time.Since(begin).Nanoseconds(), result)
	}
}
