"""The limits of LIMITS.md on requests: the largest is served, and one more is refused."""
import itertools

from etcd_api.fixture import b64
from limits.fixture import KEY_BYTES, MIB, LimitsCase, begin, encoded, outcome_of, peak_mib

TOO_LARGE = "INVALID_ARGUMENT: etcdserver: request is too large"
TOO_MANY_OPERATIONS = "INVALID_ARGUMENT: etcdserver: too many operations in txn request"


def nested_txn(depth, operation):
    return dict(success=[dict(request_txn=nested_txn(depth - 1, operation)) if depth > 1 else operation])


class Edges(LimitsCase):
    def test_grpc(self):
        self.serve(settings="max-txn-ops = 16384\n")
        etcd = self.client()
        lease = int(etcd.LeaseGrant(TTL=600)["ID"])
        for method, limit, fields, refusal in (
                ("Put", KEY_BYTES, lambda size: dict(key=b"k" * size), TOO_LARGE),
                ("Put", 3 * MIB // 2, lambda size: dict(key=b"k" * KEY_BYTES, value=bytes(size), prev_kv=True), TOO_LARGE),
                *((method, KEY_BYTES, lambda size: dict(key=b"k" * KEY_BYTES, range_end=b"l" * size), TOO_LARGE)
                  for method in ("Range", "RangeStream", "DeleteRange")),
                ("Txn", KEY_BYTES, lambda size: dict(compare=[dict(key=b"k" * size)]), TOO_LARGE),
                ("Txn", 128, lambda depth: nested_txn(depth, dict(request_put=dict(key=b"k"))), TOO_LARGE),
                ("Txn", 16384, lambda count: dict(success=[dict(request_put=dict(key=b"%d" % key)) for key in range(count)]), TOO_MANY_OPERATIONS),
                ("Lock", 4096, lambda size: dict(name=b"l" * size, lease=lease), TOO_LARGE),
                ("Campaign", MIB, lambda size: dict(name=b"e" * 4096, value=bytes(size), lease=lease), TOO_LARGE),
                ("LeaseGrant", 9 * 10**9, lambda ttl: dict(TTL=ttl), "OUT_OF_RANGE: etcdserver: too large lease TTL")):
            with self.subTest(method=method, limit=limit):
                outcomes = [outcome_of(begin(etcd, method, encoded(method, **fields(size)))) for size in (limit, limit + 1)]
                self.assertEqual(outcomes, ["ok", refusal])

    def test_kvctl(self):
        self.serve(keys=True)
        for limit, script in ((KEY_BYTES, "kvctl put $(text) v"), (KEY_BYTES, "kvctl get --prefix $(text)"),
                              (KEY_BYTES, "kvctl history $(text)"), (KEY_BYTES, "kvctl du $(text)"),
                              (3 * MIB // 2, "text | kvctl put k"), (4096, "kvctl lock $(text) true"),
                              (128, "(echo; seq -f 'put %g v' $size; echo; echo) | kvctl txn"),
                              (3650 * 86400, "kvctl lease grant $size"), (256, "kvctl role add $(text)")):
            with self.subTest(script):
                text = "text() { head -c $size /dev/zero | tr '\\0' k; }; export KVCTL_COMMAND_TIMEOUT=60s"
                self.sh(f"{text}; size={limit}; {script}")
                refused = self.attempt(f"{text}; size={limit + 1}; {script}")
                self.assertNotEqual(refused.returncode, 0)
                self.assertIn("87600h" if "lease" in script else str(limit), refused.stderr.decode()[-300:])

    def test_a_nested_json_transaction_is_answered_or_not_applied(self):
        self.serve()
        self.put("k", "29")
        for depth in range(30, 50):
            reply = self.call("kv/txn", nested_txn(depth, dict(request_put=dict(key=b64("k"), value=b64(str(depth)), prev_kv=True))))
            for _ in range(depth):
                self.assertEqual(reply.keys(), {"header", "succeeded", "responses"})
                reply, = reply["responses"][0].values()
            self.assertEqual(reply["prev_kv"]["value"], b64(str(depth - 1)))
        self.assertRegex(str(self.refusal("kv/txn", nested_txn(50, dict(request_put=dict(key=b64("k")))))), "400, 3, .*use gRPC")
        self.assertEqual(self.sh("kvctl get k --print-value-only"), "49\n")

    def test_long_lists_are_refused_before_they_are_decoded(self):
        # Freed memory in AddressSanitizer's quarantine would count as growth.
        self.env["ASAN_OPTIONS"] = self.env.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"
        self.serve()
        etcd, before = self.client(), peak_mib(self.nodes["n1"])
        for method, part, refusal in (("Txn", encoded("Txn", compare=[dict(key=b"a")]), TOO_MANY_OPERATIONS),
                                      ("MemberAdd", encoded("MemberAdd", peerURLs=[""]), TOO_LARGE),
                                      ("Put", b"\x7a\0", TOO_LARGE)):  # an unknown field
            self.assertEqual(outcome_of(begin(etcd, method, part * (2_000_000 // len(part)))), refusal)
        for name in ("compare", "unknown"):
            body = '{"%s":[%s]}' % (name, ",".join(itertools.repeat("{}", 10**6)))
            self.assertEqual(self.refusal("kv/txn", body), (400, 3, "etcdserver: too many operations in txn request"))
        self.assertLess(peak_mib(self.nodes["n1"]), before + 24)
