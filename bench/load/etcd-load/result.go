// The result of a load, which is a LoadResult in JSON.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"sort"
	"sync"
	"syscall"
	"time"
)

type latency struct {
	P50  float64 `json:"p50"`
	P90  float64 `json:"p90"`
	P99  float64 `json:"p99"`
	P999 float64 `json:"p999"`
	Max  float64 `json:"max"`
}

type result struct {
	Operations int     `json:"operations"`
	Errors     int     `json:"errors"`
	Seconds    float64 `json:"seconds"`
	Latency    latency `json:"latency"`
	Micros     int64   `json:"generatorMicros"`
	FirstError string  `json:"firstError,omitempty"`
}

func (done result) print() { must(json.NewEncoder(os.Stdout).Encode(done)) }

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// Runs a function for each index at once, and waits for all.
func together(count int, run func(int)) {
	var group sync.WaitGroup
	group.Add(count)
	for i := 0; i < count; i++ {
		go func(i int) {
			defer group.Done()
			run(i)
		}(i)
	}
	group.Wait()
}

// The processor time of this process so far.
func usedMicros() int64 {
	var usage syscall.Rusage
	must(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return (usage.Utime.Nano() + usage.Stime.Nano()) / 1000
}

func millisSince(began time.Time) float64 { return time.Since(began).Seconds() * 1000 }

type stopwatch struct {
	began      time.Time
	usedBefore int64
}

func startStopwatch() stopwatch { return stopwatch{time.Now(), usedMicros()} }

// Takes the times of all calls. Those of failed calls count too, as in the other generators.
func (watch stopwatch) stop(millis []float64, errors int) result {
	done := result{
		Operations: len(millis) - errors,
		Errors:     errors,
		Seconds:    time.Since(watch.began).Seconds(),
		Micros:     usedMicros() - watch.usedBefore,
	}
	if len(millis) > 0 {
		sort.Float64s(millis)
		at := func(part float64) float64 { return millis[int(part*float64(len(millis)-1))] }
		done.Latency = latency{at(0.5), at(0.9), at(0.99), at(0.999), at(1)}
	}
	return done
}
