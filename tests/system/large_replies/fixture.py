"""A member of kvbus-etcd within a memory budget, and clients that stop reading."""
import socket
import threading
from contextlib import suppress

from etcd_api.fixture import figure_of
from etcd_api.grpc_client import PATHS, TYPES, Client
from etcd_member.fixture import MemberCase
from harness.cluster import IS_SANITIZED, PATIENCE
from harness.conditions import ADDRESS, HOST
from memory.etcd_load import MB, OK, Load, start, under

PODS = b"/registry/pods/"


class PausingRelay:
    """Carries one connection, and stops reading from the server after `passed` bytes until resume() is called."""

    def __init__(self, case, port, passed=100_000):
        self.listener = case.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.server = case.enterContext(socket.create_connection((ADDRESS, port)))
        self.port, self.paused, self.resumed = self.listener.getsockname()[1], threading.Event(), threading.Event()
        case.addCleanup(self.resume)
        threading.Thread(target=self.run, args=[passed], daemon=True).start()

    def run(self, passed):
        with self.listener.accept()[0] as client:
            threading.Thread(target=self.copy, args=[client, self.server, float("inf")], daemon=True).start()
            self.copy(self.server, client, passed)

    def copy(self, source, target, left):
        with suppress(OSError):
            while data := source.recv(1 << 16):
                target.sendall(data)
                left -= len(data)
                if left < 0:
                    self.paused.set()
                    self.resumed.wait()
            target.shutdown(socket.SHUT_WR)

    def await_pause(self):
        assert self.paused.wait(PATIENCE), "the reply has not begun"

    def resume(self):
        self.resumed.set()


class BudgetCase(MemberCase):
    def run_within(self, mebibytes, *flags):
        self.budget = mebibytes
        self.env["KVD_MEMORY_BUDGET"] = f"{mebibytes}MiB"
        self.env["KVCTL_ENDPOINTS"] = f"ipc://{self.dir}/m1.etcd/kvbus.run/root"
        self.run_member("m1", *flags)
        self.load = Load(HOST, self.ports["m1"])
        self.etcd = self.load.client
        self.addCleanup(self.etcd.channel.close)

    def fill(self, prefix, size, megabytes):
        self.assertEqual(self.load.fill(prefix, size, megabytes * MB), OK)

    def fill_history(self):
        """Overwrites one key until the quota has compacted the history."""
        while not self.metric("m1", "kvbus_compacted_revision"):
            for _ in range(10):
                self.assertEqual(self.load.write("history", [b"/busy"], MB), OK)

    def compact(self):
        revision = int(self.etcd.Put(key=b"/busy")["header"]["revision"])
        self.etcd.Compact(revision=revision)
        self.await_metric("m1", "kvbus_compacted_revision", lambda compacted: compacted == revision)
        self.await_metric("m1", "kvbus_history_bytes", lambda size: size < MB)

    def read(self, prefix=PODS):
        return start(self.etcd, "Range", **under(prefix)).result()

    def slow_client(self):
        relay = PausingRelay(self, self.ports["m1"])
        client = Client(relay.port, host="127.0.0.1")
        self.addCleanup(client.channel.close)
        return relay, client

    def open_watches(self, client, *requests):
        """Returns the stream's replies as messages, once all watches are created."""
        request, reply = TYPES["Watch"]
        replies = client.channel.stream_stream(PATHS["Watch"][0], request.SerializeToString, reply.FromString)(
            iter([request(create_request=each) for each in requests]), timeout=5 * PATIENCE)
        self.assertEqual([next(replies).created for _ in requests], [True] * len(requests))
        return replies

    def mib(self, figure):
        return figure_of(self.nodes["m1"], figure) >> 10

    def assert_within_budget(self):
        print(f"{self.id().rpartition('.')[2]}: {self.mib('VmHWM')} of {self.budget} MiB", flush=True)
        if not IS_SANITIZED:
            self.assertLess(self.mib("VmHWM"), self.budget)

    def delete_under_watches_and_revert(self, prefix):
        """Each of three watches wants the previous values, as kube-apiserver's do."""
        before = self.read(prefix)
        with self.load.connections(3) as clients:
            watches = [self.open_watches(client, dict(under(prefix), prev_kv=True)) for client in clients]
            self.etcd.DeleteRange(**under(prefix))
            for replies in watches:
                self.assertTrue([event.prev_kv for event in next(replies).events] == list(before.kvs))
        self.assert_within_budget()
        self.sh(f"kvctl revert --prefix {prefix.decode()} --rev {before.header.revision} --in-parts --yes")
        self.assertTrue([(each.key, each.value) for each in self.read(prefix).kvs] == [(each.key, each.value) for each in before.kvs])
        self.assert_within_budget()
