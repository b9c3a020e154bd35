"""Streams that require a leader outlast short interruptions, and end after long ones."""
import signal
import time

from overload.fixture import NAMES, OverloadCase, is_witness


class Interruptions(OverloadCase):
    def open_streams(self):
        self.start_cluster()
        client = self.strict_client(self.follower)
        self.lease = int(client.LeaseGrant(TTL=600)["ID"])
        self.watch, self.renewals = client.watch(key=b"k"), client.stream("LeaseKeepAlive")
        self.addCleanup(self.watch.close)
        self.addCleanup(self.renewals.close)
        self.assertTrue(self.watch.next()["created"])
        self.check_streams()

    def check_streams(self):
        other = [name for name in self.others if not is_witness(name)][-1]
        self.eventually(f"etcdctl --endpoints {self.endpoint(other)} put k v")
        self.assertIn("events", self.watch.next())
        self.assertIn("TTL", self.renewals.send(ID=self.lease).next())

    def test_streams_outlast_their_members_pause_and_short_cuts(self):
        self.open_streams()
        self.nodes[self.follower].send_signal(signal.SIGSTOP)
        time.sleep(7)  # longer than the six election timeouts that a stream may be without a leader
        self.nodes[self.follower].send_signal(signal.SIGCONT)
        self.check_streams()
        for seconds in (0.8, 2.3):
            self.links.cut([self.follower])
            self.renewals.send(ID=self.lease)
            time.sleep(seconds)  # the length of the cut
            self.links.heal()
            self.assertIn("TTL", self.renewals.next())
            self.check_streams()

    def test_streams_outlast_a_restart_of_all_other_members(self):
        self.open_streams()
        for name in self.others:
            self.kill(name)
        for name in self.others:
            self.run_member(name, wait=False)
        self.check_streams()

    def test_a_long_cut_ends_them_and_a_lease_at_risk_ends_its_stream_sooner(self):
        self.open_streams()
        client = self.strict_client(self.follower)
        short_lease, short_renewals = int(client.LeaseGrant(TTL=3)["ID"]), client.stream("LeaseKeepAlive")
        self.addCleanup(short_renewals.close)
        self.assertIn("TTL", short_renewals.send(ID=short_lease).next())
        self.links.cut([self.follower])
        # Go's client takes "no leader" for the end of its leases, and tries another member after this error.
        self.assertEqual(short_renewals.send(ID=short_lease).next(), "UNAVAILABLE: etcdserver: request timed out")
        self.assertEqual(self.watch.next(), "UNAVAILABLE: etcdserver: no leader")
        self.assertEqual(self.renewals.next(), "UNAVAILABLE: etcdserver: no leader")

    def test_etcdctl_watches_through_a_rolling_restart(self):
        self.start_cluster()
        everywhere = "etcdctl --endpoints " + ",".join(self.endpoint(name) for name in NAMES if not is_witness(name))
        self.background("watcher", f"{everywhere} watch --prefix key --rev 1")
        for turn, name in enumerate(2 * NAMES):
            self.stop(name)
            self.run_member(name)
            self.eventually(f"{everywhere} put key{turn} v")
            self.wait_for_log("watcher", f"key{turn}")
