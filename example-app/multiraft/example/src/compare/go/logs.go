package main

import (
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/internal/logdb"
	"github.com/lni/dragonboat/v4/internal/tan"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/vfs"
)

// useLog chooses tan or Pebble. Groups share one file and one sync if their ids are multiples of the result.
func useLog(host *config.NodeHostConfig, name string) (idStep int) {
	host.Expert.FS = quickFiles{vfs.Default}
	if name == "pebble" {
		host.Expert.LogDBFactory = pebbleOnDisk{logdb.NewDefaultFactory()}
		return 1
	}
	host.Expert.LogDBFactory = sharedTan{}
	host.Expert.LogDB.KVWriteBufferSize = 4 << 20
	return 16
}

type sharedTan struct{}

func (sharedTan) Name() string { return tan.Factory.Name() }

func (sharedTan) Create(c config.NodeHostConfig, busy config.LogDBCallback, dirs, wals []string) (raftio.ILogDB, error) {
	return tan.MultiplexedLogFactory.Create(c, busy, dirs, wals)
}

// pebbleOnDisk is dragonboat's default log, which refuses quickFiles.
type pebbleOnDisk struct{ config.LogDBFactory }

func (p pebbleOnDisk) Create(c config.NodeHostConfig, busy config.LogDBCallback, dirs, wals []string) (raftio.ILogDB, error) {
	c.Expert.FS = vfs.Default
	return p.LogDBFactory.Create(c, busy, dirs, wals)
}
