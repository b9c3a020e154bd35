"""One client's calls wait or are refused, and other clients are served."""
from etcd_api.fixture import Http2, grpc_message
from harness.cluster import wait_for
from limits.fixture import MIB, TOO_MANY_REQUESTS, LimitsCase, begin, encoded, outcome_of

LARGE = dict(key=b"large/", range_end=b"large0")
LEAST_REPLY_MEMORY = 'max-reply-memory = "16MiB"\n'


class Sharing(LimitsCase):
    def serve_large(self, **options):
        self.serve(**options)
        self.sh("kvbench load --prefix large/ --keys 30 --value-size 100000 --clients 2")

    def test_a_burst_of_range_streams_is_answered(self):
        self.serve(section=LEAST_REPLY_MEMORY)
        self.put("k", "v")
        calls = [begin(etcd, "RangeStream", encoded("Range", key=b"k")) for etcd in [self.client() for _ in range(8)] * 50]
        self.assertEqual(set(map(outcome_of, calls)), {"ok"})

    def test_unread_range_streams(self):
        self.serve_large(section=LEAST_REPLY_MEMORY)
        self.unread_calls("RangeStream", [encoded("Range", **LARGE)] * 100)
        self.assert_serves_others()

    def test_unread_replies_to_large_requests(self):
        self.serve_large(section='max-reply-memory = "256MiB"\n')
        request = encoded("Txn", compare=[dict(key=b"k", target="VALUE", value=bytes(3 * MIB // 2))], failure=[dict(request_range=LARGE)])
        for _ in range(24):
            self.unread_calls("Txn", [request])
        self.assert_serves_others()

    def test_campaigns_with_large_values(self):
        self.serve()
        etcd = self.client()
        etcd.Campaign(name=b"e", lease=int(etcd.LeaseGrant(TTL=600)["ID"]))
        for _ in range(2):  # the second round needs what the first has given back
            calls = [begin(etcd, "Campaign", encoded("Campaign", name=b"e", value=bytes(MIB))) for _ in range(70)]
            def waiting():
                return int(self.sh("kvctl get --prefix e/ --count-only -w fields | grep Count").split()[-1]) - 1
            wait_for(lambda: sum(call.done() for call in calls) + waiting() == 70, lambda: "each campaign to wait or fail")
            self.assert_serves_others()
            self.assertEqual({outcome_of(call) for call in calls if call.done()}, {TOO_MANY_REQUESTS})
            self.assertEqual(waiting(), 11)
            etcd.DeleteRange(key=b"e/", range_end=b"e0")
            wait_for(lambda: all(call.done() for call in calls), lambda: "the campaigns to end")
            etcd.Campaign(name=b"e")

    def test_pipelined_keep_alives_are_all_answered(self):
        self.serve()
        lease = int(self.client().LeaseGrant(TTL=600)["ID"])
        connection = Http2(self.raw())
        connection.send(Http2.WINDOW_UPDATE, 0, 0, (1 << 30).to_bytes(4, "big"))
        for _ in range(200):
            connection.open("/etcdserverpb.Lease/LeaseKeepAlive", grpc_message(encoded("LeaseKeepAlive", ID=lease)) * 256, Http2.END_STREAM)
        self.assert_serves_others()
        replies, ended = 0, 0
        bodies = {}
        for kind, flags, stream, payload in connection.frames():
            if kind == Http2.DATA:
                bodies[stream] = bodies.get(stream, b"") + payload
            if kind == Http2.HEADERS and flags & Http2.END_STREAM:
                replies += bodies.get(stream, b"").count(encoded("LeaseKeepAlive", ID=lease)[1:])
                ended += 1
            if ended == 200:
                break
        self.assertEqual(replies, 200 * 256)
