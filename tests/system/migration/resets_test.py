"""A firewall resets the idle connection, whose orderly end is to prove that etcd has stopped."""
import select
import shutil
import signal
import socket
import struct
import threading
import unittest
from contextlib import suppress

from harness.cluster import wait_for
from migration.fixture import FINISHED, MigrationCase
from security.namespaces import Namespaces, can_make_namespaces


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


class ResettingProxy(threading.Thread):
    """Relays the port "proxy" to m1. It reads the cutover's log before it relays anything, and so acts at an exact step."""

    def __init__(self, case, resets_at_fence=False, resets_at_end=False):
        super().__init__()
        self.case, self.resets_at_fence, self.resets_at_end = case, resets_at_fence, resets_at_end
        self.listener = socket.create_server(("127.0.0.1", case.port_of("proxy")))
        self.other_end, self.stopping = {}, threading.Event()
        self.last_accepted = {}  # by the number of surveys
        self.start()
        case.addCleanup(self.finish)

    def finish(self):
        self.stopping.set()
        self.join()

    def run(self):
        while not self.stopping.is_set():
            for ready in select.select([self.listener, *self.other_end], [], [], 0.05)[0]:
                if self.resets_at_fence and "blocking writes" in self.case.log("cutover"):
                    self.resets_at_fence = False
                    self.end(self.last_accepted[self.surveys() - 1], reset)
                if ready is self.listener:
                    self.accept()
                elif ready in self.other_end:
                    self.relay(ready)
        for each in (self.listener, *self.other_end):
            each.close()

    def accept(self):
        client = self.listener.accept()[0]
        try:
            server = socket.create_connection(("127.0.0.1", self.case.port_of("m1")))
        except OSError:
            return reset(client)
        self.other_end |= {client: server, server: client}
        self.last_accepted[self.surveys()] = client

    def surveys(self):
        """The cutover opens the idle connection just before it logs this line."""
        return self.case.log("cutover").count("etcd's member m1: voter")

    def relay(self, source):
        with suppress(OSError):
            if data := source.recv(1 << 16):
                return self.other_end[source].sendall(data)
        self.end(source, reset if self.resets_at_end else socket.socket.close)

    def end(self, connection, close):
        for each in (self.other_end[connection], connection):
            del self.other_end[each]
            close(each)


class Resets(MigrationCase):
    def cut_over_through(self, **resets):
        self.start_etcd(1, f"--advertise-client-urls={self.url('proxy')}")
        self.start_kvbus()
        self.put("first", "key", node="m1")
        proxy = ResettingProxy(self, **resets)
        self.spawn("cutover", ["kvbus-migrate", f"--from={self.url('proxy')}", "--to=m1.etcd", "--cutover", "--timeout=1h",
                               "--stop-etcd", f"kill -KILL {self.nodes['e1'].pid}"])
        return proxy

    def test_a_connection_that_is_reset_before_the_stop_is_replaced(self):
        proxy = self.cut_over_through(resets_at_fence=True)
        self.await_exit("cutover", 0, FINISHED)
        self.assertFalse(proxy.resets_at_fence)
        self.put("second", "key", node="m1")

    def test_a_reset_in_place_of_the_orderly_end_proves_nothing_and_ends_the_wait(self):
        proxy = self.cut_over_through(resets_at_end=True)
        self.await_exit("cutover", 1, "the stop of m1 cannot be proved")
        self.says(self.natively("put key value"), 4, "takes no other writes")
        proxy.finish()
        self.assertIn("--open-without-etcd", self.log("cutover"))
        self.sh(self.migrate("--open-without-etcd"))
        self.put("second", "key", node="m1")

    @unittest.skipUnless(can_make_namespaces() and shutil.which("nft", path="/usr/sbin"), "a firewall needs root and nftables")
    def test_a_reset_after_the_orderly_end_does_not_undo_the_proof(self):
        self.enterContext(Namespaces(0))
        self.start_both()
        self.await_stop_request()
        port = self.port_of("m1")
        self.sh("nft -f -", f"table inet wall {{ chain input {{ type filter hook input priority 0; tcp dport {port} reject with tcp reset; }}; }}".encode())
        self.stays_closed("m1 listens at")
        self.nodes["cutover"].send_signal(signal.SIGSTOP)  # It sees the FIN only after the reset of its acknowledgement.
        self.assertIn(f":{port}", self.sh(f"ss -Htn state established dport = :{port}"))
        self.kill("e1")
        wait_for(lambda: "kvbus-migrate" not in self.sh(f"ss -Htnp dport = :{port}"), lambda: self.sh("ss -tnp"))
        self.sh("nft delete table inet wall")
        self.nodes["cutover"].send_signal(signal.SIGCONT)
        self.await_exit("cutover", 0, FINISHED)
