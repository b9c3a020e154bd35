"""From an etcd to kvbus by a snapshot, and back. KVBUS_TEST_KEYS says with how many keys; a hundredth as many leases."""
import http.client
import json
import os
import random
import subprocess
import time

from etcd_api.fixture import EtcdCase, b64
from harness.ports import reserve_ports

KEYS = int(os.environ.get("KVBUS_TEST_KEYS", 3000))
ALL = {"key": b64("\0"), "range_end": b64("\0")}


class MovingOver(EtcdCase):
    def start_etcd(self, *flags):
        self.needs_etcd()
        port = self.ports["etcd"] = reserve_ports(2)
        url = f"http://127.0.0.1:{port}"
        self.nodes["etcd"] = subprocess.Popen(["etcd", "--listen-client-urls", url, "--advertise-client-urls", url,
                                               "--listen-peer-urls", f"http://127.0.0.1:{port + 1}", *flags],
                                              cwd=self.dir, env=self.env, stderr=subprocess.DEVNULL)
        self.eventually(f"ETCDCTL_ENDPOINTS={url} etcdctl get first")
        return url

    def fill(self):
        """Returns the compacted revision, behind which some keys are put again and some removed."""
        dice, connection = random.Random(1), http.client.HTTPConnection("127.0.0.1", self.ports["etcd"])
        def call(path, body):
            connection.request("POST", f"/v3/{path}", json.dumps(body))
            return json.load(connection.getresponse())
        leases = [call("lease/grant", {"TTL": 3600 + number})["ID"] for number in range(KEYS // 100)]
        def change(numbers, share_removed):
            for first in range(0, len(numbers), 100):
                keys = [b64(b"\xff\0" + str(number).encode()) for number in numbers[first:first + 100]]
                reply = call("kv/txn", {"success": [
                    {"request_delete_range": {"key": key}} if dice.random() < share_removed else
                    {"request_put": {"key": key, "value": b64(dice.randbytes(dice.choice([0, 30, 300, 300, 5000]))),
                                     "lease": dice.choice([0, dice.choice(leases)])}} for key in keys]})
            return int(reply["header"]["revision"])
        change(range(KEYS + KEYS // 10), 0)
        compacted = change(dice.sample(range(KEYS), KEYS // 10), 0.3)
        call("kv/compaction", {"revision": compacted})
        change(dice.sample(range(KEYS), KEYS // 5), 0.3)
        call("lease/revoke", {"ID": leases[0]})
        call("lease/grant", {"TTL": 3600})
        connection.close()
        return compacted

    def contents(self, node, revision=0):
        reply = self.call("kv/range", ALL | {"revision": revision}, node=node)
        return reply["header"]["revision"], reply["kvs"]

    def leases(self, node):
        ids = [lease["ID"] for lease in self.call("lease/leases", {}, node=node)["leases"]]
        replies = (self.call("lease/timetolive", {"ID": lease, "keys": True}, node=node, Connection="close") for lease in ids)
        return {reply["ID"]: (reply["grantedTTL"], sorted(reply.get("keys", []))) for reply in replies}

    def events(self, node, first, last):
        events = []
        for result in self.watch({"create_request": ALL | {"start_revision": first}}, node=node):
            events += result.get("events", [])
            if events and int(events[-1]["kv"]["mod_revision"]) == last:
                return events

    def compare(self, old, new, compacted):
        revision, kvs = self.contents(old)
        self.assertTrue(self.contents(new) == (revision, kvs))
        self.assertTrue(self.contents(new, compacted) == self.contents(old, compacted))
        self.assertEqual(self.refusal("kv/range", ALL | {"revision": compacted - 1}, node=new)[1], 11)
        leases = self.leases(old)
        self.assertTrue(self.leases(new) == leases)
        events = self.events(old, compacted + 1, int(revision))
        last = self.put("after", "the move", node=new)
        resumed = self.events(new, compacted + 1, last)
        self.assertTrue((resumed[:-1], last) == (events, int(revision) + 1))
        return f"{len(kvs)} keys, {len(leases)} leases and {len(events)} events are the same"

    def move_back(self):
        if "etcd" in self.nodes:
            self.kill("etcd")
        self.sh(f"ETCDCTL_ENDPOINTS=127.0.0.1:{self.ports['n1']} etcdctl snapshot save back.db;"
                "etcdctl snapshot status back.db; etcdctl snapshot restore back.db --data-dir back")
        self.start_etcd("--data-dir", "back")

    def test_keys_past_and_leases_are_the_same(self):
        names = self.configure(3)
        url = self.start_etcd()
        self.put("first", "key", node="etcd")
        compacted = self.fill()
        begun = time.monotonic()
        self.sh(f"ETCDCTL_ENDPOINTS={url} etcdctl snapshot save e.db; kvctl snapshot convert e.db e.kvb; kvctl snapshot verify e.kvb;"
                "for n in n?; do kvctl snapshot restore e.kvb --data-dir $n.data; done")
        self.start_serving(names)
        seconds = time.monotonic() - begun
        print(f"to kvbus: {self.compare('etcd', 'n1', compacted)}; from save to serving: {seconds:.1f} s")
        self.move_back()
        print(f"back to etcd: {self.compare('n1', 'etcd', compacted)}")
        self.call("kv/deleterange", ALL, node="etcd")
        self.call("kv/compaction", {"revision": self.put("last", "key", node="etcd"), "physical": True}, node="etcd")
        self.call("maintenance/defragment", {}, node="etcd")
        self.assertEqual(len(self.contents("etcd")[1]), 1)

    def test_a_value_beyond_the_usual_moves_both_ways(self):
        names = self.configure()
        url = self.start_etcd("--max-request-bytes", str(10 << 20))
        self.put("large", random.Random(1).randbytes(9 << 20), node="etcd")
        before = self.contents("etcd")
        self.sh(f"ETCDCTL_ENDPOINTS={url} etcdctl snapshot save e.db; kvctl snapshot convert e.db e.kvb;"
                "kvctl snapshot restore e.kvb --data-dir n1.data")
        self.start_serving(names)
        self.assertTrue(self.contents("n1") == before)
        self.move_back()
        self.assertTrue(self.contents("etcd") == before)

    # The last revisions have left no record, and a restore must not go back behind them: etcd's issue 16028.
    def test_back_after_a_removal_that_was_compacted(self):
        self.needs_etcd()
        self.serve()
        self.sh("kvctl put brief v --ttl 1h; head -c 1500000 /dev/zero | kvctl put large; kvctl put gone v; kvctl del gone; kvctl compaction 5")
        self.move_back()
        revision, (brief, large) = self.contents("etcd")
        self.assertEqual((revision, large), ("5", self.contents("n1")[1][1]))
        self.assertAlmostEqual(int(self.leases("etcd")[brief["lease"]][0]), 3550, delta=50)

    def test_damage_is_refused_and_writes_nothing(self):
        url = self.start_etcd()
        self.sh(f"export ETCDCTL_ENDPOINTS={url}; etcdctl put first key; etcdctl snapshot save e.db; echo text >text; head -c 9000 e.db >short")
        whole, dice = (self.dir / "e.db").read_bytes(), random.Random(1)
        (self.dir / "flipped").write_bytes(whole[:9000] + bytes([whole[9000] ^ 1]) + whole[9001:])
        for name, why in {"text": "no snapshot of etcd", "short": "is missing", "flipped": "SHA-256"}.items():
            self.says(f"kvctl snapshot convert {name} e.kvb", 3, why)
        self.assertEqual(list(self.dir.glob("e.kvb*")), [])
        used = [place for place, byte in enumerate(whole[:-32]) if byte != 0]
        for _ in range(200):  # without its hash, as in etcd's data directory
            mutated = bytearray(whole[:-32])
            for place in dice.choices(used, k=2):
                mutated[place + dice.randrange(2)] = dice.choice([0, 1, 2, 3, 255, dice.randrange(256)])
            (self.dir / "mutated").write_bytes(mutated)
            self.assertIn(self.attempt("kvctl snapshot convert mutated e.kvb --overwrite").returncode, (0, 3))
