package main

import (
	"context"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

// One caller of etcd's mutex. It keeps its session, or has a new one for each lock.
type locker struct {
	client  *clientv3.Client
	keeps   bool
	session *concurrency.Session
}

// Takes the lock and releases it. Closing a session releases its lock in the same commit.
func (l *locker) cycle(name string) (err error) {
	if l.session == nil {
		if l.session, err = concurrency.NewSession(l.client, concurrency.WithTTL(30)); err != nil {
			return err
		}
	}
	mutex := concurrency.NewMutex(l.session, name)
	if err = mutex.Lock(context.Background()); err != nil {
		return err
	}
	if l.keeps {
		return mutex.Unlock(context.Background())
	}
	session := l.session
	l.session = nil
	return session.Close()
}
