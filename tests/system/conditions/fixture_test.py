"""The fixture imposes what the selected condition says. Small Python programs stand in for the members."""
import socket
import sys
import time

from harness.cluster import Cluster, ClusterCase, wait_for
from harness.conditions import ADDRESS, CONDITION
from harness.surroundings import OUTAGE_SECONDS


def python(script):
    return [sys.executable, "-uc", "import os, signal, socket, time\n" + script]


class Fixture(ClusterCase):
    """Only the tests of the selected condition are defined, since a skipped test fails a tier."""
    partitions = True

    def setUp(self):
        super().setUp()
        self.ports = {name: self.reserve_member_ports(name, 1) for name in "abc"}
        family = socket.AF_INET6 if ":" in ADDRESS else socket.AF_INET
        self.listeners = {name: self.enterContext(socket.create_server((ADDRESS, port), family=family)) for name, port in self.ports.items()}

    def connect(self, source, target, timeout=None):
        return self.spawn(source, python(f"socket.create_connection({ADDRESS, self.ports[target]}, {timeout})")).wait() == 0

    def seconds_for(self, statement):
        self.assertEqual(self.spawn("a", python(f"begun = time.monotonic()\n{statement}\nprint(time.monotonic() - begun)")).wait(), 0)
        return float(self.log("a").split()[-1])

    def test_a_partition_affects_only_its_links(self):
        self.links.cut(["a"], ["b"])
        self.assertEqual([self.connect("a", "b", 0.3), self.connect("b", "a", 0.3)], [False, False])
        self.assertEqual([self.connect("a", "c"), self.connect("client", "b")], [True, True])
        self.links.heal()
        self.assertTrue(self.connect("a", "b"))

    def test_a_one_way_partition_delivers_the_other_way(self):
        self.spawn("a", python(f"peer = socket.create_connection({ADDRESS, self.ports['b']}); peer.send(peer.recv(1)); print('echoed'); peer.recv(1)"))
        peer = self.enterContext(self.listeners["b"].accept()[0])
        self.links.cut(["a"], one_way=True)
        peer.send(b"x")
        self.wait_for_log("a", "echoed")
        self.assertRaises(BlockingIOError, peer.recv, 1, socket.MSG_DONTWAIT)
        self.links.heal()
        self.assertEqual(peer.recv(1), b"x")

    def test_there_are_no_other_addresses(self):
        self.assertEqual(tuple(self.sh("ip -j address show lo | jq -r '.[].addr_info[].local'").split()), CONDITION.addresses)

    if CONDITION.round_trip_ms:
        def test_a_handshake_takes_a_round_trip(self):
            self.assertGreaterEqual(self.seconds_for(f"socket.create_connection({ADDRESS, self.ports['b']})"), CONDITION.round_trip_ms / 1000)

    if CONDITION.flush_ms:
        def test_flushes_are_slow_and_stall(self):
            self.assertGreaterEqual(self.seconds_for("os.fsync(1)"), CONDITION.flush_ms / 1000)
            begun = time.monotonic()
            self.surroundings.begin_outage()
            self.seconds_for("os.fsync(1)")
            self.assertGreaterEqual(time.monotonic() - begun, OUTAGE_SECONDS)

    if CONDITION.loses_quorum:
        def test_an_outage_cuts_the_links_and_ends(self):
            begun = time.monotonic()
            self.surroundings.begin_outage()
            self.assertTrue(self.connect("b", "c"))
            self.assertGreaterEqual(time.monotonic() - begun, OUTAGE_SECONDS)

    if CONDITION.stops_whole_unit:
        def test_a_stop_reaches_the_children_and_must_succeed(self):
            self.spawn("a", ["bash", "-c", "trap : TERM; bash -c 'echo ready; exec sleep 1000'; exit 3"], "ready")
            self.assertRaisesRegex(AssertionError, "status 3", self.stop, "a")

    if CONDITION.memory_mib:
        def test_a_node_learns_its_limit(self):
            self.found(1)
            self.assertLess(int(self.sh("kvctl endpoint status -w json | jq '.[0].Status.memoryLimit'")), CONDITION.memory_mib << 20)

        def test_the_processes_of_a_member_share_the_limit(self):
            with self.assertRaisesRegex(AssertionError, "a was killed"), Cluster() as cluster:
                cluster.place("a")
                for name in ("a", "a.etcd"):
                    cluster.spawn(name, python(f"half = b'x' * {CONDITION.memory_mib << 19}; signal.pause()"))
                wait_for(cluster.nodes["a"].poll, lambda: "the kill")
