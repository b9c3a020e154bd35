// Plays three kube-apiservers of a cluster with 5,000 nodes, for large_cluster_test.py: apiservers SCALE ENDPOINT...
//
// It stores the objects, starts the writers and watches, and prints "ready". Each line of input ends a minute: the program
// compacts, starts a burst of pod writes, and prints its tally as JSON. When the input ends, it compares the acknowledged
// writes, the watch caches and the store. Any difference, and any error but that of an unavailable member, is fatal.
//
// It uses gRPC directly, since Debian's client 3.4 resumes at the revision of a progress notification, and so repeats events.
package main

import (
	"bufio"
	"context"
	"fmt"
	"hash/crc32"
	"log"
	"math/rand"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.etcd.io/etcd/mvcc/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

const (
	apiservers     = 3
	quietResources = 54
	writersPerKind = 50
	loadBatch      = 25
	getsPerWrite   = 0.13
	burstWrites    = 2000 // of pods, in each minute
	burstRate      = 1000
	eventTTL       = 3660
	eventsPerLease = 1000
	pageKeys       = 10000
	patience       = 5 * time.Minute
)

var (
	scale                             float64
	noise                             = make([]byte, 4<<20)
	stopping                          atomic.Bool
	writes, delivered, resumed, retry atomic.Int64
	slowest                           atomic.Int64 // write, in ms
	replaced                          atomic.Int64 // bytes of history, by deploy/SIZING.md
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func scaled(count int) int { return int(float64(count) * scale) }

// A client has a connection to each member, and uses them in turn.
type client struct {
	connections []*grpc.ClientConn
	turn        atomic.Int64
}

func connect(endpoints []string) *client {
	c := &client{}
	for _, endpoint := range endpoints {
		c.connections = append(c.connections, must(grpc.Dial(endpoint, grpc.WithInsecure(), grpc.WithBackoffMaxDelay(time.Second),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)))))
	}
	c.turn.Store(rand.Int63n(1000))
	return c
}

func (c *client) next() *grpc.ClientConn { return c.connections[int(c.turn.Add(1))%len(c.connections)] }

// call repeats a request until a member answers it. `repeated` says that an earlier attempt may have taken effect.
func call[Reply any](c *client, method string, request any) (reply *Reply, repeated bool) {
	limited, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for attempt := 0; ; attempt++ {
		reply = new(Reply)
		err := c.next().Invoke(limited, "/etcdserverpb."+method, request, reply)
		if err == nil {
			return reply, attempt > 0
		}
		if status.Code(err) != codes.Unavailable {
			log.Fatal(method, ": ", err)
		}
		retry.Add(1)
		time.Sleep(time.Duration(attempt) * 5 * time.Millisecond)
	}
}

func (c *client) get(request *pb.RangeRequest) *pb.RangeResponse {
	reply, _ := call[pb.RangeResponse](c, "KV/Range", request)
	return reply
}

// list reads pages at one revision, and returns that revision.
func (c *client) list(k *kind, revision int64) (map[string]record, int64) {
	found := map[string]record{}
	for from := k.prefix(); ; {
		page := c.get(&pb.RangeRequest{Key: from, RangeEnd: k.end(), Limit: pageKeys, Revision: revision})
		if revision == 0 {
			revision = page.Header.Revision
		}
		for _, kv := range page.Kvs {
			found[string(kv.Key)] = recordOf(kv)
		}
		if !page.More {
			return found, revision
		}
		from = append(page.Kvs[len(page.Kvs)-1].Key, 0)
	}
}

// A record stands for a value. That of a deletion has only a revision, which is 0 if the reply was lost.
type record struct {
	revision, version int64
	checksum          uint32
}

func recordOf(kv *mvccpb.KeyValue) record {
	if kv == nil {
		return record{}
	}
	return record{kv.ModRevision, kv.Version, crc32.ChecksumIEEE(kv.Value)}
}

// A change names a write, since no key is created twice. Version 0 is the deletion.
type change struct {
	key     string
	version int64
}

type object struct {
	key string
	record
	lease
}

type lease struct {
	id       int64
	earliest time.Time // of its expiry
}

type kind struct {
	name              string
	keys, bytes, rate int
	creates, deletes  int // of 100 writes
	leased            bool
	due               chan struct{}
	named             atomic.Int64

	guard        sync.Mutex
	acknowledged map[change]record
	objects      []*object // of the writers that have ended
	shared       lease
	sharers      int
}

func (k *kind) prefix() []byte { return []byte("/registry/" + k.name + "/") }
func (k *kind) end() []byte    { return []byte("/registry/" + k.name + "0") }

// newObject gives the first events shorter leases, so that events expire as fast as they come.
func (k *kind) newObject(c *client) *object {
	number := int(k.named.Add(1))
	o := &object{key: fmt.Sprintf("%snamespace-%02d/object-%08x-%07d", k.prefix(), number%50, rand.Uint32(), number)}
	if !k.leased {
		return o
	}
	k.guard.Lock()
	defer k.guard.Unlock()
	if k.sharers%eventsPerLease == 0 {
		ttl := scaled(eventTTL)
		if number < k.keys {
			ttl -= (k.keys - number) / k.rate
		}
		k.shared.earliest = time.Now().Add(time.Duration(ttl) * time.Second)
		granted, _ := call[pb.LeaseGrantResponse](c, "Lease/LeaseGrant", &pb.LeaseGrantRequest{TTL: int64(ttl)})
		k.shared.id = granted.ID
	}
	k.sharers++
	o.lease = k.shared
	return o
}

// write is kube-apiserver's transaction, but new objects may come in a batch.
// Each object has one writer, so only an earlier attempt can fail the comparison.
func (k *kind) write(c *client, deletes bool, objects ...*object) {
	first, began, next := objects[0], time.Now(), record{}
	key, value := []byte(first.key), noise[rand.Intn(len(noise)-k.bytes):][:k.bytes]
	txn := &pb.TxnRequest{Compare: []*pb.Compare{{Key: key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: first.revision}}}}
	if deletes {
		txn.Success = []*pb.RequestOp{{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key}}}}
	} else {
		next = record{0, first.version + 1, crc32.ChecksumIEEE(value)}
		for _, o := range objects {
			put := &pb.PutRequest{Key: []byte(o.key), Value: value, Lease: o.id}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		}
	}
	if first.version > 0 {
		txn.Failure = []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}}
	}
	reply, repeated := call[pb.TxnResponse](c, "KV/Txn", txn)
	if next.revision = reply.Header.Revision; !reply.Succeeded {
		stored := c.recordAt(key)
		if next.revision = stored.revision; !repeated || stored != next {
			log.Fatalf("%s was acknowledged as %v, and is %v", key, first.record, stored)
		}
	}
	writes.Add(int64(len(objects)))
	if replaced.Add(80); first.version > 0 {
		replaced.Add(int64(k.bytes))
	}
	k.guard.Lock()
	defer k.guard.Unlock()
	for _, o := range objects {
		o.record, k.acknowledged[change{o.key, next.version}] = next, next
	}
	if took := time.Since(began).Milliseconds(); took > slowest.Load() {
		slowest.Store(took)
	}
}

func (c *client) recordAt(key []byte) record {
	for _, kv := range c.get(&pb.RangeRequest{Key: key}).Kvs {
		return recordOf(kv)
	}
	return record{}
}

// writer stores its share of the objects, and then makes the writes that are due.
func (k *kind) writer(c *client, stored, writing *sync.WaitGroup) {
	defer writing.Done()
	var own []*object
	for share := k.keys / writersPerKind; len(own) < share; {
		first := len(own)
		for len(own) < share && len(own) < first+loadBatch {
			own = append(own, k.newObject(c))
		}
		k.write(c, false, own[first:]...)
	}
	stored.Done()
	for step := rand.Intn(100); !stopping.Load(); step = (step + 37) % 100 {
		<-k.due
		chosen := rand.Intn(len(own))
		o, deletes := own[chosen], step >= 100-k.deletes
		if step < k.creates {
			o = k.newObject(c)
			own = append(own, o)
		} else if deletes {
			own[chosen] = own[len(own)-1]
			own = own[:len(own)-1]
		}
		k.write(c, deletes, o)
		if !deletes && rand.Float64() < getsPerWrite {
			if found := c.recordAt([]byte(o.key)); found != o.record {
				log.Fatalf("%s was acknowledged as %v, and is read as %v", o.key, o.record, found)
			}
		}
	}
	k.guard.Lock()
	defer k.guard.Unlock()
	k.objects = append(k.objects, own...)
}

// pace makes writes due. Those that the cluster cannot take in time are made later.
func (k *kind) pace(rate, count int) {
	for began, i := time.Now(), 0; i != count; i++ {
		time.Sleep(time.Until(began.Add(time.Duration(i) * time.Second / time.Duration(rate))))
		k.due <- struct{}{}
	}
}

// A cache is one apiserver's copy of one kind. It has every change up to the revision `seen`.
type cache struct {
	*kind
	client       *client
	listed       int64
	seen, wanted atomic.Int64

	holding  sync.Mutex
	held     map[string]record
	received map[change]record
}

func (c *cache) apply(event *mvccpb.Event) {
	c.holding.Lock()
	defer c.holding.Unlock()
	key, next := string(event.Kv.Key), recordOf(event.Kv)
	if next.revision <= c.seen.Swap(next.revision) {
		log.Fatalf("the event %v of %s is repeated or out of order", next, key)
	}
	held, previous := c.held[key], recordOf(event.PrevKv)
	if previous != held || event.Type == mvccpb.PUT && next.version != held.version+1 {
		log.Fatalf("the event %v of %s follows %v, but the watcher holds %v", next, key, previous, held)
	}
	if c.held[key] = next; event.Type == mvccpb.DELETE {
		delete(c.held, key)
	}
	c.received[change{key, next.version}] = next
	delivered.Add(1)
}

// watch follows one stream until it breaks. Like etcd's client, it starts after the last event or progress notification.
func (c *cache) watch() error {
	open, cancel := context.WithCancel(metadata.AppendToOutgoingContext(context.Background(), "hasleader", "true"))
	defer cancel()
	stream, err := pb.NewWatchClient(c.client.next()).Watch(open)
	if err != nil {
		return err
	}
	go func() { // Recv reports the errors of Send
		stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
			Key: c.prefix(), RangeEnd: c.end(), StartRevision: c.seen.Load() + 1, PrevKv: true, ProgressNotify: true}}})
		for ; open.Err() == nil; time.Sleep(100 * time.Millisecond) {
			if c.seen.Load() < c.wanted.Load() {
				stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
			}
		}
	}()
	for {
		reply, err := stream.Recv()
		switch {
		case err != nil:
			return err
		case reply.Canceled || reply.CompactRevision != 0:
			log.Fatalf("the watch of %s was canceled after revision %d: %v", c.name, c.seen.Load(), reply)
		case reply.Created && c.seen.Load() > c.listed:
			resumed.Add(1)
		case !reply.Created && len(reply.Events) == 0 && reply.Header.Revision > c.seen.Load():
			c.seen.Store(reply.Header.Revision)
		}
		for _, event := range reply.Events {
			c.apply(event)
		}
	}
}

func startCache(k *kind, endpoints []string) *cache {
	c := &cache{kind: k, client: connect(endpoints), received: map[change]record{}}
	c.held, c.listed = c.client.list(k, 0)
	c.seen.Store(c.listed)
	go func() {
		for ; ; time.Sleep(25 * time.Millisecond) {
			if err := c.watch(); status.Code(err) != codes.Unavailable {
				log.Fatalf("the watch of %s: %v", c.name, err)
			}
		}
	}()
	return c
}

// catchUp is the first half of a consistent list.
func (c *cache) catchUp() {
	c.wanted.Store(c.client.get(&pb.RangeRequest{Key: c.prefix(), RangeEnd: c.end(), Limit: 1}).Header.Revision)
	for began := time.Now(); c.seen.Load() < c.wanted.Load(); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > patience {
			log.Fatalf("the watch of %s stays at revision %d of %d", c.name, c.seen.Load(), c.wanted.Load())
		}
	}
}

func (c *cache) verify(stored map[string]record) {
	c.catchUp()
	c.holding.Lock()
	defer c.holding.Unlock()
	owed := 0
	for name, written := range c.acknowledged {
		if written.revision != 0 && written.revision <= c.listed {
			continue
		}
		owed++
		if event, found := c.received[name]; !found || written.revision != 0 && event != written {
			log.Fatalf("the write %v of %s was received as %v", written, name.key, event)
		}
	}
	if owed != len(c.received) || len(c.held) != len(stored) {
		log.Fatalf("a watcher of %s has %d events for %d writes, and %d of %d keys", c.name, len(c.received), owed, len(c.held), len(stored))
	}
	for key, held := range c.held {
		if stored[key] != held {
			log.Fatalf("%s is stored as %v, but a watcher holds %v", key, stored[key], held)
		}
	}
}

// verifyStored compares the store with what the writers were told, and returns its content.
func (k *kind) verifyStored(c *client, revision int64) map[string]record {
	stored, _ := c.list(k, revision)
	known := 0
	for _, o := range k.objects {
		if stored[o.key] == o.record {
			known++
		} else if _, found := stored[o.key]; found || !k.leased || time.Now().Before(o.earliest) {
			log.Fatalf("%s was acknowledged as %v, and is stored as %v", o.key, o.record, stored[o.key])
		}
	}
	if known != len(stored) {
		log.Fatalf("%d keys of %s are stored, but only %d were written", len(stored), k.name, known)
	}
	return stored
}

func every(period time.Duration, step func()) {
	for time.Sleep(time.Duration(rand.Int63n(int64(period)))); !stopping.Load(); time.Sleep(period) {
		step()
	}
}

// startApiserver fills its caches while the writes go on, as after a restart.
func startApiserver(kinds []*kind, endpoints []string) (caches []*cache) {
	for _, k := range kinds {
		c, keys := connect(endpoints), &pb.RangeRequest{Key: k.prefix(), RangeEnd: k.end(), KeysOnly: true}
		go every(time.Duration(scaled(int(time.Minute))), func() { c.get(keys) })
		if !k.leased {
			caches = append(caches, startCache(k, endpoints))
		}
	}
	go every(time.Second, caches[0].catchUp)
	for i := 0; i < quietResources; i++ {
		caches = append(caches, startCache(&kind{name: fmt.Sprint("quiet", i)}, endpoints))
	}
	return caches
}

// compact is kube-apiserver's compactor. It returns the revision for the next turn.
func compact(c *client, turn, revision int64) int64 {
	key := []byte("compact_rev_key")
	reply, _ := call[pb.TxnResponse](c, "KV/Txn", &pb.TxnRequest{
		Compare: []*pb.Compare{{Key: key, Target: pb.Compare_VERSION, TargetUnion: &pb.Compare_Version{Version: turn}}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: []byte(fmt.Sprint(revision))}}}},
		Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}}})
	if revision > 0 {
		call[pb.CompactionResponse](c, "KV/Compact", &pb.CompactionRequest{Revision: revision})
	}
	return reply.Header.Revision
}

func main() {
	log.SetPrefix("apiservers: ")
	scale = must(strconv.ParseFloat(os.Args[1], 64))
	endpoints := os.Args[2:]
	rand.Read(noise)
	pods := &kind{name: "pods", keys: scaled(150000), bytes: 10000, rate: 100, creates: 5, deletes: 5}
	kinds := []*kind{pods, {name: "leases/kube-node-lease", keys: scaled(5000), bytes: 470, rate: 500},
		{name: "minions", keys: scaled(5000), bytes: 8000, rate: 17},
		{name: "events", keys: scaled(360000), bytes: 700, rate: 100, creates: 100, leased: true}}
	var stored, writing sync.WaitGroup
	for _, k := range kinds {
		k.due, k.acknowledged = make(chan struct{}), map[change]record{}
		clients := [apiservers]*client{connect(endpoints), connect(endpoints), connect(endpoints)}
		stored.Add(writersPerKind)
		writing.Add(writersPerKind)
		for i := 0; i < writersPerKind; i++ {
			go k.writer(clients[i%apiservers], &stored, &writing)
		}
		stored.Wait() // events come last, so that none expires before the load starts
	}
	for _, k := range kinds {
		go k.pace(k.rate, -1)
	}
	var caches []*cache
	// With all endpoints, each watch would soon rest at the member that is never killed. So the second apiserver changes between
	// the other two, and the third waits for its own member, as in kubeadm's stacked topology.
	for i := 0; i < apiservers; i++ {
		caches = append(caches, startApiserver(kinds, endpoints[i:])...)
	}
	fmt.Println("ready")

	c, input, revision := connect(endpoints), bufio.NewScanner(os.Stdin), int64(0)
	for turn := int64(0); input.Scan(); turn++ {
		revision = compact(c, turn, revision)
		go pods.pace(burstRate, scaled(burstWrites))
		fmt.Printf(`{"writes":%d,"events":%d,"resumed":%d,"retries":%d,"slowest_ms":%d,"replaced":%d}`+"\n",
			writes.Swap(0), delivered.Swap(0), resumed.Swap(0), retry.Swap(0), slowest.Swap(0), replaced.Swap(0))
	}
	stopping.Store(true)
	writing.Wait()
	revision = c.get(&pb.RangeRequest{Key: pods.prefix()}).Header.Revision
	contents := map[*kind]map[string]record{}
	for _, k := range kinds {
		contents[k] = k.verifyStored(c, revision)
		log.Printf("%d keys of %s are as acknowledged", len(contents[k]), k.name)
	}
	for _, each := range caches {
		each.verify(contents[each.kind])
	}
	fmt.Println(revision)
}
