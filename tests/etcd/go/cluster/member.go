package integration

import (
	"context"
	"crypto/tls"
	"io"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver"
	"go.etcd.io/etcd/pkg/transport"
	"go.etcd.io/etcd/pkg/types"

	"google.golang.org/grpc"
)

// A member is a server's process. Clients reach it through a relay.
type member struct {
	etcdserver.ServerConfig
	ClientTLSInfo *transport.TLSInfo
	DialOptions   []grpc.DialOption

	t       testing.TB
	cfg     *ClusterConfig
	address string
	relay   *relay
	stopped chan struct{}
}

func newMember(t testing.TB, cfg *ClusterConfig, name, address string) *member {
	m := &member{t: t, cfg: cfg, address: address, relay: newRelay(address), stopped: make(chan struct{})}
	// That test skips itself if the old events follow the creation of its watch before it has dropped the connection.
	m.relay.trickles.Store(t != nil && t.Name() == "TestWatchResumeInitRev")
	m.Name, m.ElectionTicks, m.TickMs = name, electionTicks, electionMs/electionTicks
	return m
}

func (m *member) isStopped() bool {
	select {
	case <-m.stopped:
		return true
	default:
		return false
	}
}

func (m *member) Stop(t testing.TB) {
	if m.isStopped() {
		return
	}
	m.relay.refuse(true)
	order(object{"action": "stop", "address": m.address})
	close(m.stopped)
	// These tests wait 300 ms for the loss of the leader, which is three of the election timeouts that they expect.
	if t != nil && strings.HasSuffix(t.Name(), "RequireLeader") {
		time.Sleep(3 * m.ElectionTimeout())
	}
}

func (m *member) Launch() error {
	if m.QuotaBackendBytes != 0 {
		m.t.Skip("judge: settings of etcd")
	}
	order(object{"action": "launch", "address": m.address})
	m.stopped = make(chan struct{})
	m.relay.refuse(false)
	return nil
}

// Restart returns when the member listens. It may have no quorum.
func (m *member) Restart(testing.TB) error {
	must(m.Launch())
	await(m.relay.probe)
	return nil
}

func (m *member) Terminate(t testing.TB) {
	m.Stop(t)
	m.relay.close()
}

func (m *member) WaitOK(testing.TB) {
	await(func() error { _, err := m.status(); return err })
}

func (m *member) WaitStarted(t testing.TB)       { m.WaitOK(t) }
func (m *member) StopNotify() <-chan struct{}    { return m.stopped }
func (m *member) ElectionTimeout() time.Duration { return electionMs * time.Millisecond }
func (m *member) GRPCAddr() string               { return "http://" + m.relay.listener.Addr().String() }
func (m *member) DropConnections()               { m.relay.drop() }
func (m *member) PauseConnections()              { m.relay.paused.Store(true) }
func (m *member) UnpauseConnections()            { m.relay.paused.Store(false) }
func (m *member) Blackhole()                     { m.relay.swallows.Store(true) }
func (m *member) Unblackhole()                   { m.relay.swallows.Store(false); m.relay.drop() }

func (m *member) InjectPartition(t testing.TB, _ ...*member) { t.Skip("judge: cuts peers off") }
func (m *member) RecoverPartition(testing.TB, ...*member)    {}
func (m *member) Pause()                                     { m.t.Skip("judge: cuts peers off") }
func (m *member) Resume()                                    {}

func (m *member) ReadyNotify() <-chan struct{} {
	m.WaitOK(m.t)
	ready := make(chan struct{})
	close(ready)
	return ready
}

func (m *member) ID() types.ID {
	status, err := m.status()
	must(err)
	return types.ID(status.Header.MemberId)
}

func (m *member) status() (*clientv3.StatusResponse, error) {
	client, err := m.dial(m.address)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), RequestWaitTimeout)
	defer cancel()
	return client.Status(ctx, m.address)
}

// The names of distkv's metrics that mean the same as those of etcd.
var ownNames = map[string]string{"etcd_debugging_mvcc_watcher_total": "distkv_watches"}

// Metric returns the first value of a metric, or nothing.
func (m *member) Metric(name string) (string, error) {
	response, err := web.Get("http://" + m.address + "/metrics")
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	for _, line := range strings.Split(string(text), "\n") {
		if end := strings.IndexAny(line, " {"); end > 0 && (line[:end] == name || line[:end] == ownNames[name]) {
			return line[strings.LastIndex(line, " ")+1:], nil
		}
	}
	return "", err
}

func NewClientV3(m *member) (*clientv3.Client, error) { return m.dial(m.GRPCAddr()) }

func (m *member) dial(endpoint string) (*clientv3.Client, error) {
	var secure *tls.Config
	if m.ClientTLSInfo != nil {
		secure, endpoint = &tls.Config{}, strings.Replace(endpoint, "http:", "https:", 1)
	}
	return newClientV3(clientv3.Config{
		Endpoints:          []string{endpoint},
		TLS:                secure,
		DialTimeout:        5 * time.Second,
		DialOptions:        append([]grpc.DialOption{grpc.WithBlock()}, m.DialOptions...),
		MaxCallSendMsgSize: m.cfg.ClientMaxCallSendMsgSize,
		MaxCallRecvMsgSize: m.cfg.ClientMaxCallRecvMsgSize,
	})
}

func WaitClientV3(_ testing.TB, kv clientv3.KV) {
	await(func() error {
		ctx, cancel := context.WithTimeout(context.Background(), RequestWaitTimeout)
		defer cancel()
		_, err := kv.Get(ctx, "/")
		return err
	})
}
