package main

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.uber.org/zap"
	"golang.org/x/time/rate"
)

const (
	// How long the members may take for each step after the faults: enough writes, a last write, and all events.
	settlingTime = 3 * time.Minute

	// RobustnessTest demands 100 answers and 100 events. Each revision is an event. Each is also an answer, except the
	// last one of each client: after a failed write, a client writes again only when a read has succeeded.
	minRevision = 150
)

func mixOf(name string) (traffic.Traffic, error) {
	switch name {
	case "etcd":
		return patientCompactions{withoutRangeStream(traffic.EtcdPutDeleteLease)}, nil
	case "kubernetes":
		return traffic.Kubernetes, nil
	}
	return nil, fmt.Errorf("unknown traffic %q", name)
}

// The loop of compactions draws a revision between its last one and that of the first member. It panics if that member
// is far behind, as after a replacement, and then begins again here.
type patientCompactions struct{ traffic.Traffic }

func (mix patientCompactions) RunCompactLoop(ctx context.Context, own *client.RecordingClient, loop traffic.RunCompactLoopParam) {
	defer func() {
		if cause := recover(); cause == "invalid argument to Int63n" {
			mix.RunCompactLoop(ctx, own, loop)
		} else if cause != nil {
			panic(cause)
		}
	}()
	mix.Traffic.RunCompactLoop(ctx, own, loop)
}

// keel-kv lacks RangeStream, and the weights of a mix are in a private field.
func withoutRangeStream(mix traffic.Traffic) traffic.Traffic {
	own := reflect.New(reflect.TypeOf(mix)).Elem()
	own.Set(reflect.ValueOf(mix))
	field := own.FieldByName("requests")
	requests := reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
	kept := reflect.Zero(requests.Type())
	for _, request := range requests.Seq2() {
		if !strings.Contains(request.FieldByName("Choice").String(), "Stream") {
			kept = reflect.Append(kept, request)
		}
	}
	requests.Set(kept)
	return own.Interface().(traffic.Traffic)
}

// run sends requests, watches and compacts until wait returns and the history is long enough. It returns what all
// clients have seen.
func run(logger *zap.Logger, mix traffic.Traffic, endpoints []string, wait func()) ([]report.ClientReport, error) {
	// The usual 200 ms are too short for a JVM that has just started.
	traffic.RequestTimeout = time.Second
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	ids, begin := identity.NewIDProvider(), time.Now()
	clients, watchers := client.NewSet(ids, begin), client.NewSet(ids, begin)
	if err := traffic.CheckEmptyDatabaseAtStart(ctx, logger, endpoints, clients); err != nil {
		return nil, err
	}
	lastRevision, watched := make(chan int64, 1), make(chan error, 1)
	go func() {
		watched <- client.CollectClusterWatchEvents(ctx, client.CollectClusterWatchEventsParam{
			Lg: logger, Endpoints: endpoints, MaxRevisionChan: lastRevision, ClientSet: watchers,
		})
	}()
	var loops sync.WaitGroup
	finish := make(chan struct{})
	if err := startLoops(ctx, logger, mix, endpoints, clients, &loops, finish); err != nil {
		return nil, err
	}
	wait()
	if err := awaitMinRevision(ctx, endpoints); err != nil {
		return nil, err
	}
	close(finish)
	loops.Wait()

	revision, err := writeLast(ctx, clients, endpoints)
	if err != nil {
		return nil, err
	}
	lastRevision <- revision
	select {
	case err = <-watched:
	case <-time.After(settlingTime):
		err = fmt.Errorf("a watcher has not got revision %d", revision)
	}
	return slices.Concat(clients.Reports(), watchers.Reports()), err
}

func startLoops(ctx context.Context, logger *zap.Logger, mix traffic.Traffic, endpoints []string,
	clients *client.ClientSet, loops *sync.WaitGroup, finish chan struct{}) error {
	load := traffic.KeyValueHigh
	limiter := rate.NewLimiter(rate.Limit(load.MaximalQPS), load.BurstableQPS)
	keys, objects := traffic.NewKeyStore(10, "key"), traffic.NewKubernetesStorage()
	return errors.Join(
		traffic.SimulateKeyValueTraffic(ctx, loops, &load, endpoints, clients, mix, traffic.RunTrafficLoopParam{
			QPSLimiter: limiter, KeyStore: keys, Storage: objects, Finish: finish,
			IDs:                                clients.IdentityProvider(),
			LeaseIDStorage:                     identity.NewLeaseIDStorage(),
			NonUniqueRequestConcurrencyLimiter: traffic.NewConcurrencyLimiter(load.MaxNonUniqueRequestConcurrency),
		}),
		traffic.SimulateWatchTraffic(ctx, loops, &traffic.WatchDefault, endpoints, clients, mix, traffic.RunWatchLoopParam{
			QPSLimiter: limiter, KeyStore: keys, Storage: objects, Finish: finish,
			Config: traffic.WatchDefault, Logger: logger,
		}),
		traffic.SimulateCompactionTraffic(ctx, loops, &traffic.CompactionDefault, endpoints, clients, mix, traffic.RunCompactLoopParam{
			Period: traffic.CompactionDefault.Period, Finish: finish,
		}))
}

// A slow machine needs more time for a history that is worth judging. These reads are not part of the history.
func awaitMinRevision(ctx context.Context, endpoints []string) error {
	reader, err := client.NewRecordingClient(endpoints, identity.NewIDProvider(), time.Now())
	if err != nil {
		return err
	}
	defer reader.Close()
	var revision int64
	for end := time.Now().Add(settlingTime); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		call, cancel := context.WithTimeout(ctx, 5*time.Second)
		if answer, err := reader.Get(call, "last"); err == nil {
			revision = answer.Header.Revision
		}
		cancel()
		if revision >= minRevision {
			return nil
		}
	}
	return fmt.Errorf("the traffic has reached only revision %d of %d after %v without faults", revision, minRevision, settlingTime)
}

// The validator needs a last write with an answer. Each attempt has a value of its own.
func writeLast(ctx context.Context, clients *client.ClientSet, endpoints []string) (int64, error) {
	last, err := clients.NewClient(endpoints)
	if err != nil {
		return 0, err
	}
	defer last.Close()
	for end, attempt := time.Now().Add(settlingTime), 0; ; attempt++ {
		call, cancel := context.WithTimeout(ctx, 5*time.Second)
		answer, err := last.Put(call, "last", fmt.Sprint("attempt ", attempt))
		cancel()
		if err == nil {
			return answer.Header.Revision, nil
		}
		if time.Now().After(end) {
			return 0, fmt.Errorf("the last write fails: %w", err)
		}
	}
}
