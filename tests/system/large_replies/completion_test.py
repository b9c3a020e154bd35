"""A reply that has begun is finished, since Go's client cannot recover from an error within it."""
import http.client
import json
import signal
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from etcd_api.fixture import EtcdCase, prefix, with_kvetcd
from etcd_api.grpc_client import PATHS, TYPES, Client
from harness.cluster import PATIENCE, wait_for
from harness.conditions import ADDRESS
from large_replies.fixture import PODS, BudgetCase, PausingRelay
from memory.etcd_load import under

CALL_SECONDS = 7  # The API waits so long for a node.


def call(client, method, **fields):
    """Returns the reply as a message, or an iterator for RangeStream."""
    request, reply = TYPES[method]
    begin = client.channel.unary_stream if method == "RangeStream" else client.channel.unary_unary
    return begin(PATHS[method][0], request.SerializeToString, reply.FromString)(request(**fields), timeout=5 * PATIENCE, metadata=client.metadata)


def merged(messages):
    whole = TYPES["Range"][1]()
    for message in messages:
        whole.MergeFrom(message.range_response)
    return whole


READS = {
    "Range": lambda client: call(client, "Range", **under(PODS)).kvs,
    "RangeStream": lambda client: merged(call(client, "RangeStream", **under(PODS))).kvs,
}


class PausedCalls:
    """Each call returns records. Its client pauses after the first bytes of the reply."""

    def __init__(self, case, port, calls, token=None):
        self.case, self.calls = case, {}
        pool = case.enterContext(ThreadPoolExecutor())
        for name, function in calls.items():
            relay = PausingRelay(case, port)
            client = Client(relay.port, token, host="127.0.0.1")
            case.addCleanup(client.channel.close)
            self.calls[name] = relay, pool.submit(function, client)
            relay.await_pause()

    def resume(self):
        for relay, _ in self.calls.values():
            relay.resume()

    def assert_all_return(self, records):
        self.resume()
        for name, (_, future) in self.calls.items():
            self.case.assertTrue(list(future.result()) == list(records), name)


class PodsCase(BudgetCase):
    def run_with_pods(self, *flags):
        self.run_within(256, *flags)
        self.fill(PODS, 20_000, 12)  # more than the buffers hold, and little enough to finish within a stop
        self.pods = self.read().kvs


class Member(PodsCase):
    def test_replies_finish_at_a_stop(self):
        self.run_with_pods()
        paused, watch = PausedCalls(self, self.ports["m1"], READS), self.begin_watch(self.etcd, key=b"other")
        self.nodes["m1"].send_signal(signal.SIGTERM)
        self.assertIn("server stopped", watch.next())
        paused.assert_all_return(self.pods)
        self.assertEqual(self.nodes["m1"].wait(PATIENCE), 0)

    def test_input_after_the_last_response_does_not_reset_the_connection(self):
        """The response fits into the server's socket, but not into the client's."""
        self.run_within(256)
        self.etcd.Put(key=b"key", value=bytes(9000))
        connection = self.enterContext(socket.socket())
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
        connection.settimeout(PATIENCE)
        connection.connect((ADDRESS, self.ports["m1"]))
        body = json.dumps(prefix("key"))
        connection.sendall(f"POST /v3/kv/range HTTP/1.1\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        self.eventually(f"ss -tnH state fin-wait-1 'sport = :{self.ports['m1']}' | grep .")
        time.sleep(1)  # The connection stays open for its unacknowledged output, although it is quiet.
        connection.sendall(b"\r\n")
        response = http.client.HTTPResponse(connection)
        response.begin()
        self.assertEqual(json.load(response)["count"], "1")
        self.eventually(f"! ss -tnHp 'sport = :{self.ports['m1']} and dport = :{connection.getsockname()[1]}' | grep users")

    def test_a_token_is_checked_once(self):
        self.run_with_pods("--auth-token=jwt,ttl=15s")
        self.etcd.UserAdd(name="root", password="pw")
        self.etcd.UserGrantRole(user="root", role="root")
        self.etcd.AuthEnable()
        root = self.etcd.log_in("root")
        delete = {"DeleteRange": lambda client: call(client, "DeleteRange", **under(PODS), prev_kv=True).prev_kvs}
        paused = PausedCalls(self, self.ports["m1"], READS | delete, root.token)
        wait_for(lambda: "invalid auth token" in root.attempt("Range", key=b"key"), self.logs)
        self.assertIn("invalid auth token", root.attempt("RangeStream", **under(PODS)))
        paused.assert_all_return(self.pods)

    def test_the_message_that_fills_a_limit_completes_a_range_stream(self):
        """Kubernetes reads no further."""
        self.run_within(256)
        for size in (100, 1000, 3000):
            keys = b"/%d/" % size
            for first in range(0, 600, 100):
                self.etcd.Txn(success=[dict(request_put=dict(key=keys + b"%03d" % each, value=bytes(size))) for each in range(first, first + 100)])
            for limit in range(1, 601):
                messages = list(call(self.etcd, "RangeStream", **under(keys), limit=limit))
                self.assertTrue(messages[-1].range_response.kvs and messages[-1].range_response.header.revision, (size, limit))
                self.assertTrue(merged(messages) == call(self.etcd, "Range", **under(keys), limit=limit), (size, limit))


class Kvetcd(EtcdCase):
    @with_kvetcd
    def test_replies_outwait_a_node_that_pauses(self):
        self.serve()
        self.sh(f"kvbench load --prefix {PODS.decode()} --keys 2000 --value-size 20000 --clients 8")
        pods = READS["Range"](self.client())
        paused = PausedCalls(self, self.ports["n1"], READS)
        self.nodes["n1"].send_signal(signal.SIGSTOP)
        paused.resume()
        time.sleep(CALL_SECONDS + 2)  # The request for the next page must time out.
        self.nodes["n1"].send_signal(signal.SIGCONT)
        paused.assert_all_return(pods)


class Long(PodsCase):
    def test_a_stuck_reader_keeps_its_reply_until_a_compaction(self):
        self.run_with_pods()
        by_age = {"sorted": lambda client: sorted(call(client, "Range", **under(PODS), sort_target="MOD", sort_order="ASCEND").kvs,
                                                  key=lambda record: record.key)}
        paused = PausedCalls(self, self.ports["m1"], READS | by_age)
        time.sleep(65)  # A reader counts as stuck after a minute.
        paused.assert_all_return(self.pods)
