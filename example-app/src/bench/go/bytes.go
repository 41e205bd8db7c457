package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

// counted has the rows of the table of bytes. Many clients come first, because they warm the JVMs up soonest.
var counted = []struct{ clients, puts int }{{1000, 60_000}, {100, 30_000}, {10, 9_000}, {1, 3_000}}

// leastWireBytes counts only the values: each goes to two followers, and two of three also go to the leader.
const leastWireBytes = valueBytes * (2 + 2.0/3)

// measureBytes prints how many bytes a put needs with two versions of keel-kv.
//
// Both versions run an equal number of puts, because larger indices and sequence numbers need more bytes. Both also get the same
// addresses, from which the ids of the members are made. Each member gets a third of the puts, because a follower must forward its puts.
func measureBytes(keel, other *cluster, rounds int) {
	other.members = keel.members
	wire, disk := make([][2][]float64, len(counted)), make([][2][]float64, len(counted))
	for range rounds {
		for version, c := range []*cluster{keel, other} {
			c.start()
			for i, r := range counted {
				wireBefore, diskBefore := c.wireBytes(), c.logBytes()
				c.putEvenly(r.clients, 0, r.puts)
				sent := (c.wireBytes() - wireBefore) / float64(r.puts)
				if sent < leastWireBytes {
					fail(fmt.Sprintf("ss counts only %.0f bytes for a put: a connection was replaced, or ss is too old", sent))
				}
				wire[i][version] = append(wire[i][version], sent)
				disk[i][version] = append(disk[i][version], (c.logBytes()-diskBefore)/float64(r.puts))
			}
			c.stop()
		}
	}
	fmt.Println("| clients | between the members: keel | other | in the log of a member: keel | other |\n| --- | --- | --- | --- | --- |")
	for i, r := range slices.Backward(counted) {
		fmt.Printf("| %d | %s | %s | %s | %s |\n", r.clients, spread(wire[i][0]), spread(wire[i][1]), spread(disk[i][0]), spread(disk[i][1]))
	}
}

func spread(all []float64) string {
	slices.Sort(all)
	return fmt.Sprintf("%.1f (%.1f to %.1f)", all[len(all)/2], all[0], all[len(all)-1])
}

// putEvenly sends puts to the members in turn.
func (c *cluster) putEvenly(clients, firstKey, puts int) {
	connections, closeAll := c.connect(len(c.members))
	defer closeAll()
	value := strings.Repeat("v", valueBytes)
	var sent atomic.Int64
	var running sync.WaitGroup
	for range clients {
		running.Go(func() {
			for n := int(sent.Add(1)); n <= puts; n = int(sent.Add(1)) {
				check(send(connections[n%len(connections)], put, fmt.Sprintf("key%06d", (firstKey+n)%keys), value))
			}
		})
	}
	running.Wait()
	for _, m := range c.members {
		m.awaitAnswer() // A slow follower has all puts then.
	}
}

var socketBytes = regexp.MustCompile(`bytes_(?:acked|received):(\d+)`)

// wireBytes returns the bytes that the members have sent each other on their open connections, without the headers of TCP.
func (c *cluster) wireBytes() float64 {
	total := 0.0
	for _, m := range c.members {
		output, err := exec.Command("ss", "-tinH", "state", "established", "sport", "=", ":"+parse(m.peerURL)[0].Port()).Output()
		check(err)
		for _, match := range socketBytes.FindAllStringSubmatch(string(output), -1) {
			count, err := strconv.ParseFloat(match[1], 64)
			check(err)
			total += count
		}
	}
	return total
}

// logBytes returns the position of the end of a member's log, on average. See wal/docs/format.md.
func (c *cluster) logBytes() float64 {
	const positionOfSegment = 72
	total := 0
	for _, m := range c.members {
		segments, err := filepath.Glob(filepath.Join(m.data, "raft", "wal", "*.wal"))
		check(err)
		last, err := os.ReadFile(slices.Max(segments))
		check(err)
		total += int(binary.LittleEndian.Uint64(last[positionOfSegment:])) + len(bytes.TrimRight(last, "\x00"))
	}
	return float64(total) / float64(len(c.members))
}
