// A closed loop of callers on etcd's own client: each waits for its reply before it calls again.
// At the end it prints a LoadResult as one line of JSON.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"sort"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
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
}

// The processor time of this process so far.
func usedMicros() int64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(err)
	}
	return (usage.Utime.Nano() + usage.Stime.Nano()) / 1000
}

// Sets a key if it exists, and fails otherwise.
func replace(client *clientv3.Client, key, value string) error {
	exists := clientv3.Compare(clientv3.Version(key), ">", 0)
	done, err := client.Txn(context.Background()).If(exists).Then(clientv3.OpPut(key, value)).Commit()
	if err == nil && !done.Succeeded {
		return fmt.Errorf("no key %s", key)
	}
	return err
}

func ask(client *clientv3.Client, reading, serializable, txn bool, key, value string) error {
	if !reading && txn {
		return replace(client, key, value)
	}
	if !reading {
		_, err := client.Put(context.Background(), key, value)
		return err
	}
	var options []clientv3.OpOption
	if serializable {
		options = append(options, clientv3.WithSerializable())
	}
	found, err := client.Get(context.Background(), key, options...)
	if err == nil && len(found.Kvs) == 0 {
		return fmt.Errorf("no key %s", key)
	}
	return err
}

// Writes every key once, many in each transaction.
func fill(opened []*clientv3.Client, prefix string, from, keys, writers int, value string) {
	perCall := 262144 / len(value) // a transaction's size is limited, and so is the number of its operations
	if perCall > 100 {
		perCall = 100
	} else if perCall < 1 {
		perCall = 1
	}
	firsts := make(chan int)
	var group sync.WaitGroup
	for writer := 0; writer < writers; writer++ {
		group.Add(1)
		go func(client *clientv3.Client) {
			defer group.Done()
			for first := range firsts {
				var puts []clientv3.Op
				for i := first; i < first+perCall && i < keys; i++ {
					puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%08d", prefix, i), value))
				}
				if _, err := client.Txn(context.Background()).Then(puts...).Commit(); err != nil {
					fmt.Fprintln(os.Stderr, err)
					os.Exit(1)
				}
			}
		}(opened[writer%len(opened)])
	}
	for first := from; first < keys; first += perCall {
		firsts <- first
	}
	close(firsts)
	group.Wait()
}

func main() {
	endpoints := flag.String("endpoints", "", "host:port, separated by commas")
	clients := flag.Int("clients", 1, "writers")
	connections := flag.Int("connections", 12, "maximum number of connections, shared by the clients")
	duration := flag.Duration("duration", time.Second, "duration of the load")
	keys := flag.Int("keys", 10000, "number of keys")
	prefix := flag.String("prefix", "key-", "prefix of the keys")
	valueBytes := flag.Int("value-bytes", 256, "size of each value")
	reads := flag.Float64("reads", 0, "fraction of the calls that read")
	serializable := flag.Bool("serializable", false, "read the local state of the node")
	txn := flag.Bool("txn", false, "write with transactions that compare first")
	lock := flag.String("lock", "", "instead take and release locks, with a lease that is new or kept")
	from := flag.Int("from", 0, "with fill: skip this many keys")
	leases := flag.Int("leases", 0, "instead keep this many leases alive until the standard input ends")
	ttl := flag.Int64("ttl", 30, "with leases: their time to live in seconds")
	filling := flag.Bool("fill", false, "write every key once, and end")
	flag.Parse()

	all := strings.Split(*endpoints, ",")
	if *connections > *clients {
		*connections = *clients
	}
	opened := make([]*clientv3.Client, *connections)
	for i := range opened {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{all[i%len(all)]}, DialTimeout: 5 * time.Second})
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		opened[i] = client
	}

	if *leases > 0 {
		if err := holdLeases(opened[0], *leases, *ttl); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	value := strings.Repeat("x", *valueBytes)
	if *filling {
		fill(opened, *prefix, *from, *keys, *clients, value)
		return
	}
	took := make([][]float64, *clients)
	failed := make([]int, *clients)
	var group sync.WaitGroup
	began, usedBefore := time.Now(), usedMicros()
	for writer := 0; writer < *clients; writer++ {
		group.Add(1)
		go func(writer int) {
			defer group.Done()
			client := opened[writer%len(opened)]
			random := rand.New(rand.NewSource(began.UnixNano() + int64(writer)))
			locks := locker{client: client, keeps: *lock == "kept"}
			for time.Since(began) < *duration {
				key := fmt.Sprintf("%s%08d", *prefix, random.Intn(*keys))
				reading := *reads > 0 && random.Float64() < *reads
				asked := time.Now()
				var err error
				if *lock != "" {
					err = locks.cycle(key)
				} else {
					err = ask(client, reading, *serializable, *txn, key, value)
				}
				// The time of a failed call counts too, as in the other generators.
				if err != nil {
					failed[writer]++
				}
				took[writer] = append(took[writer], time.Since(asked).Seconds()*1000)
			}
		}(writer)
	}
	group.Wait()

	done := result{Seconds: time.Since(began).Seconds(), Micros: usedMicros() - usedBefore}
	var millis []float64
	for writer := range took {
		millis = append(millis, took[writer]...)
		done.Errors += failed[writer]
	}
	done.Operations = len(millis) - done.Errors
	if len(millis) > 0 {
		sort.Float64s(millis)
		at := func(part float64) float64 { return millis[int(part*float64(len(millis)-1))] }
		done.Latency = latency{at(0.5), at(0.9), at(0.99), at(0.999), at(1)}
	}
	if err := json.NewEncoder(os.Stdout).Encode(done); err != nil {
		os.Exit(1)
	}
}
