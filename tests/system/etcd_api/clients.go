// A program of etcd's Go client for clients_test.py and churn_test.py: clients survive|churn ENDPOINT...
//
// It prints "ready", works until its stdin ends, and prints what it has done. What etcd promises and it does not
// find ends it with status 1.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

var (
	forever     = context.Background()
	running     context.Context
	work        sync.WaitGroup
	leaseLength = 20
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect() *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: os.Args[2:], DialTimeout: 20 * time.Second}))
}

func repeat(step func()) {
	work.Add(1)
	go func() {
		defer work.Done()
		for running.Err() == nil {
			step()
		}
	}()
}

// Each version of the counter has its own number as its value, so its watch shows a gap or a repeat.
func survive() func() {
	client := connect()
	session := must(concurrency.NewSession(client, concurrency.WithTTL(leaseLength)))
	first := must(client.Put(forever, "go/leased", "", clientv3.WithLease(session.Lease()))).Header.Revision
	var seen, terms, leaders int64
	go func() {
		for reply := range client.Watch(forever, "go/counter", clientv3.WithRev(first)) {
			for _, event := range reply.Events {
				if next := atomic.AddInt64(&seen, 1); string(event.Kv.Value) != strconv.FormatInt(next, 10) {
					log.Fatalf("event %d is %s", next, event.Kv.Value)
				}
			}
		}
		log.Fatal("the watch has ended")
	}()
	var version int64
	increment := func() bool {
		reply, err := client.Txn(forever).If(clientv3.Compare(clientv3.Version("go/counter"), "=", version)).
			Then(clientv3.OpPut("go/counter", strconv.FormatInt(version+1, 10))).Commit()
		if err == nil {
			version++ // if not by this try, then by one whose answer was lost
		}
		return err == nil && reply.Succeeded
	}
	repeat(func() { increment() })
	for candidate := 0; candidate < 2; candidate++ {
		own := must(concurrency.NewSession(client, concurrency.WithTTL(leaseLength)))
		election := concurrency.NewElection(own, "go/election")
		repeat(func() {
			if election.Campaign(running, "") != nil {
				return
			}
			if atomic.AddInt64(&leaders, 1) != 1 {
				log.Fatal("there are two leaders")
			}
			client.Get(forever, "go/counter")
			atomic.AddInt64(&terms, 1)
			atomic.AddInt64(&leaders, -1)
			for key := election.Key(); ; {
				if _, err := client.Delete(forever, key); err == nil {
					return
				}
			}
		})
	}
	return func() {
		for !increment() {
		}
		for deadline := time.Now().Add(20 * time.Second); atomic.LoadInt64(&seen) != version; {
			if must(client.Get(forever, "go/leased")).Count != 1 || time.Now().After(deadline) {
				log.Fatalf("%d of %d events have come", seen, version)
			}
		}
		if must(client.Get(forever, "go/leased")).Count != 1 || terms == 0 {
			log.Fatal("the lease has ended, or nobody has led")
		}
		fmt.Printf("Go clientv3: %d transactions, each event once and in order; %d terms with one leader; the lease lives\n", version, terms)
	}
}

// Connections come and go with their streams, watches and leases, beside a steady load. Half of them clean up.
func churn() func() {
	var rounds, puts int64
	steady := connect()
	for writer := 0; writer < 16; writer++ {
		repeat(func() {
			must(steady.Put(forever, fmt.Sprint("load/", rand.Intn(1000)), string(make([]byte, 256))))
			atomic.AddInt64(&puts, 1)
		})
	}
	for visitor := 0; visitor < 4; visitor++ {
		repeat(func() {
			client := connect()
			defer client.Close()
			lease := must(client.Grant(forever, 5)).ID
			must(client.KeepAlive(forever, lease))
			key := fmt.Sprint("visitor/", lease)
			for _, shared := range []*clientv3.Client{client, steady} {
				watching, cancel := context.WithCancel(forever)
				defer cancel()
				select {
				case <-shared.Watch(watching, "load/", clientv3.WithPrefix()):
				case <-running.Done():
				}
				own := shared.Watch(watching, key, clientv3.WithCreatedNotify())
				<-own
				must(client.Put(forever, key, "", clientv3.WithLease(lease)))
				if reply := <-own; len(reply.Events) == 0 {
					log.Fatal("no event: ", reply.Err())
				}
			}
			if atomic.AddInt64(&rounds, 1)%2 == 0 {
				must(client.Revoke(forever, lease))
			}
		})
	}
	return func() {
		fmt.Printf("%d connections with a lease and four watches each, beside %d puts\n", rounds, puts)
	}
}

func main() {
	var stop context.CancelFunc
	running, stop = context.WithCancel(forever)
	conclude := map[string]func() func(){"survive": survive, "churn": churn}[os.Args[1]]()
	fmt.Println("ready")
	io.Copy(io.Discard, os.Stdin)
	stop()
	work.Wait()
	conclude()
}
