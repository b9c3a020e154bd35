"""2,000 idle connections, and 200 a second that never finish their handshake, at the port of the test's own leader.

KVBUS_TEST_SECONDS is the length of the flood, 60 by default.
"""
import json
import os
import resource
import select
import socket
import statistics
import subprocess
import time
from collections import deque

import msgpack
import zmq

from security.fixture import add_alice
from security.strangers_test import StrangersCase

SECONDS = int(os.environ.get("KVBUS_TEST_SECONDS", 60))
IDLE, EACH_SECOND = 2000, 200


class Flood(StrangersCase):
    def load(self, seconds):
        """Of the other clients: a run of 2,000 puts a second, again and again."""
        command = f"exec kvbench put --key-file alice.key --prefix app/ --keys 1000 --rate 2000 --seconds 5 --warmup 0 --runs {seconds // 5} --json"
        return self.enterContext(subprocess.Popen(["bash", "-c", command], stdout=subprocess.PIPE, cwd=self.dir, env=self.env))

    def p99_of(self, load):
        runs = [json.loads(line) for line in load.communicate()[0].splitlines()]
        self.assertEqual((load.returncode, sum(run["errors"] for run in runs)), (0, 0))
        return statistics.median(run["p99_us"] for run in runs) / 1000

    def first_words(self, key):
        """A greeting and a true HELLO, which costs the node the most that a stranger can make it pay."""
        with socket.create_server(("127.0.0.1", 0)) as server:
            dealer, _ = self.connect(key, f"tcp://127.0.0.1:{server.getsockname()[1]}", monitored=False)
            with server.accept()[0] as connection:
                connection.sendall(b"\xff" + bytes(8) + b"\x7f\x03\x01" + b"CURVE".ljust(52, b"\0"))
                words = connection.recv(64 + 202, socket.MSG_WAITALL)
            dealer.close()
        return words

    def memory(self, name):
        with open(f"/proc/{self.nodes[name].pid}/statm") as file:
            return int(file.read().split()[1]) * resource.getpagesize() >> 20

    def terms(self):
        return self.sh("kvctl endpoint status -w json | jq -c '[.[].Status.raftTerm]'")

    def test_others_go_on(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        self.context.set(zmq.MAX_SOCKETS, 4 * IDLE)
        self.found(3, "--history-bytes=1MiB")
        add_alice(self)
        self.sh("kvctl move-leader n1")
        key = self.key("alice.key")
        url = key["endpoints"][0]
        quiet = self.p99_of(self.load(max(15, SECONDS // 2)))
        terms, memory = self.terms(), [self.memory("n1")]

        for _ in range(IDLE):
            dealer, _ = self.connect(key, url, monitored=False)
            dealer.send(msgpack.packb([1, 5, 1, 0]))
            dealer.recv()
        words = self.first_words(key)
        load, strangers, made, begun = self.load(SECONDS), deque(maxlen=5 * EACH_SECOND), 0, time.monotonic()
        while load.poll() is None:
            select.select([], [], [], max(0, begun + made / EACH_SECOND - time.monotonic()))
            if len(strangers) == strangers.maxlen:
                strangers.popleft().close()  # the node has closed it two seconds ago
            strangers.append(socket.create_connection(("127.0.0.1", int(url.rpartition(":")[2]))))
            strangers[-1].sendall(words[:(0, 30, len(words), len(words))[made % 4]])
            made += 1
            if made % (10 * EACH_SECOND) == 0:
                memory.append(self.memory("n1"))
        flooded = self.p99_of(load)
        for stranger in strangers:
            stranger.close()

        print(f"{made} handshakes begun; p99 {quiet:.2f} ms before and {flooded:.2f} ms meanwhile; MiB each 10 s: {memory}")
        self.assertGreaterEqual(made, SECONDS * EACH_SECOND)
        self.assertEqual(self.terms(), terms)
        self.assertLessEqual(flooded, 2 * quiet)
        self.assertLess(memory[-1], memory[1] + 32)
