// A closed loop of callers on etcd's own client: each waits for its reply before it calls again.
// At the end it prints a LoadResult as one line of JSON.
package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func ask(client *clientv3.Client, reading, serializable bool, key, value string) error {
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
				_, err := client.Txn(context.Background()).Then(puts...).Commit()
				must(err)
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
	lock := flag.String("lock", "", "instead take and release locks, with a lease that is new or kept")
	from := flag.Int("from", 0, "with fill: skip this many keys")
	filling := flag.Bool("fill", false, "write every key once, and end")
	update := flag.Bool("update", false, "write as Kubernetes does: compare the revision, put, else get")
	load := flag.String("load", "", "instead: page, list, fan-out, probe, history or resume")
	changes := flag.Int("changes", 30, "with history and resume: the changes for each client")
	flag.Parse()

	all := strings.Split(*endpoints, ",")
	if *connections > *clients {
		*connections = *clients
	}
	opened := make([]*clientv3.Client, *connections)
	for i := range opened {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{all[i%len(all)]}, DialTimeout: 5 * time.Second})
		must(err)
		opened[i] = client
	}

	value := strings.Repeat("x", *valueBytes)
	switch {
	case *filling:
		fill(opened, *prefix, *from, *keys, *clients, value)
	case *load == "page":
		page(opened, *prefix, *keys).print()
	case *load == "list":
		list(opened, *prefix, *keys).print()
	case *load == "fan-out":
		var end time.Time
		fanOut(opened, *clients, "seen", value, 0, func() bool {
			if end.IsZero() {
				end = time.Now().Add(*duration)
			}
			return time.Now().Before(end)
		}).print()
	case *load == "probe":
		probe(opened[0]).print()
	case *load == "history":
		writeHistory(opened, *clients, *changes, value)
	case *load == "resume":
		resume(opened, *clients, *changes).print()
	default:
		var known *revisions
		if *update {
			known = loadRevisions(opened[0], *prefix)
		}
		loop(*clients, *duration, func(caller int) func() error {
			client := opened[caller%len(opened)]
			random := rand.New(rand.NewSource(time.Now().UnixNano() + int64(caller)))
			locks := locker{client: client, keeps: *lock == "kept"}
			return func() error {
				key := fmt.Sprintf("%s%08d", *prefix, random.Intn(*keys))
				switch {
				case *lock != "":
					return locks.cycle(key)
				case *update:
					return known.update(client, key, value)
				default:
					return ask(client, *reads > 0 && random.Float64() < *reads, *serializable, key, value)
				}
			}
		}).print()
	}
}

// Lets each caller repeat its call for the duration.
func loop(callers int, duration time.Duration, makeCall func(caller int) func() error) result {
	var mutex sync.Mutex
	var millis []float64
	errors, firstError := 0, ""
	watch := startStopwatch()
	together(callers, func(caller int) {
		call := makeCall(caller)
		var took []float64
		for time.Since(watch.began) < duration {
			asked := time.Now()
			err := call()
			took = append(took, millisSince(asked))
			if err != nil {
				mutex.Lock()
				if errors++; errors == 1 {
					firstError = err.Error()
				}
				mutex.Unlock()
			}
		}
		mutex.Lock()
		defer mutex.Unlock()
		millis = append(millis, took...)
	})
	done := watch.stop(millis, errors)
	done.FirstError = firstError
	return done
}
