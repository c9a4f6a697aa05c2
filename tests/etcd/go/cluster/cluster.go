// Package integration gives etcd's tests the cluster that they expect, with members that are processes of any server
// that speaks etcd's protocol. These files replace those of etcd through `go test -overlay`.
package integration

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand"
	"net/http"
	"os"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/etcd/etcdserver/api/v3rpc"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.etcd.io/etcd/pkg/transport"
)

const (
	RequestWaitTimeout = 4 * time.Second
	requestTimeout     = 20 * time.Second
	tickDuration       = 50 * time.Millisecond
	electionMs         = 500
	electionTicks      = electionMs / 10
	defaultTokenJWT    = "jwt"
)

// Only for the compiler: a cluster with TLS skips its test.
var testTLSInfo, testTLSInfoIP, testTLSInfoExpired, testTLSInfoExpiredIP transport.TLSInfo

type ClusterConfig struct {
	Size                                                                   int
	PeerTLS, ClientTLS                                                     *transport.TLSInfo
	DiscoveryURL, AuthToken                                                string
	AuthTokenTTL, MaxTxnOps, MaxRequestBytes                               uint
	UseGRPC, SkipCreatingClient, UseIP                                     bool
	QuotaBackendBytes                                                      int64
	SnapshotCount, SnapshotCatchUpEntries                                  uint64
	GRPCKeepAliveMinTime, GRPCKeepAliveInterval, GRPCKeepAliveTimeout      time.Duration
	ClientMaxCallSendMsgSize, ClientMaxCallRecvMsgSize                     int
	EnableLeaseCheckpoint, LeaseCheckpointPersist                          bool
	LeaseCheckpointInterval, WatchProgressNotifyInterval, CorruptCheckTime time.Duration
}

type grpcAPI struct {
	Cluster     pb.ClusterClient
	KV          pb.KVClient
	Lease       pb.LeaseClient
	Watch       pb.WatchClient
	Maintenance pb.MaintenanceClient
	Auth        pb.AuthClient
	Lock        v3lockpb.LockClient
	Election    v3electionpb.ElectionClient
}

type cluster struct {
	Members []*member
}

type ClusterV3 struct {
	*cluster
	mu      sync.Mutex
	clients []*clientv3.Client
}

type object map[string]interface{}

// A connection that stayed open would count as a leaked goroutine.
var web = http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// order sends an order to Control.ts, and returns the addresses of new members.
func order(body object) (addresses []string) {
	text, err := json.Marshal(body)
	must(err)
	response, err := web.Post(os.Getenv("JUDGE_CONTROL"), "application/json", bytes.NewReader(text))
	must(err)
	defer response.Body.Close()
	text, err = io.ReadAll(response.Body)
	must(err)
	if response.StatusCode != http.StatusOK {
		panic(string(text))
	}
	must(json.Unmarshal(text, &addresses))
	return addresses
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// await repeats an attempt until it succeeds.
func await(attempt func() error) {
	deadline := time.Now().Add(requestTimeout)
	for err := attempt(); err != nil; err = attempt() {
		if time.Now().After(deadline) {
			panic(err)
		}
		time.Sleep(tickDuration)
	}
}

// NewClusterByConfig starts the members at once, so that Launch has nothing left to do.
func NewClusterByConfig(t testing.TB, cfg *ClusterConfig) *cluster {
	if cfg.AuthToken != "" || cfg.EnableLeaseCheckpoint || cfg.PeerTLS != nil || cfg.ClientTLS != nil ||
		cfg.QuotaBackendBytes != 0 || cfg.MaxTxnOps != 0 && cfg.MaxTxnOps != 128 {
		t.Skip("judge: settings of etcd")
	}
	settings := object{"size": cfg.Size, "electionMs": electionMs}
	if cfg.MaxRequestBytes != 0 {
		settings["requestBytes"] = cfg.MaxRequestBytes
	}
	// Some tests set the interval in their own process.
	for _, interval := range []time.Duration{v3rpc.GetProgressReportInterval(), cfg.WatchProgressNotifyInterval} {
		if interval > 0 && interval < time.Minute {
			settings["progressMs"] = interval.Milliseconds()
		}
	}
	c := &cluster{}
	for i, address := range order(object{"action": "create", "settings": settings}) {
		c.Members = append(c.Members, newMember(t, cfg, fmt.Sprintf("n%d", i), address))
	}
	return c
}

func (c *cluster) Launch(testing.TB) {}

func NewClusterV3(t testing.TB, cfg *ClusterConfig) *ClusterV3 {
	c := &ClusterV3{cluster: NewClusterByConfig(t, cfg)}
	for _, m := range c.Members {
		if !cfg.SkipCreatingClient {
			client, err := NewClientV3(m)
			must(err)
			c.clients = append(c.clients, client)
		}
	}
	return c
}

func (c *ClusterV3) Client(i int) *clientv3.Client { return c.clients[i] }

func (c *ClusterV3) RandClient() *clientv3.Client { return c.clients[rand.Intn(len(c.clients))] }

func (c *ClusterV3) TakeClient(i int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clients[i] = nil
}

// Terminate leaves the processes to Control.ts, which ends them after the test.
func (c *ClusterV3) Terminate(t testing.TB) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, client := range c.clients {
		if client == nil {
			continue
		}
		if err := client.Close(); err != nil && t != nil {
			t.Error(err)
		}
	}
	for _, m := range c.Members {
		m.relay.close()
	}
}

func (c *cluster) WaitLeader(t testing.TB) int { return c.waitLeader(t, c.Members) }

// waitLeader returns the index of the member that all running ones name as their leader.
func (c *cluster) waitLeader(_ testing.TB, members []*member) (index int) {
	await(func() error {
		leaders, indexes := map[uint64]bool{}, map[uint64]int{}
		for i, m := range members {
			if m.isStopped() {
				continue
			}
			status, err := m.status()
			if err != nil {
				return err
			}
			leaders[status.Leader], indexes[status.Header.MemberId] = true, i
		}
		for leader := range leaders {
			if i, runs := indexes[leader]; runs && len(leaders) == 1 {
				index = i
				return nil
			}
		}
		return fmt.Errorf("the members name these leaders: %v", leaders)
	})
	return index
}

func (c *cluster) GetLearnerMembers() ([]*pb.Member, error) { return nil, fmt.Errorf("no learners") }
func (c *cluster) AddAndLaunchLearnerMember(t testing.TB)   { t.Skip("judge: changes members") }
func (c *cluster) AddMember(t testing.TB)                   { t.Skip("judge: changes members") }
func (c *cluster) RemoveMember(t testing.TB, _ uint64)      { t.Skip("judge: changes members") }

func (c *cluster) MustNewMember(t testing.TB, _ *clientv3.MemberAddResponse) *member {
	t.Skip("judge: changes members")
	return nil
}
