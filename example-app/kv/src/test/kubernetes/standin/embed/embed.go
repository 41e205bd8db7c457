// Package embed has the names that Kubernetes' tests use to run etcd within their process. It starts another process instead: the command
// in the variable KEEL_STORE, which has one argument in each line, with etcd's flags.
package embed

import (
	"crypto/tls"
	"errors"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"time"
)

// Config has the settings that the tests change.
type Config struct {
	Name, Dir, InitialCluster                                                string
	ListenPeerUrls, AdvertisePeerUrls, ListenClientUrls, AdvertiseClientUrls []url.URL
	WatchProgressNotifyInterval                                              time.Duration
	UnsafeNoFsync                                                            bool
	ZapLoggerBuilder                                                         any
	ClientTLSInfo                                                            plain
}

type plain struct{}

func (plain) ClientConfig() (*tls.Config, error) { return nil, nil }

func NewConfig() *Config { return &Config{Name: "default"} }

func NewZapLoggerBuilder(logger any) any { return logger }

func (c *Config) InitialClusterFromName(name string) string {
	return name + "=" + loopback(c.AdvertisePeerUrls)
}

func loopback(urls []url.URL) string { return "http://127.0.0.1:" + urls[0].Port() }

// Etcd is a running store. It is also its own server and cluster.
type Etcd struct {
	Server  *Etcd
	process *exec.Cmd
	client  string
	ready   chan struct{}
	ended   chan error
}

// StartEtcd starts the process, and returns at once.
func StartEtcd(c *Config) (*Etcd, error) {
	if os.Getenv("KEEL_STORE") == "" {
		return nil, errors.New("the variable KEEL_STORE names no command")
	}
	client, peer := loopback(c.ListenClientUrls), loopback(c.ListenPeerUrls)
	line := append(strings.Split(os.Getenv("KEEL_STORE"), "\n"), "--log-level=error", "--data-dir="+c.Dir,
		"--listen-client-urls="+client, "--advertise-client-urls="+client,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster="+c.InitialCluster,
		"--watch-progress-notify-interval="+c.WatchProgressNotifyInterval.String())
	e := &Etcd{process: exec.Command(line[0], line[1:]...), client: client, ready: make(chan struct{}), ended: make(chan error)}
	e.Server = e
	if err := e.process.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = e.process.Wait() // The tests see it if the store has gone.
		close(e.ended)
	}()
	go e.awaitHealth()
	return e, nil
}

func (e *Etcd) awaitHealth() {
	for {
		if answer, err := http.Get(e.client + "/health"); err == nil {
			answer.Body.Close()
			if answer.StatusCode == http.StatusOK {
				close(e.ready)
				return
			}
		}
		select {
		case <-e.ended:
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (e *Etcd) ReadyNotify() <-chan struct{} { return e.ready }

func (e *Etcd) Err() <-chan error { return e.ended }

func (e *Etcd) Cluster() *Etcd { return e }

func (e *Etcd) ClientURLs() []string { return []string{e.client} }

func (e *Etcd) Stop() { e.Close() }

// Close ends the process, and waits for that.
func (e *Etcd) Close() {
	_ = e.process.Process.Kill() // It may have ended already.
	<-e.ended
}
