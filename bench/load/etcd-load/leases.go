package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
)

// The number of concurrent grants or revocations.
const callers = 64

// Grants leases evenly over a third of their time to live, and lets the client keep them alive. Answers each line of
// standard input with the counts of keep-alives, and revokes the leases at the end of the input.
func holdLeases(client *clientv3.Client, count int, ttl int64) error {
	var kept, ended int64
	ids := make([]clientv3.LeaseID, count)
	failures := make(chan error, count)
	var granting sync.WaitGroup
	slots := make(chan struct{}, callers)
	began := time.Now()
	third := time.Duration(ttl) * time.Second / 3
	for i := range ids {
		time.Sleep(time.Until(began.Add(third * time.Duration(i) / time.Duration(count))))
		slots <- struct{}{}
		granting.Add(1)
		go func(i int) {
			defer func() { <-slots; granting.Done() }()
			granted, err := client.Grant(context.Background(), ttl)
			if err != nil {
				failures <- err
				return
			}
			ids[i] = granted.ID
			answers, err := client.KeepAlive(context.Background(), granted.ID)
			if err != nil {
				failures <- err
				return
			}
			go func() {
				for range answers {
					atomic.AddInt64(&kept, 1)
				}
				atomic.AddInt64(&ended, 1)
			}()
		}(i)
	}
	granting.Wait()
	if len(failures) > 0 {
		return <-failures
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Printf("{\"operations\":%d,\"errors\":%d}\n", atomic.LoadInt64(&kept), atomic.LoadInt64(&ended))
	}
	return revokeLeases(client, ids)
}

func revokeLeases(client *clientv3.Client, ids []clientv3.LeaseID) error {
	left := make(chan clientv3.LeaseID, len(ids))
	for _, id := range ids {
		left <- id
	}
	close(left)
	failures := make(chan error, len(ids))
	var revoking sync.WaitGroup
	for i := 0; i < callers; i++ {
		revoking.Add(1)
		go func() {
			defer revoking.Done()
			for id := range left {
				if _, err := client.Revoke(context.Background(), id); err != nil && err != rpctypes.ErrLeaseNotFound {
					failures <- err
				}
			}
		}()
	}
	revoking.Wait()
	if len(failures) > 0 {
		return <-failures
	}
	return nil
}
