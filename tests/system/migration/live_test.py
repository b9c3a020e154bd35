"""A running etcd moves to kvbus with its revisions, history and leases."""
import random

from etcd_api.fixture import b64
from harness.cluster import wait_for
from migration.fixture import ALL, MigrationCase


class Live(MigrationCase):
    def fill(self, seed):
        dice = random.Random(seed)
        leases = [self.call("lease/grant", {"TTL": 600 + number}, node="m1")["ID"] for number in range(3)]
        for _ in range(12):
            self.call("kv/txn", {"success": [
                {"request_delete_range": {"key": b64(b"\xff\0%d" % number)}} if dice.random() < 0.2 else
                {"request_put": {"key": b64(b"\xff\0%d" % number), "value": b64(dice.randbytes(dice.choice([0, 30, 9000]))),
                                 "lease": dice.choice([0, *leases])}} for number in dice.sample(range(300), 100)]}, node="m1")
        self.call("lease/revoke", {"ID": leases[0]}, node="m1")
        self.call("lease/grant", {"TTL": 700, "ID": -seed}, node="m1")
        return self.contents()[0]

    def leases(self):
        replies = (self.call("lease/timetolive", {"ID": lease["ID"], "keys": True}, node="m1")
                   for lease in self.call("lease/leases", {}, node="m1")["leases"])
        return {reply["ID"]: (reply["grantedTTL"], sorted(reply.get("keys", []))) for reply in replies}

    def test_three_members_move_under_steady_writes(self):
        self.start_etcd(3)
        compacted = self.fill(1)
        self.call("kv/compaction", {"revision": compacted}, node="m1")
        self.fill(2)
        self.start_kvbus()
        self.assertIn("leases, 0 users and 0 roles; authentication is off", self.sh(self.migrate("--dry-run 2>&1")))
        self.assertEqual((self.metric("m1", "etcd_debugging_mvcc_keys_total"), self.page("m1", "/livez")[0]), (0, 200))
        writers = [self.writer_at(name) for name in self.names]
        self.background("follower", self.migrate())
        self.wait_for_log("follower", "lag:")
        self.says(self.natively("put key value"), 4, "takes no other writes")
        self.assertIn("MIGRATION IN PROGRESS", self.page("m2", "/readyz")[1])
        last = self.fill(3)
        expected = self.contents(compacted)[1], self.history(compacted + 1, last), self.leases()

        self.cut_over()
        self.await_exit("follower", 0, "taken over")
        for writer in writers:
            self.assertEqual(set(writer.finish()) - {(kv["key"], kv["mod_revision"]) for kv in self.contents()[1]}, set())
        self.assertTrue((self.contents(compacted)[1], self.history(compacted + 1, last), self.leases()) == expected)
        self.assertEqual(self.refusal("kv/range", ALL | {"revision": compacted - 1}, node="m1")[1], 11)
        self.assertIn("finished before", self.sh(self.migrate("--cutover 2>&1")))
        self.stop("m2")
        self.run_member("m2", "--initial-cluster-state=migration")
        self.put("after", "a restart", node="m2")

    def test_a_revision_larger_than_a_request_and_a_lease_that_ends_afterwards(self):
        self.start_etcd()
        self.start_kvbus()
        self.background("follower", self.migrate())
        self.wait_for_log("follower", "lag:")
        for first in range(0, 6000, 120):
            self.call("kv/txn", {"success": [{"request_put": {"key": b64(f"{number:0400}")}} for number in range(first, first + 120)]}, node="m1")
        self.call("kv/deleterange", ALL, node="m1")
        last = self.put("large", "v" * 1_500_000, node="m1")
        expected = self.history(2, last)
        self.call("lease/grant", {"TTL": 8, "ID": 1}, node="m1")
        self.call("kv/put", {"key": b64("brief"), "lease": 1}, node="m1")
        self.stop("follower")
        self.cut_over()
        self.assertTrue(self.history(2, last) == expected)
        wait_for(lambda: [kv["key"] for kv in self.contents()[1]] == [b64("large")], self.logs)

    def test_an_empty_etcd_moves(self):
        self.start_etcd()
        self.start_kvbus()
        self.cut_over()
        self.assertEqual(self.put("first", "key", node="m1"), 2)

    def test_what_does_not_fit_is_refused_before_anything_changes(self):
        self.start_etcd(1, "--max-request-bytes=4000000")
        self.start_kvbus("--quota-backend-bytes=4194304")
        for number in range(4):
            self.put(f"key{number}", "v" * 1_400_000, node="m1")
        self.says(self.migrate(), 1, "kvbus has a quota of 4 MiB")
        self.put("key0", "v" * 2_000_000, node="m1")
        self.says(self.migrate("--dry-run"), 1, "etcd has a value of 2000000 bytes")
        self.says("TMPDIR=none " + self.migrate(), 1, "set TMPDIR")
        self.sh(self.natively("put key value"))
        self.says(self.migrate(), 1, "kvbus has been written to")

    def test_a_history_above_the_quota_is_announced(self):
        self.start_etcd()
        self.start_kvbus("--quota-backend-bytes=4194304")
        for count in range(1, 5):
            self.put("key", "v" * 1_000_000, node="m1")
            self.assertEqual("96 % with their history, so kvbus will compact" in self.sh(self.migrate("--dry-run 2>&1")), count == 4)
        self.cut_over()
        wait_for(lambda: self.attempt(self.natively("get key --rev 2")).returncode != 0, self.logs)

    def test_keys_of_api_v2_are_not_left_behind(self):
        self.start_etcd(1, "--enable-v2")
        self.start_kvbus()
        self.assertNotIn("API v2", self.sh(self.migrate("--dry-run 2>&1")))
        self.sh(f"curl -fs -XPUT {self.url('m1')}/v2/keys/network/config -d value=1")
        for command in (self.migrate("--dry-run"), self.cutover()):
            self.says(command, 1, "serves keys of API v2")
        self.stop("e1")
        self.etcd_commands["e1"].append("--enable-v2=false")
        self.restart_etcd()
        self.assertNotIn("API v2", self.cut_over())

    def test_mistakes_on_the_command_line_are_named(self):
        self.start_etcd()
        self.start_kvbus()
        for flags, text in {"--to m1.etcd": "--from is required", "--from h:1 --to e1.data": "neither the data directory",
                            "--from h:1 --to m1.etcd --user root": "--password-file", "--from h:1 --to m1.etcd --cacert none": "--cacert: cannot use",
                            "--from h:1 --to m1.etcd --stop-etcd true": "needs --cutover", "--from h:1 --to m1.etcd --timeout 5": "such as 30s"}.items():
            self.says(f"kvbus-migrate {flags}", 128, text)
        for url, reason in ((self.url("unused"), ""), (self.url("m1").replace("http", "https"), ": the TLS handshake has failed")):
            self.says(f"kvbus-migrate --from {url} --to m1.etcd", 1, f"etcd at {url}{reason}")
        self.says(self.migrate("--open-without-etcd"), 1, "etcd is running")
