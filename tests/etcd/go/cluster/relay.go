package integration

import (
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// A relay passes connections on to a member. It can drop them, hold new ones back, swallow their bytes, or pass the
// member's answers on in small pieces.
type relay struct {
	target                    string
	listener                  net.Listener
	paused, swallows, refuses atomic.Bool
	trickles                  atomic.Bool
	connections               sync.Map
	running                   sync.WaitGroup
}

func newRelay(target string) *relay {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	r := &relay{target: target, listener: listener}
	r.running.Add(1)
	go r.accept()
	return r
}

func (r *relay) accept() {
	defer r.running.Done()
	for {
		in, err := r.listener.Accept()
		if err != nil {
			return
		}
		for r.paused.Load() {
			time.Sleep(5 * time.Millisecond)
		}
		out, err := net.Dial("tcp", r.target)
		if err != nil {
			in.Close()
			continue
		}
		r.connections.Store(in, nil)
		r.connections.Store(out, nil)
		if r.refuses.Load() {
			r.drop()
		}
		r.running.Add(2)
		go r.copy(in, out, false)
		go r.copy(out, in, r.trickles.Load())
	}
}

func (r *relay) copy(from, to net.Conn, trickles bool) {
	defer r.running.Done()
	buffer := make([]byte, 32*1024)
	if trickles {
		buffer = buffer[:8]
	}
	for {
		if trickles {
			time.Sleep(10 * time.Millisecond)
		}
		n, err := from.Read(buffer)
		if err == nil && !r.swallows.Load() {
			_, err = to.Write(buffer[:n])
		}
		if err != nil {
			from.Close()
			to.Close()
			r.connections.Delete(from)
			return
		}
	}
}

// probe fails unless the member listens.
func (r *relay) probe() error {
	connection, err := net.Dial("tcp", r.target)
	if err != nil {
		return err
	}
	return connection.Close()
}

func (r *relay) drop() {
	r.connections.Range(func(connection, _ interface{}) bool {
		connection.(net.Conn).Close()
		return true
	})
}

// refuse drops the open connections, and decides about new ones.
func (r *relay) refuse(refuses bool) {
	r.refuses.Store(refuses)
	r.drop()
}

func (r *relay) close() {
	r.listener.Close()
	r.refuse(true)
	r.paused.Store(false)
	r.running.Wait()
}
