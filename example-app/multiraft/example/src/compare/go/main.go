// One member of all groups on dragonboat. Arguments: ID SETTING=VALUE...
// The package dev.keelraft.groups.compare starts it, and its Member describes the orders.
package main

import (
	"bufio"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/lni/dragonboat/v4/logger"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func number(text string) int { return must(strconv.Atoi(text)) }

func main() {
	for _, name := range strings.Fields("config dragonboat grpc logdb LogDB pebblekv raft raftpb registry rsm server tan transport") {
		logger.GetLogger(name).SetLevel(logger.CRITICAL)
	}
	settings := map[string]string{}
	for _, setting := range os.Args[2:] {
		name, value, _ := strings.Cut(setting, "=")
		settings[name] = value
	}
	var own *member
	var planned load
	var memory runtime.MemStats
	for orders := bufio.NewScanner(os.Stdin); orders.Scan(); {
		switch words := strings.Fields(orders.Text()); words[0] {
		case "open":
			own = open(uint64(number(os.Args[1])), number(words[1]), words[2:], settings)
			fmt.Println("= 0")
		case "leads":
			_, count := own.led()
			fmt.Println("=", count, 0)
		case "plan":
			planned = plan(own, number(words[1]), number(words[2]), words[3], number(words[4]))
			fmt.Println("=", planned.inFlight)
		case "load":
			fmt.Println("=", planned.run(time.Duration(number(words[1]))*time.Millisecond))
		case "pace":
			fmt.Println("=", planned.pace(time.Duration(number(words[1]))*time.Millisecond, time.Duration(number(words[2]))))
		case "sweep":
			fmt.Println("=", sweep(own, number(words[1])))
		case "heap":
			runtime.GC()
			runtime.ReadMemStats(&memory)
			fmt.Println("=", memory.HeapAlloc)
		case "allocated":
			runtime.ReadMemStats(&memory)
			fmt.Println("=", memory.TotalAlloc)
		default:
			panic("unknown order: " + words[0])
		}
	}
}
