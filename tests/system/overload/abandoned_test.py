"""No copy of a write leaves a member after its call has ended, and a member has applied what it has acknowledged."""
import time

from etcd_api.fixture import b64, text_of
from etcd_api.grpc_client import PATHS, TYPES
from harness.cluster import SLOW_DISK
from overload.fixture import OverloadCase


class Abandoned(OverloadCase):
    def cut_off_follower(self):
        self.start_cluster()
        self.links.cut([self.follower])
        self.await_leaderless(self.follower)

    def await_write_at_follower(self):
        self.await_metric(self.follower, "kvbus_requests_under_way", lambda count: count > 0)

    def check_that_it_stays_dead(self):
        """The follower forwards its writes in order, so the last put follows whatever it still has."""
        self.client(self.leading).Put(key=b"config", value=b"new")
        self.links.heal()
        self.eventually(f"etcdctl --endpoints {self.endpoint(self.follower)} put last 1")
        found = self.client(self.leading).Range(key=b"config")["kvs"][0]
        self.assertEqual((text_of(found["value"]), found["version"]), ("new", "1"))

    def test_a_put_past_its_deadline(self):
        self.cut_off_follower()
        self.assertIn("DEADLINE_EXCEEDED", self.client(self.follower).attempt("Put", timeout=0.5, key=b"config", value=b"old"))
        self.check_that_it_stays_dead()

    def test_a_cancelled_transaction_without_a_deadline(self):
        self.cut_off_follower()
        request = TYPES["Txn"][0](success=[{"request_put": {"key": b"config", "value": b"old"}}])
        call = self.client(self.follower).channel.unary_unary(PATHS["Txn"][0]).future(request.SerializeToString())
        self.await_write_at_follower()
        call.cancel()
        self.await_metric(self.follower, "kvbus_requests_under_way", lambda count: count == 0)
        self.check_that_it_stays_dead()

    def test_a_json_client_that_hangs_up(self):
        self.cut_off_follower()
        body = f'{{"key": "{b64("config")}", "value": "{b64("old")}"}}'
        self.background("writer", f"curl -s -d '{body}' {self.endpoint(self.follower)}/v3/kv/put")
        self.await_write_at_follower()
        self.kill("writer")
        self.check_that_it_stays_dead()

    def test_a_native_client_that_is_killed(self):
        self.cut_off_follower()
        self.background("writer", f"kvctl --endpoints {self.endpoint(self.follower, True)} --command-timeout 60s put config old")
        self.await_write_at_follower()
        self.kill("writer")
        self.check_that_it_stays_dead()

    def test_a_put_that_the_cut_has_held_up_on_the_link(self):
        self.start_cluster()
        client = self.client(self.follower)
        client.Put(key=b"warm")
        time.sleep(2.5)  # The follower learns the leader's clock from a greeting.
        self.links.cut([self.follower], one_way=True)
        self.assertIn("DEADLINE_EXCEEDED", client.attempt("Put", timeout=0.5, key=b"config", value=b"old"))
        time.sleep(0.5)  # The put gets older than any doubt about the clocks.
        self.check_that_it_stays_dead()


class LastMember(OverloadCase):
    """The follower's disk is slow, so the others commit a change long before the follower could apply it."""

    def setUp(self):
        super().setUp()
        self.start_cluster(prefix=lambda name: ["env", f"LD_PRELOAD={SLOW_DISK}", f"KVBUS_TEST_SYNC_DELAY={self.dir}/{name}.slow"])
        self.last = self.client(self.follower)
        self.last.Put(key=b"old", value=b"v")
        (self.dir / f"{self.follower}.slow").write_text("1000")

    def keys_without_the_others(self):
        for name in self.others:
            self.kill(name)
        return [text_of(record["key"]) for record in self.last.Range(key=b"a", range_end=b"z", serializable=True).get("kvs", [])]

    def test_it_serves_a_put_that_it_has_acknowledged(self):
        self.last.Put(key=b"new", value=b"v")
        self.assertEqual(self.keys_without_the_others(), ["new", "old"])

    def test_it_does_not_serve_the_key_of_a_lease_that_it_has_revoked(self):
        self.last.LeaseGrant(ID=7, TTL=600)
        self.last.Put(key=b"old", lease=7)
        self.last.LeaseRevoke(ID=7)
        self.assertEqual(self.keys_without_the_others(), [])

    def test_it_serves_a_native_delete_that_it_has_acknowledged(self):
        self.sh(f"kvctl --endpoints {self.endpoint(self.follower, True)} del old")
        self.assertEqual(self.keys_without_the_others(), [])
