// Package embed replaces etcd's package of that name, as far as Kubernetes' storage tests use it.
// Where etcd would run in the test's process, it starts the program that KVBUS_TEST_ETCD names.
package embed

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

type Config struct {
	Name, Dir, InitialCluster               string
	ListenPeerUrls, AdvertisePeerUrls       []url.URL
	ListenClientUrls, AdvertiseClientUrls   []url.URL
	ExperimentalWatchProgressNotifyInterval time.Duration

	// Without effect: the server always syncs, keeps its own log, and has no TLS.
	UnsafeNoFsync    bool
	ZapLoggerBuilder any
	ClientTLSInfo    noTLS
}

type noTLS struct{}

func (noTLS) ClientConfig() (*tls.Config, error) { return nil, nil }

func NewZapLoggerBuilder(logger any) any { return logger }

func NewConfig() *Config { return &Config{Name: "default"} }

func (config *Config) InitialClusterFromName(name string) string {
	return name + "=" + config.AdvertisePeerUrls[0].String()
}

func (config *Config) flags() []string {
	flags := []string{
		"--name", config.Name,
		"--data-dir", config.Dir,
		"--initial-cluster", config.InitialCluster,
		"--listen-peer-urls", config.ListenPeerUrls[0].String(),
		"--initial-advertise-peer-urls", config.AdvertisePeerUrls[0].String(),
		"--listen-client-urls", config.ListenClientUrls[0].String(),
		"--advertise-client-urls", config.AdvertiseClientUrls[0].String(),
	}
	if interval := config.ExperimentalWatchProgressNotifyInterval; interval != 0 {
		flags = append(flags, "--experimental-watch-progress-notify-interval", interval.String())
	}
	return flags
}

// Etcd is a running server. It also stands for its own fields Server and Cluster.
type Etcd struct {
	Server     *Etcd
	clientURL  string
	command    *exec.Cmd
	isStopping atomic.Bool
	ready      chan struct{}
	ended      chan struct{}
	failure    chan error
}

func StartEtcd(config *Config) (*Etcd, error) {
	etcd := &Etcd{
		clientURL: config.AdvertiseClientUrls[0].String(),
		command:   exec.Command(os.Getenv("KVBUS_TEST_ETCD"), config.flags()...),
		ready:     make(chan struct{}, 1),
		ended:     make(chan struct{}),
		failure:   make(chan error, 1),
	}
	etcd.Server = etcd
	log, err := etcd.command.StderrPipe()
	if err != nil {
		return nil, err
	}
	if err := etcd.command.Start(); err != nil {
		return nil, err
	}
	go etcd.follow(bufio.NewScanner(log))
	select {
	case <-etcd.ready:
		close(etcd.ready)
		return etcd, nil
	case err := <-etcd.failure:
		return nil, err
	case <-time.After(time.Minute):
		etcd.command.Process.Kill()
		return nil, fmt.Errorf("not ready after a minute: %w", <-etcd.failure)
	}
}

// follow reads the server's log until the server ends.
func (etcd *Etcd) follow(log *bufio.Scanner) {
	var lines []string
	isReady := false
	for log.Scan() {
		lines = append(lines, log.Text())
		if !isReady && strings.Contains(log.Text(), "ready to serve client requests") {
			isReady = true
			etcd.ready <- struct{}{}
		}
	}
	status := etcd.command.Wait()
	if !etcd.isStopping.Load() {
		etcd.failure <- fmt.Errorf("the server ended (%v):\n%s", status, strings.Join(lines, "\n"))
	}
	close(etcd.failure)
	close(etcd.ended)
}

func (etcd *Etcd) Stop() {
	etcd.isStopping.Store(true)
	etcd.command.Process.Signal(syscall.SIGTERM)
	<-etcd.ended
}

func (etcd *Etcd) Close()                       { etcd.Stop() }
func (etcd *Etcd) Err() <-chan error            { return etcd.failure }
func (etcd *Etcd) ReadyNotify() <-chan struct{} { return etcd.ready }
func (etcd *Etcd) Cluster() *Etcd               { return etcd }
func (etcd *Etcd) ClientURLs() []string         { return []string{etcd.clientURL} }
