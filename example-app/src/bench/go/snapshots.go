package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// The puts end about halfway between two snapshots, which is the average case for a restart.
const snapshotSteps, putsOfStep = 39, 20_000

// measureSnapshots prints which snapshots two versions of keel-kv write for equal puts, and how long a restart takes after these puts.
func measureSnapshots(clusters []*cluster) {
	for _, c := range clusters {
		c.start()
		sizes := map[string]int64{}
		// A snapshot stays on the disk for several steps.
		for step := range snapshotSteps {
			c.putEvenly(500, step*putsOfStep, putsOfStep)
			c.members[0].findSnapshots(sizes)
		}
		var total int64
		for _, size := range sizes {
			total += size
		}
		fmt.Printf("%s: a member has written %d snapshots, %.1f bytes for each put\n", c.name, len(sizes), float64(total)/(snapshotSteps*putsOfStep))
		printRestarts([]*cluster{c})
		c.stop()
	}
}

// findSnapshots adds the sizes of the member's finished snapshots, by their names.
func (m *member) findSnapshots(sizes map[string]int64) {
	files, err := os.ReadDir(filepath.Join(m.data, "raft", "snap"))
	check(err)
	for _, file := range files {
		// The member may just have deleted an old snapshot.
		if info, err := file.Info(); err == nil && !strings.HasSuffix(file.Name(), ".tmp") {
			sizes[file.Name()] = info.Size()
		}
	}
}
