// Command judge runs the traffic of etcd's robustness tests, and lets their validator judge the history.
//
//	judge TRAFFIC DIRECTORY [ENDPOINT...]
//
// TRAFFIC is "etcd" or "kubernetes". The program prints "running", and sends requests until it reads a line. It prints
// "stopped", reads the name of a file with the persisted requests, and prints the verdict. Without endpoints it is the
// control: it runs for five seconds against an etcd in this process, and judges without such a file. In both cases the
// requests continue for longer if the history is still too short.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"time"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
)

const (
	controlTime    = 5 * time.Second
	validationTime = 5 * time.Minute
)

// A verdict has the result of each part of the validator. That of a part that was skipped is empty.
type verdict struct {
	Operations, Answered, Events, Persisted         int
	Assumptions, Linearization, Watch, Serializable string
}

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: judge etcd|kubernetes DIRECTORY [ENDPOINT...]")
	}
	mix, directory, endpoints := must(mixOf(os.Args[1])), os.Args[2], os.Args[3:]
	logger := must(zap.NewProduction())
	var reports []report.ClientReport
	var persisted []model.EtcdRequest
	if len(endpoints) == 0 {
		server := must(startEtcd(directory))
		defer server.Close()
		reports = must(run(logger, mix, []string{server.Clients[0].Addr().String()}, func() { time.Sleep(controlTime) }))
	} else {
		lines := bufio.NewScanner(os.Stdin)
		reports = must(run(logger, mix, endpoints, func() {
			fmt.Println("running")
			lines.Scan()
		}))
		fmt.Println("stopped")
		lines.Scan()
		persisted = must(readRequests(logger, lines.Text(), directory))
	}
	config := validate.Config{ExpectRevisionUnique: mix.ExpectUniqueRevision()}
	result := validate.ValidateAndReturnVisualize(logger, config, reports, persisted, validationTime)
	fmt.Println(string(must(json.Marshal(verdictOf(result, reports, len(persisted))))))
}

func verdictOf(result validate.RobustnessResult, reports []report.ClientReport, persisted int) verdict {
	all := verdict{
		Persisted:     persisted,
		Assumptions:   result.Assumptions.String(),
		Linearization: result.Linearization.String(),
		Watch:         result.Watch.String(),
		Serializable:  result.Serializable.String(),
	}
	for _, client := range reports {
		all.Events += client.WatchEventCount()
		for _, operation := range client.KeyValue {
			all.Operations++
			if operation.Output.(model.MaybeEtcdResponse).Error == "" {
				all.Answered++
			}
		}
	}
	return all
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
