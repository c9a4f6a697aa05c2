// The calls with which a Kubernetes API server updates and lists objects.
package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// The last known mod revision of each key.
type revisions struct{ sync.Map }

func loadRevisions(client *clientv3.Client, prefix string) *revisions {
	found, err := client.Get(context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	must(err)
	known := &revisions{}
	for _, entry := range found.Kvs {
		known.Store(string(entry.Key), entry.ModRevision)
	}
	return known
}

// Puts a key if it is unchanged, and else gets it and tries again.
func (known *revisions) update(client *clientv3.Client, key, value string) error {
	for {
		revision, exists := known.Load(key)
		if !exists {
			return fmt.Errorf("no key %s", key)
		}
		unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", revision)
		done, err := client.Txn(context.Background()).
			If(unchanged).Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key)).Commit()
		if err != nil {
			return err
		}
		if done.Succeeded {
			known.Store(key, done.Header.Revision)
			return nil
		}
		known.Store(key, done.Responses[0].GetResponseRange().Kvs[0].ModRevision)
	}
}

// Reads all keys in pages of 500, at one new revision. The calls rotate over the connections. Checks each count.
func page(opened []*clientv3.Client, prefix string, keys int) result {
	written, err := opened[0].Put(context.Background(), "paged", "")
	must(err)
	watch := startStopwatch()
	options := []clientv3.OpOption{
		clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)),
		clientv3.WithLimit(500),
		clientv3.WithRev(written.Header.Revision),
	}
	var millis []float64
	for from, left := prefix, keys; left > 0; {
		asked := time.Now()
		found, err := opened[len(millis)%len(opened)].Get(context.Background(), from, options...)
		must(err)
		if found.Count != int64(left) || len(found.Kvs) == 0 {
			must(fmt.Errorf("a page from %q has %d keys and counts %d, not %d", from, len(found.Kvs), found.Count, left))
		}
		millis = append(millis, millisSince(asked))
		from, left = string(found.Kvs[len(found.Kvs)-1].Key)+"\x00", left-len(found.Kvs)
	}
	return watch.stop(millis, 0)
}

// Reads all keys in one call, on each connection at once.
func list(opened []*clientv3.Client, prefix string, keys int) result {
	watch := startStopwatch()
	millis := make([]float64, len(opened))
	together(len(opened), func(i int) {
		found, err := opened[i].Get(context.Background(), prefix, clientv3.WithPrefix())
		must(err)
		if len(found.Kvs) != keys {
			must(fmt.Errorf("a list has %d keys, not %d", len(found.Kvs), keys))
		}
		millis[i] = millisSince(watch.began)
	})
	return watch.stop(millis, 0)
}
