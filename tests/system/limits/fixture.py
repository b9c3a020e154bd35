"""Clients that go up to the limits of etcd's API and of the console."""
import json
import socket
from pathlib import Path
from urllib.parse import urlsplit

from console.fixture import ConsoleCase, start_console
from etcd_api.fixture import EtcdCase, Http2, figure_of, grpc_message
from etcd_api.grpc_client import PATHS, TYPES, failure_of
from harness.cluster import PATIENCE

KEY_BYTES, MIB = 32 << 10, 1 << 20
TOO_MANY_REQUESTS = "RESOURCE_EXHAUSTED: etcdserver: too many requests"


def encoded(method, **fields):
    return TYPES[method][0](**fields).SerializeToString()


def begin(client, method, request):
    """Returns the future of a call with an encoded request."""
    return client.channel.unary_unary(PATHS[method][0]).future(request, timeout=5 * PATIENCE)


def outcome_of(future):
    return failure_of(future) if future.exception() else "ok"


def cpu_seconds(process):
    """Of all threads."""
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{process.pid}/task").glob("*/schedstat")) / 1e9


def peak_mib(process):
    return figure_of(process, "VmHWM") >> 10


class LimitsCase(EtcdCase):
    def unread_calls(self, method, requests, flags=Http2.END_STREAM, framed=grpc_message):
        """Sends them on a new connection that takes no replies, and returns that connection once the server has them."""
        connection = Http2(self.raw())
        connection.ping()
        connection.send(Http2.SETTINGS, 1, 0, b"")  # acknowledges the server's wide windows
        for request in requests:
            body = framed(request)
            connection.open(PATHS[method][0])
            for start in range(0, len(body), 16384):
                connection.send(Http2.DATA, flags * (start + 16384 >= len(body)), connection.stream, body[start:start + 16384])
        connection.ping()
        return connection

    def assert_serves_others(self):
        other = self.client()
        lease = int(other.LeaseGrant(TTL=600)["ID"])
        other.Put(key=b"other", value=bytes(100_000))
        self.assertEqual(other.RangeStream(key=b"other")["range_response"]["count"], "1")
        self.assertEqual(other.LeaseKeepAlive(ID=lease)["TTL"], "600")
        self.assertEqual(other.Lock(name=b"free", lease=lease)["key"], other.Observe(name=b"free")["kv"]["key"])
        other.LeaseRevoke(ID=lease)


class ConsoleLimitsCase(ConsoleCase):
    def setUp(self):
        super().setUp()
        self.env["KVCTL_COMMAND_TIMEOUT"] = f"{PATIENCE}s"
        self.found_cluster(1)

    def open_console(self):
        self.address = urlsplit(start_console(self))

    def send(self, request):
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.address.port), PATIENCE))
        connection.sendall(request)
        return connection

    def exchange(self, request):
        """Returns the status and the body of the response."""
        with self.send(request) as connection, connection.makefile("rb") as response:
            head, _, body = response.read().partition(b"\r\n\r\n")
        return int(head.split()[1]), body

    def head(self, call, field):
        host = self.address.netloc
        return f"POST /api/{call} HTTP/1.1\r\nHost: {host}\r\nOrigin: http://{host}\r\n{field}\r\n\r\n".encode()

    def post(self, call, arguments, size=0):
        body = f"{self.address.fragment}\n{json.dumps(arguments)}".ljust(size).encode()
        return self.exchange(self.head(call, f"Content-Length: {len(body)}") + body)
