"""Compaction by revision follows etcd's schedule of five minutes."""
import time

from etcd_member.fixture import MemberCase


class ByRevision(MemberCase):
    def test_all_stays_for_five_minutes_and_then_the_retention(self):
        began = time.monotonic()
        self.run_member("m1", "--auto-compaction-mode=revision", "--auto-compaction-retention=10")
        revision = max(self.put("key", "value", node="m1") for _ in range(40))
        time.sleep(began + 285 - time.monotonic())  # etcd's period of five minutes is under test.
        self.ctl("m1", "get key --rev 2")
        self.await_metric("m1", "etcd_debugging_mvcc_compact_revision", lambda compacted: compacted == revision - 10)
        self.ctl("m1", f"get key --rev {revision - 10}")
        self.ctl_fails("m1", "get key --rev 2", "compacted")
