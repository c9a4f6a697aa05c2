// Loads of watchers. They share the connections, and so one stream on each.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func receive(changes clientv3.WatchChan) []*clientv3.Event {
	response, isOpen := <-changes
	must(response.Err())
	if !isOpen {
		must(errors.New("a watch has ended"))
	}
	return response.Events
}

// Writes one key again and again, each time after all watchers have seen the last write.
func fanOut(opened []*clientv3.Client, watchers int, key, value string, pause time.Duration, goesOn func() bool) result {
	all := make([]clientv3.WatchChan, watchers)
	together(watchers, func(i int) {
		all[i] = opened[i%len(opened)].Watch(context.Background(), key, clientv3.WithCreatedNotify())
		receive(all[i])
	})
	watch := startStopwatch()
	var millis []float64
	for goesOn() {
		asked := time.Now()
		written, err := opened[0].Put(context.Background(), key, value)
		must(err)
		for _, changes := range all {
			if events := receive(changes); len(events) != 1 || events[0].Kv.ModRevision != written.Header.Revision {
				must(fmt.Errorf("a watcher saw %v instead of revision %d", events, written.Header.Revision))
			}
		}
		millis = append(millis, millisSince(asked))
		time.Sleep(pause)
	}
	return watch.stop(millis, 0)
}

// Times a write and its event every 20 ms, until the standard input ends. Prints a line when it begins.
func probe(client *clientv3.Client) result {
	ended := make(chan error, 1)
	go func() {
		_, err := io.Copy(io.Discard, os.Stdin)
		ended <- err
	}()
	hasBegun := false
	return fanOut([]*clientv3.Client{client}, 1, "probe", "", 20*time.Millisecond, func() bool {
		if !hasBegun {
			hasBegun = true
			fmt.Println("probing")
		}
		return len(ended) == 0
	})
}

func formatResumePrefix(watcher int) string { return fmt.Sprintf("resume/%d/", watcher) }

// Makes a history in which each watcher's prefix has the same share of the revisions.
func writeHistory(opened []*clientv3.Client, watchers, changes int, value string) {
	const writers = 64
	together(writers, func(writer int) {
		for i := writer; i < changes*watchers; i += writers {
			key := fmt.Sprint(formatResumePrefix(i%watchers), i/watchers)
			_, err := opened[writer%len(opened)].Put(context.Background(), key, value)
			must(err)
		}
	})
}

// Starts all watchers at the beginning of that history, and waits until each has had its changes.
func resume(opened []*clientv3.Client, watchers, changes int) result {
	var present int64
	for _, client := range opened {
		found, err := client.Get(context.Background(), "resume")
		must(err)
		present = found.Header.Revision
	}
	from := clientv3.WithRev(present - int64(watchers*changes) + 1)
	watch := startStopwatch()
	millis := make([]float64, watchers)
	together(watchers, func(i int) {
		events := opened[i%len(opened)].Watch(context.Background(), formatResumePrefix(i), clientv3.WithPrefix(), from)
		for seen := 0; seen < changes; {
			seen += len(receive(events))
		}
		millis[i] = millisSince(watch.began)
	})
	return watch.stop(millis, 0)
}
