"""A follower is 200 ms away, and returns after 7 s to a cluster that holds 200 MB and takes 8 MB of writes a second."""
import statistics
import time

from catch_up.fixture import DISTANT_TIMING, PUTS_PER_MEGABYTE, ROUND_TRIP_MS, revision_at, set_distant
from etcd_api.fixture import revision_of
from harness.bulk_writer import BulkWriter
from harness.cluster import BOUNDS_SPEED, BUILD, wait_for
from overload.fixture import OverloadCase, names_of
from witness.fixture import ask

KEYS, RATE = 200 * PUTS_PER_MEGABYTE, 8 * PUTS_PER_MEGABYTE
DOWN_SECONDS = 7
LAG_SECONDS = 1


def seconds_to_catch_up(case):
    """The time from the follower's start until it lacks less than a second of writes.

    With bounds on speed, those include the writes that are overdue, so slowing the writer down gains nothing."""
    case.links.set_distant([], ROUND_TRIP_MS)
    case.start_cluster(*DISTANT_TIMING, names=names_of(3))
    BulkWriter(case, case.leading, count=KEYS).wait()
    case.await_roles()
    filled = revision_of(ask(case, case.follower, "Range", key=b"a"))
    case.stop(case.follower)
    follower = case.client(case.follower)
    set_distant(case, case.follower)
    writer = BulkWriter(case, case.leading, keys=KEYS, rate=RATE)
    time.sleep(DOWN_SECONDS)  # The follower falls behind meanwhile.

    def lag_seconds():
        time.sleep(0.05)  # Faster polling would slow the follower down.
        due = RATE * (time.monotonic() - writer.began) if BOUNDS_SPEED else len(writer.acknowledged)
        return (due - (revision_at(follower) - filled)) / RATE
    began = time.monotonic()
    case.launch(case.follower)
    wait_for(lambda: lag_seconds() < LAG_SECONDS, lambda: f"the follower, which is {lag_seconds():.0f} s behind{case.logs()}")
    seconds = time.monotonic() - began
    writer.stop()
    return seconds


class FarFollower(OverloadCase):
    clients_wait_for_ready = True

    def test_it_catches_up_with_at_most_one_snapshot(self):
        """The leader may cut its log while the follower is down, but not afterwards."""
        print(f"the follower has caught up in {seconds_to_catch_up(self):.1f} s")
        self.assertLessEqual(self.metric(self.follower, "kvbus_snapshots_installed_total"), 1)


class BesideEtcd(OverloadCase):
    clients_wait_for_ready = True

    def test_it_catches_up_about_as_fast_as_in_etcd(self):
        if not (BUILD / "reference-etcd/usr/bin/etcd").exists():
            self.skipTest("no etcd 3.5; ctest -R fetch_reference fetches it")
        times = {"kvbus-etcd": [], "etcd": []}
        for _ in range(3):
            for server, seconds in times.items():
                self.is_etcd = server == "etcd"
                seconds.append(seconds_to_catch_up(self))
                snapshots = self.metric(self.follower, "(?:kvbus_snapshots_installed_total|etcd_network_snapshot_receive_success.*)")
                print(f"{server}: {seconds[-1]:.1f} s, with {snapshots:.0f} snapshots", flush=True)
                self.stop_all()
                self.sh("rm -r m?.etcd")
        own, etcds = map(statistics.median, times.values())
        print(f"medians: kvbus-etcd {own:.1f} s, etcd {etcds:.1f} s, ratio {own / etcds:.2f}")
        if BOUNDS_SPEED:
            self.assertLessEqual(own, 1.2 * etcds)
