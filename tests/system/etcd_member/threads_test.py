"""Several API threads behave as one server, and streams learn of a lost leader at once."""
import re
import signal
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from etcd_api.fixture import revision_of
from etcd_member.fixture import MemberCase

THREADS = 4


class Threads(MemberCase):
    def connect_to_each_thread(self, *flags):
        self.bootstrap(["m1"], f"--api-threads={THREADS}", *flags)
        clients = [self.client("m1") for _ in range(THREADS)]
        for client in clients:
            client.Status()
        return clients

    def test_each_thread_serves_and_all_share_their_counts(self):
        clients = self.connect_to_each_thread()
        watches = [client.watch(key=b"key") for client in clients]
        for watch in watches:
            self.assertTrue(watch.next()["created"])
        with ThreadPoolExecutor(THREADS) as pool:
            written = sorted(pool.map(lambda client: revision_of(client.Put(key=b"key", value=bytes(5000))), clients * 25))
        for watch in watches:
            seen = []
            while len(seen) < len(written):
                seen += [int(event["kv"]["mod_revision"]) for event in watch.next()["events"]]
            self.assertEqual(seen, written)
        self.assertEqual(self.metric("m1", 'grpc_server_started_total{grpc_method="Put".*'), len(written))
        self.assertEqual(self.metric("m1", "etcd_debugging_mvcc_watcher_total"), THREADS)
        names = [path.read_text() for path in Path(f"/proc/{self.nodes['m1'].pid}/task").glob("*/comm")]
        self.assertEqual((names.count("api\n"), names.count("kvbus-client\n")), (THREADS, 0))
        self.stop("m1")
        self.assertEqual({watch.next().partition(":")[0] for watch in watches}, {"UNAVAILABLE"})

    def wake_ups(self):
        tasks = Path(f"/proc/{self.nodes['m1'].pid}/task").iterdir()
        statuses = {task.name: (task / "status").read_text() for task in tasks}
        return Counter({task: int(re.search(r"\nvoluntary_ctxt_switches:\s*(\d+)", status)[1])
                        for task, status in statuses.items() if status.startswith("Name:\tapi\n")})

    def test_connections_are_spread_over_the_threads(self):
        serving = set()
        for client in self.connect_to_each_thread():
            before = self.wake_ups()
            for _ in range(200):
                client.Range(key=b"key")
            (busiest, _), = (self.wake_ups() - before).most_common(1)
            serving.add(busiest)
        self.assertEqual(len(serving), THREADS)

    def test_a_revision_and_an_alarm_of_one_thread_hold_on_the_others(self):
        first, *others = self.connect_to_each_thread("--quota-backend-bytes=65536")
        for other in others:
            written = revision_of(first.Put(key=b"key"))
            self.assertEqual(revision_of(other.LeaseKeepAlive(ID=0)), written)
        self.assertIn("database space exceeded", first.attempt("Put", key=b"key", value=bytes(70_000)))
        self.assertEqual({other.Alarm()["alarms"][0]["alarm"] for other in others}, {"NOSPACE"})


class LostLeader(MemberCase):
    def streams_at(self, client):
        client.metadata = [("hasleader", "true")]
        streams = client.watch(key=b"key"), client.stream("LeaseKeepAlive").send(ID=1)
        for stream in streams:
            self.assertIsInstance(stream.next(), dict)
        return streams

    def test_streams_end_when_the_majority_has_crashed(self):
        self.bootstrap_three()
        streams = self.streams_at(self.client("m3"))
        self.kill("m2")
        self.kill("m1")
        self.assertEqual({stream.next() for stream in streams}, {"UNAVAILABLE: etcdserver: no leader"})

    def test_a_watch_outlasts_the_replacement_of_a_frozen_leader(self):
        self.bootstrap_three()
        watch, _ = self.streams_at(self.m3)
        self.nodes["m1"].send_signal(signal.SIGSTOP)
        self.assertEqual(revision_of(self.m2.Put(key=b"key")), int(watch.next()["events"][0]["kv"]["mod_revision"]))
        self.kill("m1")
