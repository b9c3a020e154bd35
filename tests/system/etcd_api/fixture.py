"""A cluster whose nodes serve etcd's API, set up as deploy/ETCD.md says, and clients by JSON and by raw HTTP/2."""
import base64
import functools
import http.client
import json
import socket
import struct
import unittest
from contextlib import closing, suppress
from pathlib import Path

from harness.cluster import BUILD, PATIENCE, Cluster
from harness.conditions import ADDRESS, CONDITION, HOST, HOSTS
from harness.ports import reserve_ports

DEBIANS = BUILD / "etcd/usr/bin"  # the ctest fixture fetch_etcd unpacks etcd and etcdctl there
GIVE_UP_SECONDS = 0.05
ROOT_KEY = 'root-key = ".config/kvbus/kvctl.key"\n'


def preload(name):
    return str(BUILD / f"tests/system/libpreload_{name}.so")


def events_of(reply):
    return [f"{event.get('type', 'PUT')} {text_of(event['kv']['key'])}" for event in reply["events"]]


def revision_of(reply):
    return int(reply["header"]["revision"])


def b64(text):
    return base64.b64encode(text if isinstance(text, bytes) else text.encode()).decode()


def text_of(field):
    return base64.b64decode(field).decode()


def prefix(text):
    return {"key": b64(text), "range_end": b64(text[:-1] + chr(ord(text[-1]) + 1))}


def urls_at(port, scheme="http"):
    return ",".join(f"{scheme}://{host}:{port}" for host in HOSTS)


def figure_of(process, name):
    """Of /proc/PID/status."""
    lines = Path(f"/proc/{process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(name + ":"))


def with_kvetcd(test):
    """Runs a test of kvetcd's own behaviour, whose class otherwise has none."""
    @functools.wraps(test)
    def run(self):
        self.has_kvetcd = True
        test(self)
    return run


class EtcdCase(Cluster, unittest.TestCase):
    """Node NAME serves etcd's API at the port ports[NAME]. With `has_kvetcd`, the separate process NAME.etcd does."""
    has_kvetcd = False
    clients_wait_for_ready = False  # whether a gRPC call waits for a connection

    def setUp(self):
        self.enterContext(self)
        self.env["PATH"] += f":{DEBIANS}"
        self.ports = {}

    def needs_etcd(self):
        if self.attempt("command -v etcd && command -v etcdctl").returncode != 0:
            self.skipTest("no etcd; ctest -R fetch_etcd fetches it")

    def configure(self, count=1, keys=False, scheme="http", section="", settings=""):
        """Returns the names of the nodes. `settings` are kvd's own, `section` is [etcd]."""
        self.ports = {f"n{number}": reserve_ports(1) for number in range(1, count + 1)}
        places = [self.place(name) for name in self.ports]
        self.sh("kvctl keys create " + " ".join(places))
        if not keys:
            self.sh("rm -r n?/kvd.key .config; sed -i /require-keys/d n?/kvd.toml")
            self.env["KVCTL_ENDPOINTS"] = ",".join("tcp://" + place.partition("=")[2] for place in places)
        for name, port in self.ports.items():
            with (self.dir / name / "kvd.toml").open("a") as file:
                file.write(f'{settings}[etcd]\nlisten-client-urls = "{urls_at(port, scheme)}"\n{section}')
        self.env["ETCDCTL_ENDPOINTS"] = ",".join(f"{scheme}://{HOST}:{port}" for port in self.ports.values())
        return list(self.ports)

    def serve(self, count=1, keys=False, **options):
        names = self.configure(count, keys, **options)
        if keys:  # The API needs a user, which only a running cluster can add.
            self.start_all(names)
            self.sh("kvctl user add kvetcd; kvctl user grant-role kvetcd gateway; for n in n?; do cp kvetcd.key $n; done")
        if keys and self.has_kvetcd:
            for name in names:
                self.start_kvetcd(name)
            return
        for name in names if keys else ():
            self.kill(name)
        self.start_serving(names)

    def serve_with_users(self, count=1, **options):
        """Returns root's client."""
        self.serve(count, keys=True, **options)
        self.sh("kvctl user passwd root --interactive=false", b"pw\n")
        return self.client().log_in("root")

    def start_serving(self, names, *flags, **options):
        """Starts these configured nodes with their API. `flags` and `options` are for the process that serves it."""
        if self.has_kvetcd:
            self.start_all(names)
            for name in names:
                self.start_kvetcd(name, *flags, **options)
            return
        for name in names:
            config = self.dir / name / "kvd.toml"
            config.write_text("serve-etcd = true\n" + config.read_text().replace("serve-etcd = true\n", ""))
        self.start_all(names, *flags, **options)

    def api(self, name="n1"):
        """The name of the process that serves etcd's API for this node."""
        return f"{name}.etcd" if self.has_kvetcd else name

    def restart_api(self, *flags, name="n1"):
        self.kill(self.api(name))
        (self.start_kvetcd if self.has_kvetcd else self.start)(name, *flags)

    def leader(self):
        self.eventually("kvctl endpoint status --cluster")  # a new node tells its endpoint when it serves already
        nodes = json.loads(self.sh("kvctl endpoint status --cluster -w json"))
        return next(name for name in self.ports for node in nodes
                    if node["Status"]["leader"] == node["Status"]["header"]["member_id"]
                    and node["Endpoint"].rpartition("/")[2] in (self.dir / name / "kvd.toml").read_text().partition("listen-peer")[0])

    def give_up_elsewhere(self, node, attempt):
        """Under the condition `repeats`, runs attempt(OTHER) while another member is cut off. That call may take effect after its repeat."""
        if not CONDITION.repeats_calls:
            return
        if other := next((name for name in self.ports if name != node and name in self.links.groups), None):
            cuts = self.links.cut([other])
            attempt(other)
            self.links.heal(cuts)

    def client(self, node="n1", host=HOST):
        from etcd_api.grpc_client import Client  # Tests that use only JSON run without gRPC's packages.

        def first_attempt(other, token, method, fields):
            impatient = Client(self.ports[other], token)
            with impatient.channel:
                impatient.attempt(method, GIVE_UP_SECONDS, **fields)

        client = Client(self.ports[node], host=host, before_call=lambda *call: self.give_up_elsewhere(node, lambda other: first_attempt(other, *call)))
        client.wait_for_ready = self.clients_wait_for_ready
        self.addCleanup(client.channel.close)
        return client

    def begin_watch(self, client, **fields):
        stream = client.watch(**fields)
        self.assertEqual(stream.next().keys(), {"header", "created"})
        return stream

    def connect(self, node="n1"):
        connection = http.client.HTTPConnection(ADDRESS, self.ports[node], timeout=PATIENCE)
        self.addCleanup(connection.close)
        return connection

    def open(self, path, body, node="n1", connection=None, **headers):
        def post(connection):
            connection.request("POST", f"/v3/{path}", body if isinstance(body, str) else json.dumps(body), headers)
            return connection.getresponse()

        def first_attempt(other):
            with suppress(OSError), closing(http.client.HTTPConnection(ADDRESS, self.ports[other], timeout=GIVE_UP_SECONDS)) as connection:
                post(connection)

        self.give_up_elsewhere(node, first_attempt)
        return post(connection or self.connect(node))

    def status_and_reply(self, path, body, node="n1", **headers):
        """Closes its connection, because a long test makes more calls than a process has descriptors."""
        with closing(self.connect(node)) as connection:
            response = self.open(path, body, node, connection, **headers)
            return response.status, json.load(response)

    def call(self, path, body, **options):
        status, reply = self.status_and_reply(path, body, **options)
        self.assertEqual(status, 200, reply)
        return reply

    def refusal(self, path, body, **options):
        """Returns the HTTP status, the gRPC code and the text."""
        status, reply = self.status_and_reply(path, body, **options)
        return status, reply["code"], reply["error"]

    def put(self, key, value, **options):
        return int(self.call("kv/put", {"key": b64(key), "value": b64(value)}, **options)["header"]["revision"])

    def watch(self, *requests, **options):
        """Yields each result, or the error."""
        response = self.open("watch", "".join(map(json.dumps, requests)), **options)
        return (line.get("result", line) for line in map(json.loads, response))

    def raw(self, node="n1"):
        return self.enterContext(socket.create_connection((ADDRESS, self.ports[node]), PATIENCE))


class Http2:
    """Sends what no client would. It reads only when it is asked to, and gives no window."""
    DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
    END_STREAM, END_HEADERS = 1, 4

    def __init__(self, connection):
        self.connection, self.input, self.stream = connection, connection.makefile("rb"), -1
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(self.SETTINGS, 0, 0, b"")

    def write(self, frame):
        self.connection.sendall(frame)

    def send(self, kind, flags, stream, payload):
        self.write(struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload)

    def open(self, path, data=b"", flags=0, headers=()):
        self.stream += 2
        fields = {":method": "POST", ":path": path, "content-type": "application/grpc", **dict(headers)}
        block = b"".join(bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode() for name, value in fields.items())
        self.send(self.HEADERS, self.END_HEADERS, self.stream, block)
        self.send(self.DATA, flags, self.stream, data)

    def frames(self):
        """Yields kind, flags, stream and payload."""
        while head := self.input.read(9):
            yield *struct.unpack(">BBI", head[3:]), self.input.read(int.from_bytes(head[:3], "big"))

    def ping(self):
        """Returns when the server has read all before it."""
        self.send(self.PING, 0, 0, bytes(8))
        next(frame for frame in self.frames() if frame[0] == self.PING)


def grpc_message(payload):
    return struct.pack(">BI", 0, len(payload)) + payload
