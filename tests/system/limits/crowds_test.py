"""As sharing_test.py, for the limits that take thousands of calls or hundreds of megabytes to reach."""
from etcd_api.grpc_client import PATHS
from harness.cluster import PATIENCE, wait_for
from limits.fixture import MIB, TOO_MANY_REQUESTS, LimitsCase, begin, encoded, outcome_of, peak_mib


class Crowds(LimitsCase):
    def test_more_lock_waiters_than_the_client_library_takes(self):
        self.serve()
        etcd = self.client()
        etcd.Lock(name=b"l", lease=int(etcd.LeaseGrant(TTL=600)["ID"]))
        request = encoded("Lock", name=b"l")  # each gets a lease of its own
        for _ in range(20):
            self.unread_calls("Lock", [request] * 1000)
            self.put("k", "v")
        self.assert_serves_others()

    def test_large_campaigns_on_many_connections(self):
        self.serve()
        etcd = self.client()
        etcd.Lock(name=b"l", lease=int(etcd.LeaseGrant(TTL=600)["ID"]))
        for size in (MIB >> shift for shift in range(18)):
            for _ in range(24):
                self.unread_calls("Campaign", [encoded("Campaign", name=b"l", value=bytes(size))])
        etcd.Lock(name=b"a name of ordinary length" * 8)
        self.assert_serves_others()

    def test_one_lock_waiter_holds_up_no_write(self):
        self.serve()
        etcd = self.client()
        etcd.Lock(name=b"l", lease=int(etcd.LeaseGrant(TTL=600)["ID"]))
        waiter = begin(etcd, "Lock", encoded("Lock", name=b"l", lease=int(etcd.LeaseGrant(TTL=600)["ID"])))
        for batch in range(1, 18):  # more writes than a session may have after an unanswered one
            self.unread_calls("Put", [encoded("Put", key=b"k")] * 1000)
            wait_for(lambda: etcd.Range(key=b"k").get("kvs", [{}])[0].get("version") == str(1000 * batch), lambda: f"batch {batch}")
        self.assertFalse(waiter.done())

    def test_unfinished_messages(self):
        self.serve()
        for size, count in ((2 * MIB - 5, 260), (50_000, 50)):
            for _ in range(count):
                self.unread_calls("Put", [bytes(size)], 0, lambda start: b"\0" + (2 * MIB).to_bytes(4, "big") + start)
        self.assert_serves_others()

    def test_observers_of_a_large_value(self):
        self.serve()
        etcd = self.client()
        etcd.Put(key=b"e/1", value=bytes(MIB))
        observe = etcd.channel.unary_stream(PATHS["Observe"][0])
        calls = [observe(encoded("Observe", name=b"e"), timeout=5 * PATIENCE) for _ in range(300)]
        def ended():
            return self.sh(f"curl -s 127.0.0.1:{self.ports['n1']}/metrics | awk '/ResourceExhausted.*Observe/ {{print $2}}'")
        wait_for(lambda: int(ended() or 0) > 150, lambda: "observers to be refused")
        self.assert_serves_others()
        self.assertEqual(outcome_of(calls[200]), TOO_MANY_REQUESTS)
        self.assertGreater(len(next(calls[0])), MIB)

    def test_a_burst_of_transactions_with_many_parts(self):
        self.serve()
        request = encoded("Txn", success=[dict(request_put=dict(key=b"k"))] * 16384)
        calls = [begin(etcd, "Txn", request) for etcd in [self.client() for _ in range(10)] * 16]
        outcomes = set(map(outcome_of, calls)) - {"UNAVAILABLE: etcdserver: request timed out", TOO_MANY_REQUESTS}  # on a slow machine
        self.assertEqual(outcomes, {"INVALID_ARGUMENT: etcdserver: too many operations in txn request"})
        self.assertLess(peak_mib(self.nodes[self.api()]), 128)
