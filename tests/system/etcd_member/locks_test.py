"""A client gives up a call at a member that is cut off, and goes on at another. The first call arrives late."""
import signal
import time
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor

from etcd_api.fixture import Http2, grpc_message
from etcd_api.grpc_client import PATHS
from etcd_member.fixture import MemberCase
from harness.cluster import wait_for
from harness.processes import signal_unit
from limits.fixture import encoded


class LateCalls(MemberCase):
    partitions = True

    def setUp(self):
        super().setUp()
        self.bootstrap_three()
        for lease in (1, 2):
            self.m1.LeaseGrant(ID=lease, TTL=600)
        self.pool = ThreadPoolExecutor()
        self.addCleanup(self.pool.shutdown, wait=False)

    def queue(self, name):
        reply = self.m1.Range(key=name + b"/", range_end=name + b"0", sort_target="CREATE", sort_order="ASCEND")
        return [b64decode(kv["key"]) for kv in reply.get("kvs", [])]

    def await_queue(self, name, keys):
        wait_for(lambda: self.queue(name) == keys, lambda: f"{keys}, not {self.queue(name)}{self.logs()}")

    def give_up_at_m3(self, method, **fields):
        self.assertIsInstance(self.m3.attempt(method, timeout=0.3, **fields), str)

    def heal(self):
        """Returns when m3 has had the round trips for all steps of a call."""
        self.links.heal()
        for _ in range(4):
            wait_for(lambda: isinstance(self.m3.attempt("Put", key=b"barrier"), dict), self.logs)

    def test_they_undo_no_newer_call(self):
        self.m1.Lock(name=b"unlock", lease=1)
        leader = self.m1.Campaign(name=b"resign", lease=1, value=b"first")["leader"]
        self.links.cut(["m3"])
        self.give_up_at_m3("Lock", name=b"lock", lease=1)
        self.give_up_at_m3("Unlock", key=b"unlock/1")
        self.give_up_at_m3("Resign", leader=dict(key=b"resign/1", rev=int(leader["rev"])))
        self.give_up_at_m3("Campaign", name=b"resign", lease=1, value=b"older")
        self.give_up_at_m3("Lock", name=b"never-repeated", lease=1)

        self.m1.Lock(name=b"lock", lease=1)
        self.m1.Unlock(key=b"unlock/1")
        self.m1.Lock(name=b"unlock", lease=1)
        self.m1.Campaign(name=b"resign", lease=1, value=b"newer")
        self.heal()
        for name in (b"lock", b"unlock", b"resign"):
            self.assertEqual(self.queue(name), [name + b"/1"])
        self.assertEqual(b64decode(self.m2.Leader(name=b"resign")["kv"]["value"]), b"newer")
        self.await_queue(b"never-repeated", [])

    def test_a_repeated_wait_keeps_its_place(self):
        self.m1.Lock(name=b"lock", lease=1)
        impatient = self.client("m3")
        self.pool.submit(impatient.attempt, "Lock", name=b"lock", lease=2)
        self.await_queue(b"lock", [b"lock/1", b"lock/2"])
        self.links.cut(["m3"])
        impatient.channel.close()
        repeat = self.pool.submit(self.m2.Lock, name=b"lock", lease=2)
        wait_for(lambda: self.m1.Range(key=b"lock/2")["kvs"][0]["version"] == "2", self.logs)
        self.heal()
        self.assertFalse(repeat.done())
        self.m1.Unlock(key=b"lock/1")
        self.assertEqual(b64decode(repeat.result()["key"]), b"lock/2")

    def test_an_unlock_whose_deadline_passed_at_a_frozen_member(self):
        self.m1.Lock(name=b"lock", lease=1)
        connection = Http2(self.raw("m3"))  # It sends no cancellation.
        connection.ping()
        signal_unit(self.nodes["m3"], signal.SIGSTOP)
        connection.open(PATHS["Unlock"][0], grpc_message(encoded("Unlock", key=b"lock/1")), Http2.END_STREAM, {"grpc-timeout": "1S"})
        time.sleep(1)  # the deadline
        self.m1.Unlock(key=b"lock/1")
        self.m1.Lock(name=b"lock", lease=1)
        signal_unit(self.nodes["m3"], signal.SIGCONT)
        self.heal()
        self.assertEqual(self.queue(b"lock"), [b"lock/1"])

    def test_a_user_who_cannot_read_the_key_can_unlock(self):
        self.m1.Lock(name=b"lock", lease=1)
        for command in ("user add root:secret", "user grant-role root root", "user add writer:secret", "role add writer",
                        "role grant-permission writer write lock/1", "user grant-role writer writer", "auth enable"):
            self.ctl("m1", command)
        token = self.m1.Authenticate(name="writer", password="secret")["token"]
        self.m1.channel.unary_unary(PATHS["Unlock"][0])(encoded("Unlock", key=b"lock/1"), metadata=[("token", token)])
        self.assertEqual(self.ctl("m1", "--user root:secret get lock/1"), "")
