"""The API's own node serves its reads and watches, and equal watches share one watch at that node."""
import json
import signal
import struct

from etcd_api.fixture import EtcdCase, Http2, b64, grpc_message, prefix
from harness.cluster import wait_for


class LocalReads(EtcdCase):
    def setUp(self):
        super().setUp()
        self.serve(3)
        self.leading = self.leader()
        self.local = next(name for name in self.ports if name != self.leading)

    def watches_at(self, node):
        endpoint = self.env["KVCTL_ENDPOINTS"].split(",")[list(self.ports).index(node)]
        return json.loads(self.sh(f"kvctl --endpoints {endpoint} endpoint status -w json"))[0]["Status"].get("watches", 0)

    def begin(self, keys):
        watch = self.watch(*({"create_request": prefix(key)} for key in keys), node=self.local)
        for _ in keys:
            self.assertTrue(next(watch)["created"])
        return watch

    def test_equal_watches_are_one_watch_at_the_local_node(self):
        watch = self.begin(["a/"] * 50 + ["b/"])
        revision = self.put("a/1", "v")
        events = [next(watch) for _ in range(50)]
        self.assertEqual(sorted(int(event.get("watch_id", 0)) for event in events), list(range(50)))
        self.assertEqual({event["events"][0]["kv"]["mod_revision"] for event in events}, {str(revision)})
        wait_for(lambda: (self.watches_at(self.local), self.watches_at(self.leading)) == (2, 0), self.logs)

    def test_a_read_sees_the_write_before_it(self):
        for number in range(200):
            self.put("k", str(number), node=self.leading)
            self.assertEqual(self.call("kv/range", {"key": b64("k")}, node=self.local)["kvs"][0]["value"], b64(str(number)))


class KvetcdReads(LocalReads):
    has_kvetcd = True

    def test_idle_watches_leave_a_frozen_node_and_miss_nothing(self):
        watch = self.begin([f"w{number}/" for number in range(100)])
        wait_for(lambda: self.watches_at(self.local) == 100, self.logs)
        self.nodes[self.local].send_signal(signal.SIGSTOP)
        revisions = [self.put(f"w{number}/k", "v", node=self.leading) for number in range(100)]
        self.assertEqual(self.call("kv/range", prefix("w7/"), node=self.local)["count"], "1")
        self.assertEqual(sorted(int(next(watch)["events"][0]["kv"]["mod_revision"]) for _ in revisions), revisions)

    def test_a_compaction_cancels_no_watch_of_a_stalled_node(self):
        watch = self.begin([f"w{number}/" for number in range(20)])
        wait_for(lambda: self.watches_at(self.local) == 20, self.logs)
        revision = [self.put("other", "v", node=self.leading) for _ in range(5)][-1]
        self.nodes[self.local].send_signal(signal.SIGSTOP)
        self.call("kv/compaction", {"revision": revision}, node=self.leading)
        revision = self.put("w3/k", "v", node=self.leading)
        # This watch has nothing compacted to miss. Its event shows that kvetcd has tried another node.
        resumed = self.watch({"create_request": prefix("w3/") | {"start_revision": revision}}, node=self.local)
        self.assertEqual([bool(next(resumed).get("events")) for _ in range(2)], [False, True])
        self.nodes[self.local].send_signal(signal.SIGCONT)
        reply = next(watch)
        self.assertIn("events", reply)
        self.assertEqual(reply["events"][0]["kv"]["mod_revision"], str(revision))
        # The idle watches have survived too.
        revisions = [self.put(f"w{number}/k", "v", node=self.leading) for number in range(20)]
        replies = [next(watch) for _ in revisions]
        self.assertEqual([reply for reply in replies if "events" not in reply], [])
        self.assertEqual(sorted(int(reply["events"][0]["kv"]["mod_revision"]) for reply in replies), revisions)


class Permissions(EtcdCase):
    def test_a_watch_ends_with_its_own_permission_and_no_other(self):
        self.serve(keys=True)
        watches = {}
        for user in ("alice", "bob"):
            self.sh(f"kvctl user add {user}; echo pw | kvctl user passwd {user} --interactive=false; kvctl role add {user};"
                    f"kvctl role grant-permission {user} read a/ --prefix; kvctl user grant-role {user} {user}")
            token = self.call("auth/authenticate", {"name": user, "password": "pw"})["token"]
            watches[user] = self.watch(*[{"create_request": prefix("a/")}] * 2, Authorization=token)
            self.assertEqual([next(watches[user])["created"] for _ in range(2)], [True] * 2)
        self.sh("kvctl user revoke-role bob bob; kvctl put a/secret v")
        for _ in range(2):
            self.assertEqual(next(watches["alice"])["events"][0]["kv"]["key"], b64("a/secret"))
            ended = next(watches["bob"])
            self.assertTrue(ended["canceled"] and "events" not in ended, ended)

    def test_a_shared_watch_outlives_the_stream_that_began_it(self):
        self.serve(keys=True)
        self.sh("echo pw | kvctl user passwd root --interactive=false")
        token = self.call("auth/authenticate", {"name": "root", "password": "pw"})["token"]
        with self.open("watch", {"create_request": prefix("a/")}, Authorization=token) as first:
            first.readline()
            second = self.watch({"create_request": prefix("a/")}, Authorization=token)
            next(second)
        for number in range(20):
            revision = self.put("a/k", str(number), Authorization=token)
            self.assertEqual(next(second)["events"][0]["kv"]["mod_revision"], str(revision))


class Windows(EtcdCase):
    def test_the_largest_usual_request_needs_no_window_update(self):
        self.serve()
        client = Http2(self.raw())
        settings = next(payload for kind, _, _, payload in client.frames() if kind == Http2.SETTINGS)
        initial_window_size = 4
        self.assertGreater(dict(struct.iter_unpack(">HI", settings))[initial_window_size], 1536 << 10)
        client.send(Http2.SETTINGS, 1, 0, b"")
        message = grpc_message(b"\x0a\x01k\x12\x80\x80\x40" + bytes(1 << 20))
        client.open("/etcdserverpb.KV/Put")
        for at in range(0, len(message), 16384):
            client.send(Http2.DATA, Http2.END_STREAM * (at + 16384 >= len(message)), client.stream, message[at:at + 16384])
        next(frame for frame in client.frames() if frame[0] == Http2.DATA)
        self.assertEqual(self.call("kv/range", {"key": b64("k")})["kvs"][0]["value"], b64(bytes(1 << 20)))
