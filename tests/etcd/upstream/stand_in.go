// Added to etcd's package for integration tests. Each member there is an etcd in the test's own process, which its
// clients reach through a bridge. Here each gets a stand-in, which lives and stops with it, and the bridge leads there.
package integration

import (
	"bufio"
	"context"
	cryptotls "crypto/tls"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/etcdserver/api/v3rpc"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.etcd.io/etcd/pkg/types"
	"google.golang.org/grpc"
)

type standIn struct {
	name      string
	port      int // for clients; its node takes the three after it. Also the user id of its kvd and kvetcd
	clientURL string
	cluster   []*member
	joins     bool
	process   *exec.Cmd
	id        types.ID
}

var (
	lastPort   int32 = 20000
	bridgeEnds sync.Map
)

func planStandIns(members []*member) {
	for i, m := range members {
		m.standIn = &standIn{name: fmt.Sprintf("n%d", i), port: int(atomic.AddInt32(&lastPort, 5)), cluster: members}
	}
}

// Without URLs it chooses one.
func (c *ClusterV3) planJoiner(m *member, peerURLs ...string) []string {
	m.standIn = &standIn{name: fmt.Sprintf("n%d", len(c.Members)), port: int(atomic.AddInt32(&lastPort, 5)),
		cluster: append(append([]*member{}, c.Members...), m), joins: true}
	for _, text := range peerURLs {
		peer, _ := url.Parse(text)
		port, _ := strconv.Atoi(peer.Port())
		m.standIn.port = port - 1
	}
	return []string{m.standIn.url(1)}
}

func (s *standIn) url(distance int) string {
	return fmt.Sprintf("http://127.0.0.1:%d", s.port+distance)
}

func standInMembers(members []*member) (listed []*pb.Member) {
	for _, m := range members {
		s := m.standIn
		listed = append(listed, &pb.Member{Name: s.name, PeerURLs: []string{s.url(1)}, ClientURLs: []string{s.clientURL}, IsLearner: m.isLearner})
	}
	return listed
}

// A bridge opens before its stand-in does, and closes for good when it cannot connect.
func dialStandIn(bridgeEnd string) (net.Conn, error) {
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(tickDuration) {
		address, _ := bridgeEnds.Load(bridgeEnd)
		if connection, err := net.Dial("tcp", fmt.Sprint(address)); err == nil || time.Now().After(deadline) {
			return connection, err
		}
	}
}

func (m *member) standInFlags() []string {
	s := m.standIn
	var peers []string
	for _, peer := range s.cluster {
		peers = append(peers, peer.standIn.name+"="+peer.standIn.url(1))
	}
	flags := []string{"--name", s.name, "--user-id", fmt.Sprint(s.port), "--data-dir", m.DataDir + "/kvbus", "--initial-cluster", strings.Join(peers, ","),
		"--max-txn-ops", fmt.Sprint(m.MaxTxnOps), "--quota-backend-bytes", fmt.Sprint(m.QuotaBackendBytes),
		"--max-request-bytes", fmt.Sprint(m.MaxRequestBytes),
		"--election-timeout", fmt.Sprint(m.ElectionTicks * int(m.TickMs)), "--heartbeat-interval", fmt.Sprint(2 * m.TickMs)}
	if s.joins {
		flags = append(flags, "--initial-cluster-state", "existing")
	}
	interval := m.WatchProgressNotifyInterval
	if interval == 0 {
		interval = v3rpc.GetProgressReportInterval()
	}
	flags = append(flags, fmt.Sprintf("--watch-progress-notify-interval=%dms", interval.Milliseconds()))
	s.clientURL = s.url(0)
	urls := s.clientURL
	if tls := m.ClientTLSInfo; tls != nil {
		s.clientURL = strings.Replace(s.url(2), "http", "https", 1)
		urls += "," + s.clientURL
		flags = append(flags, "--cert-file", tls.CertFile, "--key-file", tls.KeyFile, "--trusted-ca-file", tls.TrustedCAFile)
		var suites []string
		for _, suite := range tls.CipherSuites {
			suites = append(suites, cryptotls.CipherSuiteName(suite))
		}
		flags = append(flags, "--cipher-suites", strings.Join(suites, ","))
	}
	bridgeEnds.Store(m.grpcBridge.outaddr, strings.Split(s.clientURL, "//")[1])
	return append(flags, "--listen-client-urls", urls, "--advertise-client-urls", s.clientURL)
}

// It cannot get ready while too few of the others run, so the wait is bounded.
func (m *member) startStandIn() {
	s := m.standIn
	if s == nil || m.grpcBridge == nil {
		return
	}
	if s.joins { // the etcds in this process have not heard of it
		m.NewCluster, m.InitialPeerURLsMap = true, types.URLsMap{m.Name: m.PeerURLs}
	}
	s.process = exec.Command(os.Getenv("KVBUS_TEST_STAND_IN"), m.standInFlags()...)
	s.process.Stderr = os.Stderr
	output, _ := s.process.StdoutPipe()
	if err := s.process.Start(); err != nil {
		panic(err)
	}
	ready := make(chan bool, 1)
	go func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			if lines.Text() == "published" {
				ready <- true
			}
		}
	}()
	select {
	case <-ready:
		if status := s.status(); status != nil {
			s.id = types.ID(status.Header.MemberId)
		}
	case <-time.After(10 * time.Second):
	}
}

func (m *member) stopStandIn() {
	if s := m.standIn; s != nil && s.process != nil {
		s.process.Process.Signal(syscall.SIGTERM)
		s.process.Wait()
		s.process = nil
	}
}

func (s *standIn) status() *pb.StatusResponse {
	connection, _ := grpc.Dial(fmt.Sprintf("127.0.0.1:%d", s.port), grpc.WithInsecure())
	defer connection.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	status, _ := pb.NewMaintenanceClient(connection).Status(ctx, &pb.StatusRequest{})
	return status
}

func standInLeader(members []*member) int {
	for ; ; time.Sleep(tickDuration) {
		for i, m := range members {
			if m.standIn.process == nil {
				continue
			}
			if status := m.standIn.status(); status != nil && status.Leader == status.Header.MemberId {
				return i
			}
		}
	}
}

// Adds or deletes the rules by which neither kvd nor kvetcd of one side reaches a node of the other. The test has a
// network of its own.
func (m *member) partition(verb string, others []*member) {
	for _, other := range others {
		for _, pair := range [][2]int{{m.standIn.port, other.standIn.port}, {other.standIn.port, m.standIn.port}} {
			rule := fmt.Sprintf("rule %s pref 1 uidrange %d-%[2]d dport %d-%d unreachable", verb, pair[0], pair[1]+1, pair[1]+3)
			if output, err := exec.Command("ip", strings.Fields(rule)...).CombinedOutput(); err != nil {
				panic(string(output))
			}
		}
	}
}
