"""A real etcd starts from each kind of file that kvbus writes for it, and has the same keys, history, leases and users."""
import json

from backups.exports_test import DATABASE, EXPORTED
from backups.fixture import restore, run_etcd
from etcd_api.fixture import b64, revision_of
from etcd_member.fixture import MemberCase

ALL = {"key": b64("\0"), "range_end": b64("\0")}
LEASE = 7
OUT_OF_RANGE = 11  # gRPC's code for a compacted revision


def put(key, value="", **fields):
    return {"request_put": {"key": b64(key), "value": b64(value), **fields}}


def delete(key, end=""):
    return {"request_delete_range": {"key": b64(key), "range_end": b64(end)}}


class IntoEtcd(MemberCase):
    def transact(self, *operations):
        return revision_of(self.call("kv/txn", {"success": operations}, node="m1"))

    def fill(self, names):
        """Transactions with several changes lie before, at and after the compacted revision."""
        self.bootstrap(names)
        self.await_metric("m1", "kvbus_cluster_level", lambda level: level >= 16)  # Exports begin at this level.
        for command in ("role add app", "role grant-permission app read app/ --prefix", "user add alice:pw", "user grant-role alice app"):
            self.ctl("m1", command)
        self.call("lease/grant", {"ID": LEASE, "TTL": 3600}, node="m1")
        self.transact(*(put(f"old/{number:03}", "v" * 100) for number in range(100)))
        self.transact(put("a", "1"), put("b", "1", lease=LEASE), delete("old/000"))
        self.compacted = self.transact(put("a", "2"), put(b"\xff\0"), put("large", "v" * 20_000))
        self.transact(put("c", "1", lease=LEASE), put("a", "3"), delete("old/001"))
        self.transact(delete("old/010", "old/020"))
        self.last = self.transact(put("old/010", "again"), delete("large"))
        self.call("kv/compaction", {"revision": self.compacted, "physical": True}, node="m1")
        return self.state_of("m1")

    def state_of(self, node):
        state = {"revision": revision_of(self.call("kv/range", ALL, node=node)), "events": []}
        self.assertEqual(state["revision"], self.last)
        self.assertEqual(json.load(self.open("kv/range", ALL | {"revision": self.compacted - 1}, node=node))["code"], OUT_OF_RANGE)
        for revision in range(self.compacted, self.last + 1):
            state[revision] = self.call("kv/range", ALL | {"revision": revision}, node=node)["kvs"]
        watch = self.watch({"create_request": ALL | {"start_revision": self.compacted + 1, "prev_kv": True}}, node=node)
        while not state["events"] or int(state["events"][-1]["kv"]["mod_revision"]) < self.last:
            state["events"] += next(watch).get("events", [])
        lease = self.call("lease/timetolive", {"ID": LEASE, "keys": True}, node=node)
        state["lease"] = lease["grantedTTL"], sorted(lease["keys"])
        state["users"] = self.ctl(node, "user get alice"), self.ctl(node, "role get app")
        return state

    def assert_etcd_has(self, state, file, flags=""):
        restore(self, "e1", ["e1"], flags, file)
        run_etcd(self, "e1")
        self.assertEqual(self.state_of("e1"), state)
        self.assertEqual(self.put("after", "the restore", node="e1"), self.last + 1)

    def test_a_snapshot(self):
        state = self.fill(["m1"])
        self.ctl("m1", "snapshot save s.db")
        self.assert_etcd_has(state, "s.db")

    def test_the_export_of_a_stop(self):
        state = self.fill(["m1"])
        self.stop("m1")
        self.assert_etcd_has(state, DATABASE, "--skip-hash-check")

    def test_the_export_without_a_leader(self):
        state = self.fill(["m1", "m2"])
        known = self.log_length("m1")
        self.kill("m2")
        self.wait_for_log("m1", EXPORTED, known)
        self.assert_etcd_has(state, DATABASE, "--skip-hash-check")
