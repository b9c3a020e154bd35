// etcdload is to etcd what `kvbench put|get|load --json` is to kvbus: the same keys and values, a closed loop on one
// connection to the leader, and the same fields in one line of JSON. Only tools/compare builds it.
//
// The load shares the machine with etcd, so it takes as little CPU as it can: it calls the gRPC stubs without
// clientv3's layers, and collects garbage seldom.
package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"runtime/debug"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

const (
	noiseBytes     = 1 << 20
	txnPutsMax     = 128                   // etcd's default limit
	clockTick      = 10 * time.Millisecond // the unit of /proc/PID/stat
	leaderPatience = 30 * time.Second
)

var (
	workload  = flag.String("workload", "", "put, get (linearizable) or load (write every key once)")
	endpoints = flag.String("endpoints", "", "HOST:PORT of each node, comma-separated")
	pids      = flag.String("pids", "", "process id of each node, comma-separated")
	clients   = flag.Int("clients", 1, "operations in flight")
	keyCount  = flag.Int("keys", 100000, "keys to choose from")
	valueSize = flag.Int("value-size", 256, "bytes of a value")
	seconds   = flag.Float64("seconds", 6, "measured time")
	warmUp    = flag.Float64("warmup", 1.5, "seconds before the measurement begins")
	hasTLS    = flag.Bool("tls", false, "connect by TLS, and take any certificate")
)

// A run with a failed operation is unfit for comparison, so any error ends the program.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connectToLeader() pb.KVClient {
	security := grpc.WithInsecure()
	if *hasTLS {
		security = grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{InsecureSkipVerify: true}))
	}
	for until := time.Now().Add(leaderPatience); time.Now().Before(until); time.Sleep(100 * time.Millisecond) {
		for _, endpoint := range strings.Split(*endpoints, ",") {
			connection, err := grpc.Dial(endpoint, security)
			check(err)
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			status, err := pb.NewMaintenanceClient(connection).Status(ctx, &pb.StatusRequest{})
			cancel()
			if err == nil && status.Leader == status.Header.MemberId {
				return pb.NewKVClient(connection)
			}
			connection.Close()
		}
	}
	log.Fatalf("no leader among %s within %v", *endpoints, leaderPatience)
	return nil
}

// cpuTime is the user and system time of these processes, all threads.
func cpuTime(pids string) (sum time.Duration) {
	for _, pid := range strings.Split(pids, ",") {
		stat, err := os.ReadFile("/proc/" + pid + "/stat")
		check(err)
		afterName := string(stat[strings.LastIndexByte(string(stat), ')')+1:])
		for _, field := range strings.Fields(afterName)[11:13] {
			ticks, err := strconv.Atoi(field)
			check(err)
			sum += time.Duration(ticks) * clockTick
		}
	}
	return sum
}

type store struct {
	kv    pb.KVClient
	keys  [][]byte
	noise []byte // values are cut out of it
}

func newStore() *store {
	s := &store{kv: connectToLeader(), noise: make([]byte, noiseBytes+*valueSize)}
	rand.Read(s.noise)
	for i := 0; i < *keyCount; i++ {
		s.keys = append(s.keys, []byte(fmt.Sprintf("k%015d", i)))
	}
	return s
}

func (s *store) putRequest(key []byte) *pb.PutRequest {
	return &pb.PutRequest{Key: key, Value: s.noise[rand.Intn(noiseBytes):][:*valueSize]}
}

func (s *store) put() {
	_, err := s.kv.Put(context.Background(), s.putRequest(s.keys[rand.Intn(len(s.keys))]))
	check(err)
}

func (s *store) get() {
	reply, err := s.kv.Range(context.Background(), &pb.RangeRequest{Key: s.keys[rand.Intn(len(s.keys))]})
	check(err)
	if len(reply.Kvs) == 0 {
		log.Fatal("a key is not there; run the workload load first")
	}
}

func (s *store) load() {
	var puts []*pb.RequestOp
	for i, key := range s.keys {
		puts = append(puts, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: s.putRequest(key)}})
		if len(puts) == txnPutsMax || i == len(s.keys)-1 {
			_, err := s.kv.Txn(context.Background(), &pb.TxnRequest{Success: puts})
			check(err)
			puts = nil
		}
	}
}

type run struct {
	latencies                     []time.Duration // of the operations that ended in the window
	elapsed, serverCPU, clientCPU time.Duration
}

func measure(operation func()) (r run) {
	var measuring, stopping atomic.Bool
	var running sync.WaitGroup
	latencies := make([][]time.Duration, *clients)
	for i := range latencies {
		running.Add(1)
		go func(own *[]time.Duration) {
			defer running.Done()
			for !stopping.Load() {
				started := time.Now()
				operation()
				if measuring.Load() {
					*own = append(*own, time.Since(started))
				}
			}
		}(&latencies[i])
	}

	time.Sleep(time.Duration(*warmUp * float64(time.Second)))
	server, client, began := cpuTime(*pids), cpuTime("self"), time.Now()
	measuring.Store(true)
	time.Sleep(time.Duration(*seconds * float64(time.Second)))
	r.serverCPU, r.clientCPU, r.elapsed = cpuTime(*pids)-server, cpuTime("self")-client, time.Since(began)
	measuring.Store(false)
	stopping.Store(true)
	running.Wait()

	for _, own := range latencies {
		r.latencies = append(r.latencies, own...)
	}
	return r
}

func report(r run) {
	ops := float64(len(r.latencies))
	if ops == 0 {
		log.Fatal("no operation ended within the measured time; raise --seconds")
	}
	sort.Slice(r.latencies, func(i, j int) bool { return r.latencies[i] < r.latencies[j] })
	microseconds := func(d time.Duration) float64 { return d.Seconds() * 1e6 }
	check(json.NewEncoder(os.Stdout).Encode(map[string]interface{}{
		"peer":                 "etcd",
		"workload":             *workload,
		"c":                    *clients,
		"ops_per_s":            ops / r.elapsed.Seconds(),
		"p50_us":               microseconds(r.latencies[int(0.5*ops)]),
		"p99_us":               microseconds(r.latencies[int(0.99*ops)]),
		"server_cpu_us_per_op": microseconds(r.serverCPU) / ops,
		"client_cpu_us_per_op": microseconds(r.clientCPU) / ops,
	}))
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("etcdload: ")
	flag.Parse()
	debug.SetGCPercent(400)
	rand.Seed(time.Now().UnixNano())
	switch *workload {
	case "put":
		report(measure(newStore().put))
	case "get":
		report(measure(newStore().get))
	case "load":
		newStore().load()
	default:
		log.Fatalf("--workload %q is none of put, get and load", *workload)
	}
}
