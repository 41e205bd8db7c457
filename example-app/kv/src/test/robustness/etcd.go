package main

import (
	"encoding/hex"
	"errors"
	"net/url"
	"os"
	"strings"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
)

// readRequests reads a file with one InternalRaftRequest in each line, in hexadecimal digits. The validator translates
// requests only from a log of etcd, so this function writes one into the directory.
func readRequests(logger *zap.Logger, file, directory string) ([]model.EtcdRequest, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var entries []*raftpb.Entry
	for _, line := range strings.Fields(string(text)) {
		data, err := hex.DecodeString(line)
		if err != nil {
			return nil, err
		}
		entries = append(entries, &raftpb.Entry{Term: new(uint64(1)), Index: new(uint64(len(entries) + 1)), Data: data})
	}
	log, err := wal.Create(logger, datadir.ToWALDir(directory), nil)
	if err != nil {
		return nil, err
	}
	state := &raftpb.HardState{Term: new(uint64(1)), Commit: new(uint64(len(entries)))}
	if err := errors.Join(log.Save(state, entries), log.Close()); err != nil {
		return nil, err
	}
	return report.PersistedRequests(logger, []string{directory})
}

// startEtcd starts the server of the control, on free ports of 127.0.0.1.
func startEtcd(directory string) (*embed.Etcd, error) {
	config := embed.NewConfig()
	config.Dir, config.LogLevel = directory, "error"
	free := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	config.ListenClientUrls, config.AdvertiseClientUrls = free, free
	config.ListenPeerUrls, config.AdvertisePeerUrls = free, free
	config.InitialCluster = config.InitialClusterFromName(config.Name)
	config.EnableGRPCGateway = false
	server, err := embed.StartEtcd(config)
	if err == nil {
		<-server.Server.ReadyNotify()
	}
	return server, err
}
