"""The same seeded requests go to etcd and to kvbus, and must get the same replies and watch events.
KVBUS_TEST_REQUESTS is the number of requests of each test, and KVBUS_TEST_SEED their seed."""
import base64
import collections
import http.client
import json
import os
import time

from differential.known import INVALID_TOKEN, State, explanation_of, is_left_out
from differential.requests import Requests, UserRequests
from etcd_api.fixture import EtcdCase, revision_of
from etcd_api.grpc_client import PATHS, TYPES, as_dict
from harness.cluster import BUILD, PATIENCE
from harness.ports import reserve_ports

REFERENCE = BUILD / "reference-etcd/usr/bin"
REQUESTS, SEED = int(os.environ.get("KVBUS_TEST_REQUESTS", 5000)), int(os.environ.get("KVBUS_TEST_SEED", 1))
ALL = dict(key=b"\0", range_end=b"\0")


def comparable(item, name=""):
    """Without ids, terms, remaining time, the order of sets, and the header that etcd leaves empty in a nested transaction."""
    if isinstance(item, list):
        return sorted(item, key=str) if name in ("leases", "keys") else [comparable(each) for each in item]
    if not isinstance(item, dict):
        return item
    hidden = ["cluster_id", "member_id", "raft_term"] + ["TTL"] * ("grantedTTL" in item) + ["header"] * (name == "response_txn")
    return {field: comparable(value, field) for field, value in item.items() if field not in hidden}


def ask_by_json(client, method, request):
    connection = http.client.HTTPConnection("127.0.0.1", client.port, timeout=PATIENCE)
    connection.request("POST", "/v3" + PATHS[method][1], json.dumps(as_dict(TYPES[method][0](**request))),
                       {"Authorization": client.token} if client.token else {})
    response = connection.getresponse()
    reply = json.load(response)
    connection.close()
    return reply if response.status == 200 else f"{reply['code']}: {reply['message']}"


def events_until(stream, revision):
    """etcd answers a progress request only once the watch has caught up."""
    events, deadline = [], time.monotonic() + PATIENCE
    while time.monotonic() < deadline:
        stream.send(progress_request={})
        while reply := stream.next(0.02):
            if "canceled" in reply:
                return f"compacted at {reply.get('compact_revision')}"
            events += reply.get("events", [])
            if "events" not in reply and revision_of(reply) >= revision:
                return events
    raise AssertionError("the watch reports no progress")


class BesideEtcd(EtcdCase):
    def start_etcd(self, flags=""):
        if not (REFERENCE / "etcd").exists():
            self.skipTest("no reference etcd; ctest -R fetch_reference fetches it")
        port = self.ports["etcd"] = reserve_ports(2)
        url = f"http://127.0.0.1:{port}"
        self.background("etcd", f"{REFERENCE}/etcd --listen-client-urls {url} --advertise-client-urls {url} --log-level error --unsafe-no-fsync "
                                f"--listen-peer-urls http://127.0.0.1:{port + 1} --bcrypt-cost 4 --auth-token-ttl 86400 {flags}")
        self.eventually(f"ETCDCTL_ENDPOINTS={url} {REFERENCE}/etcdctl endpoint health")
        return self.client("etcd")


class Differential(BesideEtcd):
    def setUp(self):
        super().setUp()
        self.counts, self.unexplained, self.watches = collections.Counter(), {}, []

    def state(self, token):
        etcd = self.roots[0]
        return State(token, self.requests.now, self.requests.compacted,
                     {base64.b64decode(kv["key"]) for kv in etcd.Range(**ALL).get("kvs", [])},
                     {int(lease["ID"]) for lease in etcd.LeaseLeases().get("leases", [])})

    def judge(self, method, request, replies, token=None):
        etcd, kvbus = map(comparable, replies)
        verdict = "the same" if etcd == kvbus else explanation_of(method, request, etcd, kvbus, self.state(token))
        self.counts[verdict] += 1
        if verdict is None:
            kind = (method, *(each if isinstance(each, str) else "OK" for each in (etcd, kvbus)))
            example = f"{method} {request}\n  etcd:   {etcd}\n  kvbus:  {kvbus}"
            self.unexplained[kind] = min(self.unexplained.get(kind, example), example, key=len)

    def add_watch(self, request):
        streams = [root.watch(**request) for root in self.roots]
        replies = [stream.next() for stream in streams]
        self.judge("Watch", request, [reply.get("cancel_reason", reply) for reply in replies])
        self.watches.append((request, streams, not any("canceled" in reply for reply in replies)))

    def end_watches(self, compare=True):
        for request, streams, has_begun in self.watches:
            if compare and has_begun:
                self.judge("events", request, [events_until(stream, self.requests.now) for stream in streams])
            for stream in streams:
                stream.close()
        self.watches = []

    def realign(self):
        """After a write that only one side took: the same keys at the same revision, without leases or history."""
        self.end_watches(compare=False)
        revisions = [revision_of(root.DeleteRange(**ALL)) for root in self.roots]
        last = self.requests.now = self.requests.compacted = max(revisions) + 2
        for root, revision in zip(self.roots, revisions):
            for lease in root.LeaseLeases().get("leases", []):
                root.LeaseRevoke(ID=int(lease["ID"]))
            for _ in range(last - revision - 1):
                root.Put(key=b"a")
            root.DeleteRange(key=b"a")
            root.Compact(revision=last)

    def ask(self, clients, method, request):
        if is_left_out(method, request):
            return
        if method == "Compact":
            self.end_watches()
        by_json = self.requests.chance(0.2) and method in ("Range", "Put", "DeleteRange", "Txn", "LeaseGrant", "LeaseTimeToLive")
        replies = [ask_by_json(client, method, request) if by_json else client.attempt(method, **request) for client in clients]
        self.judge(method, request, replies, clients[1].token)
        if method == "Range":
            return
        if isinstance(replies[0], str) != isinstance(replies[1], str):
            return self.realign()
        states = [comparable(root.Range(**ALL)) for root in self.roots]
        self.assertEqual(*states, (method, request))
        self.requests.now = revision_of(states[0])
        if method == "Compact" and isinstance(replies[0], dict):
            self.requests.compacted = max(request["revision"], 0)
            self.add_watch(dict(ALL, start_revision=self.requests.compacted))

    def finish(self):
        self.end_watches()
        print(f"\nseed {SEED}:" + "".join(f"\n{count:7} {verdict or 'UNEXPLAINED'}" for verdict, count in self.counts.most_common()))
        self.assertFalse(bool(self.unexplained), "\n" + "\n".join(self.unexplained.values()))
        self.assertGreater(self.counts["the same"], 0.95 * REQUESTS)

    def test_keys_leases_watches_and_compaction(self):
        self.serve()
        self.roots, self.requests = [self.start_etcd(), self.client()], Requests(SEED)
        while self.counts.total() < REQUESTS:
            if self.requests.chance(0.05):
                self.add_watch(self.requests.watch())
            self.ask(self.roots, *self.requests.of_data())
        self.finish()

    def test_the_same_with_authentication(self):
        root, etcd = self.serve_with_users(), self.start_etcd()
        etcd.UserAdd(name="root", password="pw")
        etcd.UserGrantRole(user="root", role="root")
        etcd.AuthEnable()
        self.roots = [etcd.log_in("root"), root]
        self.requests = requests = UserRequests(SEED)
        users = [[root.add_user(name, name.encode()) for root in self.roots] for name in "ab"]
        callers = users * 4 + [self.roots] * 2 + [[root.with_token(token) for root in self.roots] for token in (None, INVALID_TOKEN)]
        while self.counts.total() < REQUESTS:
            if requests.chance(0.15):
                self.ask(self.roots if requests.chance(0.8) else requests.choice(callers), *requests.of_roles())
            elif requests.chance(0.05):
                self.ask(requests.choice(callers), "Watch", dict(create_request=requests.span()))
            else:
                self.ask(requests.choice(callers), *requests.of_data())
        self.finish()


class Snapshots(BesideEtcd):
    def test_a_bumped_revision_and_a_file_without_a_hash(self):
        def save(name):
            self.sh(f"{REFERENCE}/etcdctl --endpoints 127.0.0.1:{self.ports['etcd']} snapshot save {name}")
            self.stop("etcd")
        self.start_etcd().Put(key=b"a")
        save("1.db")
        self.sh(f"{REFERENCE}/etcdutl snapshot restore 1.db --data-dir bumped --bump-revision 1000 --mark-compacted")
        self.start_etcd("--data-dir=bumped").Put(key=b"b")
        save("2.db")
        self.assertIn("2 keys and 0 leases at revision 1003", self.sh("kvctl snapshot convert 2.db 2.kvb 2>&1"))
        self.says("kvctl snapshot convert bumped/member/snap/db 3.kvb", 0, "no integrity hash")
