// A closed loop of puts by etcd's Go client, for grid.py: writers ENDPOINT VALUE_BYTES CALLS_IN_FLIGHT SECONDS
//
// One connection carries the puts, a watch, a lease and the compactions. The result is one line of JSON.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	keys             = 4
	deadline         = time.Minute // so far away that only the server's own limit counts
	leaseSeconds     = 10
	historyBytes     = 16 << 20 // written between two compactions
	recordBytes      = 256      // what a record takes beside its value
	watchedKey       = "grid/watched"
	progressInterval = 100 * time.Millisecond
)

type tally struct {
	sync.Mutex
	Puts      int            `json:"puts"`
	LongestMs int64          `json:"longest_ms"`
	Failures  map[string]int `json:"failures"`
}

var (
	forever = context.Background()
	result  = tally{Failures: map[string]int{}}
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func noteFailure(what string, why any) {
	result.Lock()
	defer result.Unlock()
	result.Failures[fmt.Sprintf("%s: %v", what, why)]++
}

// Returns the revision, or 0 after a failure.
func put(client *clientv3.Client, key, value string) int64 {
	call, cancel := context.WithTimeout(forever, deadline)
	defer cancel()
	began := time.Now()
	reply, err := client.Put(call, key, value)
	if err != nil {
		noteFailure("put", err)
		time.Sleep(time.Second)
		return 0
	}
	result.Lock()
	defer result.Unlock()
	result.Puts++
	if took := time.Since(began).Milliseconds(); took > result.LongestMs {
		result.LongestMs = took
	}
	return reply.Header.Revision
}

// Returns a function that checks whether the watch still delivers. Like kube-apiserver, it asks for progress.
func watch(running context.Context, client *clientv3.Client) func() {
	replies := client.Watch(forever, watchedKey, clientv3.WithCreatedNotify())
	<-replies
	outcome := make(chan error, 1)
	go func() {
		for reply := range replies {
			if len(reply.Events) > 0 || reply.Err() != nil {
				outcome <- reply.Err()
				return
			}
		}
		outcome <- fmt.Errorf("its channel is closed")
	}()
	go func() {
		for running.Err() == nil {
			client.RequestProgress(forever)
			time.Sleep(progressInterval)
		}
	}()
	return func() {
		if put(client, watchedKey, "") == 0 {
			return
		}
		select {
		case err := <-outcome:
			if err != nil {
				noteFailure("watch", err)
			}
		case <-time.After(deadline):
			noteFailure("watch", "no event")
		}
	}
}

// Returns a function that checks whether the lease has survived.
func keepLease(client *clientv3.Client) func() {
	lease := must(client.Grant(forever, leaseSeconds)).ID
	renewals := must(client.KeepAlive(forever, lease))
	var hasEnded atomic.Bool
	go func() {
		for range renewals {
		}
		hasEnded.Store(true)
	}()
	return func() {
		call, cancel := context.WithTimeout(forever, deadline)
		defer cancel()
		if reply, err := client.TimeToLive(call, lease); err != nil {
			noteFailure("lease", err)
		} else if reply.TTL <= 0 || hasEnded.Load() {
			noteFailure("lease", "lost")
		}
	}
}

func compactEach(revisions <-chan int64, client *clientv3.Client) {
	var compacted int64
	for revision := range revisions {
		if revision <= compacted {
			continue
		}
		compacted = revision
		call, cancel := context.WithTimeout(forever, deadline)
		if _, err := client.Compact(call, revision); err != nil {
			noteFailure("compact", err)
		}
		cancel()
	}
}

func main() {
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:2], DialTimeout: 20 * time.Second}))
	valueBytes, writers, seconds := must(strconv.Atoi(os.Args[2])), must(strconv.Atoi(os.Args[3])), must(strconv.Atoi(os.Args[4]))
	noise := make([]byte, valueBytes)
	rand.Read(noise)
	value, putsPerCompaction := string(noise), int64(historyBytes/(valueBytes+recordBytes))

	running, stop := context.WithTimeout(forever, time.Duration(seconds)*time.Second)
	defer stop()
	checkWatch, checkLease := watch(running, client), keepLease(client)
	toCompact := make(chan int64, 1)
	go compactEach(toCompact, client)

	var all sync.WaitGroup
	for writer := 0; writer < writers; writer++ {
		all.Add(1)
		go func(key string) {
			defer all.Done()
			for running.Err() == nil {
				if revision := put(client, key, value); revision%putsPerCompaction == 0 {
					select {
					case toCompact <- revision:
					default: // The previous compaction still waits.
					}
				}
			}
		}(fmt.Sprintf("grid/%d", writer%keys))
	}
	all.Wait()
	checkWatch()
	checkLease()
	result.Lock()
	fmt.Println(string(must(json.Marshal(&result))))
}
