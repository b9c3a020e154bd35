"""Healthy nodes drop no frames between each other."""
import json
import signal

import msgpack
import zmq

from etcd_api.fixture import EtcdCase
from harness.cluster import PATIENCE


class Crowd(EtcdCase):
    def check_burst(self, clients, value):
        """The leader finds all that its followers have forwarded at once."""
        self.start_all(self.configure(3), "--election-timeout=3s")
        leader, endpoints = self.nodes[self.leader()], self.env["KVCTL_ENDPOINTS"].split(",")
        context = self.enterContext(zmq.Context())
        sockets = [self.enterContext(context.socket(zmq.REQ)) for _ in range(clients)]
        for number, socket in enumerate(sockets):
            socket.rcvtimeo, socket.linger = PATIENCE * 1000, 0
            socket.connect(endpoints[number % 3])
        for sequence in (1, 2, 3):
            leader.send_signal(signal.SIGSTOP)
            for number, socket in enumerate(sockets):
                socket.send(msgpack.packb([1, 1, 1, PATIENCE * 1000, number + 1, sequence, sequence, b"k", value]))
            leader.send_signal(signal.SIGCONT)
            self.assertEqual({msgpack.unpackb(socket.recv())[3] for socket in sockets}, {0})
        self.assertEqual([node["Status"]["peerFramesDropped"] for node in json.loads(self.sh("kvctl endpoint status -w json"))], [0, 0, 0])

    def test_many_clients(self):
        self.check_burst(450, b"v")

    def test_large_values(self):
        self.check_burst(450, bytes(64 << 10))
