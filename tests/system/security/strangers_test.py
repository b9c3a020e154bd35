"""What a client gets that has no key, the wrong one, a removed one, or no permission."""
import contextlib
import io
import random
import shutil
import socket
import subprocess
import tomllib
import unittest
import uuid
from pathlib import Path

import msgpack
import zmq
import zmq.auth
from zmq.utils.monitor import recv_monitor_message

from harness.cluster import PATIENCE, ClusterCase, read_line, wait_for
from security.fixture import add_alice
from security.namespaces import Namespaces, can_make_namespaces

SESSION = [0, 0, 0]
# One of each type, with whether a user without a role may make it.
REQUESTS = [
    ([1, *SESSION, b"k", b"v"], False), ([2, *SESSION, b"k"], False), ([3, b"k"], False), ([4], True), ([5], True),
    ([6, *SESSION, b"k", b"v"], False), ([7, *SESSION, b"k"], False), ([8, *SESSION, [], [[3, b"k"]]], False),
    ([8, *SESSION, [], [], [[1, b"k", b"v"]]], False), ([9, *SESSION, 77, 60_000], True), ([10, *SESSION, 1], False),
    ([11, *SESSION, 77], True), ([12, *SESSION, 1], False), ([13, 1, 1], False), ([14], False), ([28, *SESSION, 1, 2, 1, 1], False), ([15, b"k", b"", 1], False),
    ([15, b"k"], False), ([16, *SESSION, b"k", b"", 77], False), ([17], False), ([17, 1], False), ([18, 1, 0, 0], False),
    ([19, 2, 1], False), ([21, *SESSION, 8, "", "role"], False), ([22], True), ([22, 1], False), ([23, "root"], True),
    ([23, "root", b"", 1], False)]
STATUS, MEMBERS = [4], [5]
UNAUTHENTICATED, PERMISSION_DENIED = 33, 34


def packed(request):
    return msgpack.packb([1, request[0], 1, 0, *request[1:]])


def send_until_refused(dealer):
    """One request of each kind. libzmq takes no further ones once the node has refused a handshake."""
    with contextlib.suppress(zmq.Again):
        for request, _ in REQUESTS:
            dealer.send(packed(request), zmq.DONTWAIT)


def replies_at(dealer):
    while dealer.poll(0):
        yield from msgpack.Unpacker(io.BytesIO(dealer.recv()))


class StrangersCase(ClusterCase):
    def setUp(self):
        super().setUp()
        self.context = zmq.Context()
        self.addCleanup(self.context.destroy, 0)

    def key(self, path):
        return tomllib.loads((self.dir / path).read_text())

    def connect(self, key, url, identity=None, monitored=True):
        dealer = self.context.socket(zmq.DEALER)
        dealer.linger, dealer.rcvtimeo, dealer.sndtimeo = 0, PATIENCE * 1000, PATIENCE * 1000
        if key:
            dealer.curve_publickey, dealer.curve_secretkey, dealer.curve_serverkey = (
                key[name].encode() for name in ("public-key", "secret-key", "server-key"))
        if identity:
            dealer.routing_id = identity
        # The default address has the descriptor in it, which is reused before libzmq releases that address.
        events = dealer.get_monitor_socket(zmq.EVENT_DISCONNECTED, f"inproc://monitor-{uuid.uuid4()}")
        if not monitored:
            dealer.disable_monitor()  # libzmq's I/O thread waits for ever with an event that nobody can take
        events.rcvtimeo = PATIENCE * 1000
        self.addCleanup(events.close)
        self.addCleanup(dealer.close)
        self.addCleanup(lambda: dealer.closed or dealer.disable_monitor())
        dealer.connect(url)
        return dealer, events

    def status(self, name):
        return int(self.sh(f"kvctl endpoint status -w json | jq '.[0].Status.{name} // 0'"))

    def catch_up(self, url):
        """A linearizable read ends when that node has applied all that was acknowledged before."""
        root, _ = self.connect(self.key("n1/kvd.key") | {"server-key": self.key("eve.key")["server-key"]}, url)
        root.send(packed([3, b"k"]))
        self.assertEqual(msgpack.unpackb(root.recv())[3], 0)
        root.close()

    def gets_nothing(self, key, url):
        dealer, events = self.connect(key, url)
        send_until_refused(dealer)
        recv_monitor_message(events)
        self.assertFalse(dealer.poll(0))
        dealer.close()

    def meet_strangers(self):
        self.sh("kvctl lease grant 600 --id 1; kvctl put k hidden --lease 1; kvctl user add eve;"
                "kvctl keys create --dir other n1=127.0.0.1")
        eve, other = self.key("eve.key"), self.key("other/root.key")
        url = eve["endpoints"][0]
        host, _, port = url.removeprefix("tcp://").rpartition(":")
        peer_url = f"tcp://{host}:{int(port) + 1}"

        self.catch_up(url)
        dealer, events = self.connect(eve, url)
        for request, is_allowed in REQUESTS:
            dealer.send(packed(request))
            reply = dealer.recv()
            self.assertEqual(msgpack.unpackb(reply)[3], 0 if is_allowed else PERMISSION_DENIED, (request, reply))
            self.assertNotIn(b"hidden", reply)
        self.gets_nothing(eve, peer_url)

        early, early_events = self.connect(eve, url)
        early.send(packed(STATUS))
        early.recv()
        self.sh("kvctl user delete eve")
        # Her node may be a follower that has yet to apply that. It then tells of itself, and of nothing else.
        send_until_refused(early)
        self.catch_up(url)
        for connection, its_events in ((dealer, events), (early, early_events)):
            send_until_refused(connection)
            recv_monitor_message(its_events)
        for reply in replies_at(early):
            self.assertIn(reply[3], (UNAUTHENTICATED, 0 if [reply[1]] in (STATUS, MEMBERS) else PERMISSION_DENIED), reply)
        for reply in replies_at(dealer):
            self.assertEqual(reply[3], UNAUTHENTICATED, reply)
        early.close()
        dealer.close()

        frames = self.status("badPeerFrames"), self.status("badClientFrames")
        for key in (None, other, other | {"server-key": eve["server-key"]}, eve):
            for target in (url, peer_url):
                self.gets_nothing(key, target)
        greeting = b"\xff" + bytes(8) + b"\x7f\x03\x01" + b"CURVE".ljust(52, b"\0")
        dice = random.Random(1)
        for start in (b"", b"\x01\x00", greeting, greeting + b"\x06" + (1 << 20).to_bytes(8, "big")):
            for number in (int(port), int(port) + 1):
                with socket.create_connection((host, number), timeout=PATIENCE) as raw:
                    raw.sendall(start + dice.randbytes(300))
                    told = b""
                    try:
                        while part := raw.recv(4096):
                            told += part
                    except ConnectionResetError:
                        pass
                    self.assertLessEqual(len(told), len(greeting))
        self.assertEqual((self.status("badPeerFrames"), self.status("badClientFrames")), frames, "no frame came through")
        self.assertGreaterEqual(self.status("refusedConnections"), 5)
        self.assertEqual(self.sh("kvctl get '' --prefix"), "k\nhidden\n")


class OnLoopback(StrangersCase):
    def test_every_kind_of_request(self):
        self.found(1)
        self.meet_strangers()

    def test_the_example_of_the_protocol(self):
        self.found(1)
        add_alice(self)
        self.sh("kvctl put app/greeting hello")
        example = Path(__file__).with_name("example.py")
        self.assertEqual(self.sh(f"/usr/bin/python3 {example} alice.key"), "hello\n")
        page = (Path(__file__).parents[3] / "src/wire/PROTOCOL.md").read_text()
        self.assertIn(example.read_text().partition("import zmq\n\n")[2], page)
        self.assertEqual(zmq.auth.load_certificate(self.dir / "alice.key")[1].decode(), self.key("alice.key")["secret-key"])

    def test_a_claimed_identity_gets_no_replies_of_another_user(self):
        self.found(1)
        add_alice(self)
        self.sh("kvctl user add eve")
        alice, eve = self.key("alice.key"), self.key("eve.key")
        watching, _ = self.connect(alice, alice["endpoints"][0], b"worker")
        watching.send(msgpack.packb([1, 15, 1, 60_000, b"app/k", b"", 2]))
        wait_for(lambda: self.status("watches") == 1, self.logs)
        twin, _ = self.connect(eve, eve["endpoints"][0], b"worker")
        twin.send(packed([5]))
        twin.recv()
        watching.close()
        self.sh("kvctl put app/k hidden")
        twin.send(packed([5]))
        self.assertNotIn(b"hidden", twin.recv())

    def test_thousands_of_refusals_end_no_node(self):
        """libzmq's issue 939: a ZAP handler that refused many ended in an assertion."""
        self.found(1)
        self.sh("kvctl user add eve; kvctl user delete eve")
        eve = self.key("eve.key")
        for _ in range(10):
            before = self.status("refusedConnections")
            dealers = [self.connect(eve, eve["endpoints"][0], monitored=False) for _ in range(100)]
            for dealer, _ in dealers[::2]:
                dealer.close()
            wait_for(lambda: self.status("refusedConnections") >= before + 50, self.logs)
            for dealer, events in dealers:
                dealer.close()
                events.close()
        self.assertLess(self.log("n1").count('"action":"connect"'), self.status("refusedConnections") / 2)


@unittest.skipUnless(can_make_namespaces() and shutil.which("tcpdump"), "it takes root, iproute2 and tcpdump")
class OnANetwork(StrangersCase):
    def capture(self, path):
        tcpdump = subprocess.Popen(["tcpdump", "-Z", "root", "--immediate-mode", "-U", "-i", "any", "-w", self.dir / path,
                                    "--snapshot-length=8000", "--buffer-size=100000"],  # KiB: room for 12,000 packets
                                   stderr=subprocess.PIPE, bufsize=0, env=self.env)
        self.enterContext(tcpdump)
        self.addCleanup(tcpdump.terminate)
        while b"listening on" not in read_line(tcpdump.stderr):
            pass
        return tcpdump

    def test_three_commands_and_nothing_to_read(self):
        network = self.enterContext(Namespaces(3))
        tcpdump = self.capture("packets")
        self.sh("kvctl keys create n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3")
        for number in (1, 2, 3):
            self.start(f"n{number}", prefix=network.on(number), wait=False)
        self.assertEqual(self.sh("kvctl --dial-timeout 30s put canary-key canary-value"), "OK\n")
        self.sh("kvctl get canary-key; kvctl snapshot save b.kvb; kvctl del canary-key")
        self.meet_strangers()
        self.assertNotIn("open to the network", self.logs())

        # A node without keys warns, and shows that the capture would have seen it.
        (self.dir / "open").mkdir()
        (self.dir / "open/kvd.toml").write_text('listen-client = "tcp://10.0.0.1:5000"\n')
        self.start("open", prefix=network.on(1))
        self.assertIn("is open to the network without keys", self.log("open"))
        self.says("kvctl --endpoints 10.0.0.1:5000 endpoint health", 0, "open to the network without keys")
        self.sh("kvctl --endpoints 10.0.0.1:5000 put readable-key readable-value")
        wait_for(lambda: b"readable-value" in (self.dir / "packets").read_bytes(), lambda: "the capture")
        tcpdump.terminate()
        self.assertIn(b"\n0 packets dropped by kernel", tcpdump.stderr.read())
        packets = (self.dir / "packets").read_bytes()
        print(f"{len(packets)} bytes captured")
        for text in (b"canary", b"hidden"):
            self.assertNotIn(text, packets)
