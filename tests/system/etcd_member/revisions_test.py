"""What tools compute from indexes, revisions and hashes comes out right."""
import random
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from backups.fixture import findings, restore, revision_in, run_etcd, save_and_go_on
from etcd_api.fixture import revision_of
from etcd_member.fixture import NAMES, MemberCase
from harness.cluster import wait_for


class Revisions(MemberCase):
    def test_the_index_grows_with_each_revision(self):
        self.run_member("m1")
        client = self.client("m1")
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda number: client.Put(key=b"k%d" % number), range(600)))
        status = self.call("maintenance/status", {}, node="m1")
        self.assertLess(self.metric("m1", "kvbus_commit_index"), 600)
        self.assertGreater(min(int(status["raftIndex"]), int(status["raftAppliedIndex"])), 600)

    def test_a_forced_bump_survives_a_backup(self):
        save_and_go_on(self)
        self.run_member("m1", "--force-new-cluster", "--force-new-cluster-bump-amount=1000")
        self.assertIn("compacted", self.client("m1").attempt("Range", key=b"saved", revision=3))
        self.ctl("m1", "snapshot save bumped.db")
        self.stop("m1")
        self.assertEqual([revision_in(self, file) for file in ("bumped.db", "m1.etcd/member/snap/db")], [1003] * 2)
        for name, run in (("m2", self.run_member), ("m3", partial(run_etcd, self))):
            restore(self, name, [name], file="bumped.db")
            run(name)
            self.assertEqual((self.keys(name), self.put("next", "", node=name)), (["later", "saved"], 1004))
        self.run_member("m1", "--force-new-cluster-bump-amount=1000")
        self.assertEqual(self.put("next", "", node="m1"), 1004)

    def test_the_hash_of_a_revision_stays_at_every_member(self):
        self.bootstrap_three()
        self.await_metric("m1", "kvbus_cluster_level", lambda level: level >= 18)
        choices, hashes = random.Random(1), {}
        self.m1.LeaseGrant(ID=7, TTL=600)
        for step in range(60):
            key = b"k%d" % choices.randrange(9)
            if step % 20 == 5:
                self.sh(f"kvctl --endpoints ipc://$PWD/m1.etcd/kvbus.run/root put --ttl 1h {key.decode()} v")
            elif step % 4 == 3:
                self.m1.DeleteRange(key=key, range_end=b"k7")
            else:
                self.m1.Put(key=key, value=choices.randbytes(100_000), lease=choices.choice([0, 7]))
            reply = self.m1.HashKV()
            hashes[revision_of(reply)] = reply["hash"]
        self.assertEqual(len(set(hashes.values())), len(hashes))
        self.m1.LeaseRevoke(ID=7)
        self.m1.Compact(revision=10)
        self.stop("m3")
        self.run_member("m3")
        for client in map(self.client, NAMES):
            client.Range(key=b"k")
            self.assertEqual({revision: client.HashKV(revision=revision)["hash"] for revision in hashes if revision >= 10},
                             {revision: hash for revision, hash in hashes.items() if revision >= 10})
            self.assertIn("compacted", client.attempt("HashKV", revision=9))
            self.assertIn("future revision", client.attempt("HashKV", revision=1000))


class LongTransactions(MemberCase):
    FLAGS = ("--max-txn-ops=100000", "--max-request-bytes=104857600")

    @staticmethod
    def transaction(count):
        keys = [b"/pg/%d" % number for number in range(count)]
        return dict(compare=[dict(key=key, target="MOD", result="LESS", mod_revision=1 << 40) for key in keys],
                    success=[dict(request_put=dict(key=key)) for key in keys])

    def test_they_are_as_long_as_the_flag_allows(self):
        self.bootstrap_three(*self.FLAGS)
        self.await_metric("m2", "kvbus_cluster_level", lambda level: level >= 18)
        self.assertEqual(len(self.m2.Txn(**self.transaction(100_000))["responses"]), 100_000)
        self.assertIn("too many operations", self.m2.attempt("Txn", **self.transaction(100_001)))
        keys = [b"/pg/%d" % number for number in range(30_000)]
        mixed = [dict(request_put=dict(key=b"new" + key)) for key in keys] + [dict(request_delete_range=dict(key=key, prev_kv=True)) for key in keys]
        self.m2.Txn(success=mixed + [dict(request_range=dict(key=b"new" + key, limit=1)) for key in keys])
        self.stop("m3")
        self.run_member("m3")
        self.assertEqual(self.client("m3").Range(key=b"/pg/", range_end=b"/pg0", count_only=True)["count"], "70000")

    def test_they_wait_for_a_held_level(self):
        self.run_member("m1", *self.FLAGS, "--hold-level=17")
        client = self.client("m1")
        self.assertIn("held at 17", client.attempt("Txn", **self.transaction(10_000)))
        self.assertIn("held at level 17", findings(self, "m1")["held-level"])
        self.assertEqual(client.Downgrade(action="ENABLE", version="0.26.0")["version"], "3.6")
        for fields, text in ((dict(version="0.24"), "is at level 17"), (dict(action="CANCEL"), "remove the setting"),
                             *((dict(version=other), "restore a snapshot") for other in ("3.5", "0.9999", "0.26x"))):
            self.assertIn(text, client.attempt("Downgrade", **fields))
        self.stop("m1")
        self.run_member("m1", *self.FLAGS)
        wait_for(lambda: isinstance(self.client("m1").attempt("Txn", **self.transaction(10_000)), dict), self.logs)
        self.assertNotIn("held-level", findings(self, "m1"))
        self.stop("m1")
        self.run_member("m1", *self.FLAGS, "--hold-level=17")
        self.assertIn("cannot go back below that", findings(self, "m1")["held-level"])
