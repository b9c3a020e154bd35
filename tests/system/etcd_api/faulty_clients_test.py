"""Clients that are slow, many or wrong cost bounded memory, and the others are served."""
import ctypes
import json
import os
import random
import re
import socket
import struct
import unittest

from etcd_api.fixture import EtcdCase, Http2, b64, figure_of, grpc_message, prefix
from harness.cluster import IS_SANITIZED, wait_for
from harness.conditions import HOST
from kvd.fixture import fetch

RANGE, PUT, WATCH = "/etcdserverpb.KV/Range", "/etcdserverpb.KV/Put", "/etcdserverpb.Watch/Watch"
SNAPSHOT = "/etcdserverpb.Maintenance/Snapshot"
NODE_MIB = 32
PIDFD_GETFD = 438  # the system call, on all architectures


class Trouble(EtcdCase):
    def assert_memory_below(self, mib, figure="VmHWM", stored_bytes=0):
        """`mib` is for the API. A member also holds its node and the stored values."""
        if not self.has_kvetcd:
            mib += NODE_MIB + (stored_bytes >> 20)
        if not IS_SANITIZED:
            self.assertLess(figure_of(self.nodes[self.api()], figure) >> 10, mib)

    @unittest.skipUnless(os.geteuid() == 0, "taking another process's descriptor needs root")
    def test_a_closed_socket_that_another_process_still_holds(self):
        """Each reader of /proc/PID/fd holds it for a moment."""
        self.serve()
        pid, connection = self.nodes[self.api()].pid, Http2(self.raw())
        connection.ping()
        port = connection.connection.getsockname()[1]
        fd = int(re.search(rf"pid={pid},fd=(\d+)", self.sh(f"ss -tnHp 'dport = :{port}'"))[1])
        process = os.pidfd_open(pid)
        self.addCleanup(os.close, process)
        copy = ctypes.CDLL(None).syscall(PIDFD_GETFD, process, fd, 0)
        if copy < 0:
            self.skipTest("this container forbids pidfd_getfd")
        self.addCleanup(os.close, copy)
        name = os.readlink(f"/proc/self/fd/{copy}")
        connection.connection.shutdown(socket.SHUT_RDWR)
        self.eventually(f"! ls -l /proc/{pid}/fd | grep -F '{name}'")
        self.put("k", "v")

    def test_a_slow_watcher_misses_nothing_and_piles_nothing_up(self):
        self.serve()
        watch = self.watch({"create_request": prefix("w/")})
        next(watch)
        self.sh("kvbench load --prefix w/ --keys 900 --value-size 100000 --clients 8")
        last = self.put("w/last", "")
        revisions = []
        while last not in revisions:
            revisions += [int(event["kv"]["mod_revision"]) for event in next(watch)["events"]]
        self.assertEqual(revisions, list(range(2, last + 1)))
        self.assert_memory_below(80, stored_bytes=900 * 100_000)

    def test_many_watches_of_one_large_value(self):
        self.serve()
        watch = self.watch(*[{"create_request": {"key": b64("k")}}] * 300)
        for _ in range(300):
            next(watch)
        self.put("k", "v" * 500_000)
        self.assertEqual(sorted(int(next(watch).get("watch_id", 0)) for _ in range(300)), list(range(300)))
        self.assert_memory_below(150)

    def test_a_client_that_reads_nothing(self):
        self.serve()
        self.put("k", "v" * 1_000_000)
        client = Http2(self.raw())
        for _ in range(600):
            client.open(RANGE, grpc_message(b"\x0a\x01k"), Http2.END_STREAM)
        def metrics():
            return fetch(f"http://{HOST}:{self.ports['n1']}/metrics")[1]
        wait_for(lambda: re.search(r'(?m)^grpc_server_msg_received_total\{grpc_method="Range",.* 600$', metrics()), self.logs)
        self.assertEqual(self.call("kv/range", {"key": b64("k")})["count"], "1")
        self.assertRegex(metrics(), r'(?m)^grpc_server_handled_total\{grpc_code="ResourceExhausted",grpc_method="Range",.* 0$', "the reads wait")
        self.assert_memory_below(300)

    def test_snapshots_that_nobody_reads(self):
        self.start_serving(self.configure(), prefix=["env", f"TMPDIR={self.dir}/none"])
        def first_line():
            with self.open("maintenance/snapshot", {}) as response:
                return json.loads(response.readline())
        self.sh("kvbench load --keys 300 --value-size 100000 --clients 8")
        with self.raw() as connection:
            client = Http2(connection)
            def has_begun():
                client.open(SNAPSHOT, grpc_message(b""), Http2.END_STREAM)
                return next(kind == Http2.DATA for kind, flags, stream, _ in client.frames() if stream == client.stream
                            and (kind == Http2.DATA or kind == Http2.HEADERS and flags & Http2.END_STREAM))
            client.send(Http2.WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 20))
            wait_for(has_begun, self.logs)
            wait_for(has_begun, self.logs)
            self.assertEqual(first_line()["error"]["message"], "etcdserver: too many requests")
            self.assert_memory_below(50, "RssAnon", stored_bytes=300 * 100_000)
            client.input.close()
        wait_for(lambda: "result" in first_line(), self.logs)

    def test_streams_that_are_opened_and_forgotten(self):
        self.serve()
        client = Http2(self.raw())
        for _ in range(2000):
            client.open(PUT, struct.pack(">BI", 0, 2 << 20) + bytes(4000))
            client.open(WATCH, grpc_message(b"\x0a\x03\x0a\x01k"))
            if client.stream % 200 == 199:
                client.ping()
        self.put("k", "v")
        self.assert_memory_below(100)

    def test_garbage_ends_its_own_connection_at_most(self):
        self.serve()
        dice = random.Random(1)
        paths = [RANGE, PUT, WATCH, "/etcdserverpb.KV/Txn", "/etcdserverpb.Lease/LeaseKeepAlive", "/v3lockpb.Lock/Lock",
                 "/v3electionpb.Election/Observe", "/v3electionpb.Election/Proclaim", "/etcdserverpb.Maintenance/HashKV", "/no/Method"]
        def message(depth=3):
            fields = (bytes([number << 3, dice.randrange(4)]) if dice.random() < 0.4 or depth == 0
                      else bytes([number << 3 | 2, len(inner := message(depth - 1)[:127])]) + inner
                      for number in dice.choices(range(1, 8), k=dice.randrange(4)))
            return b"".join(fields)
        for _ in range(20):
            with self.raw() as connection:
                client = Http2(connection)
                for _ in range(100):
                    client.open(dice.choice(paths), grpc_message(message()) * dice.randrange(3), dice.randrange(2))
                client.ping()
                connection.sendall(dice.randbytes(100))
                client.input.close()
        self.put("k", "v")

    def test_more_connections_than_descriptors(self):
        self.start_serving(self.configure(), prefix=["prlimit", "--nofile=200"])
        early = self.connect()
        early.connect()
        idle = [socket.create_connection(("127.0.0.1", self.ports["n1"])) for _ in range(200)]
        wait_for(lambda: "raise the limit on open files" in self.log(self.api()), self.logs)
        early.request("POST", "/v3/kv/put", json.dumps({"key": b64("k")}))
        self.assertEqual(early.getresponse().status, 200)
        for connection in idle:
            connection.close()
        self.put("k", "v")


class KvetcdTrouble(Trouble):
    has_kvetcd = True
