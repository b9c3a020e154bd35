// Added to etcd's package for integration tests. Each member there is an etcd in the test's own process, which its
// clients reach through a bridge. Here each gets a stand-in, which lives and stops with it, and the bridge leads there.
package integration

import (
	"bufio"
	"context"
	cryptotls "crypto/tls"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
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
	name    string
	port    int // for clients; its node takes the three after it
	cluster []*member
	process *exec.Cmd
	id      types.ID
}

var (
	standInPorts int32
	bridgeEnds   sync.Map
)

func planStandIns(members []*member) {
	first, _ := strconv.Atoi(os.Getenv("KVBUS_TEST_PORT"))
	for i, m := range members {
		m.standIn = &standIn{name: fmt.Sprintf("n%d", i), port: first + int(atomic.AddInt32(&standInPorts, 5)%100), cluster: members}
	}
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
		peers = append(peers, fmt.Sprintf("%s=http://127.0.0.1:%d", peer.standIn.name, peer.standIn.port+1))
	}
	flags := []string{"--name", s.name, "--data-dir", m.DataDir + "/kvbus", "--initial-cluster", strings.Join(peers, ","),
		"--max-txn-ops", fmt.Sprint(m.MaxTxnOps)}
	interval := m.WatchProgressNotifyInterval
	if interval == 0 {
		interval = v3rpc.GetProgressReportInterval()
	}
	flags = append(flags, fmt.Sprintf("--watch-progress-notify-interval=%dms", interval.Milliseconds()))
	url := fmt.Sprintf("http://127.0.0.1:%d", s.port)
	urls := url
	if tls := m.ClientTLSInfo; tls != nil {
		url = fmt.Sprintf("https://127.0.0.1:%d", s.port+2)
		urls += "," + url
		flags = append(flags, "--cert-file", tls.CertFile, "--key-file", tls.KeyFile, "--trusted-ca-file", tls.TrustedCAFile)
		var suites []string
		for _, suite := range tls.CipherSuites {
			suites = append(suites, cryptotls.CipherSuiteName(suite))
		}
		flags = append(flags, "--cipher-suites", strings.Join(suites, ","))
	}
	bridgeEnds.Store(m.grpcBridge.outaddr, url[strings.Index(url, "//")+2:])
	return append(flags, "--listen-client-urls", urls, "--advertise-client-urls", url)
}

// It cannot get ready while too few of the others run, so the wait is bounded.
func (m *member) startStandIn() {
	s := m.standIn
	if s == nil || m.grpcBridge == nil {
		return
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

// To pause a node is the nearest there is to cutting it off from the others.
func (m *member) signalNode(signal syscall.Signal) {
	text, _ := os.ReadFile(filepath.Join(m.DataDir, "kvbus/kvd.pid"))
	if pid, err := strconv.Atoi(string(text)); err == nil && m.standIn.process != nil {
		syscall.Kill(pid, signal)
	}
}
