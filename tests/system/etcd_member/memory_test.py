"""A member keeps to one memory budget. Its cgroup is pretended and enforces nothing, so that the peak can be measured."""
import http.client
import unittest
from concurrent.futures import ThreadPoolExecutor

from etcd_api.fixture import figure_of
from etcd_member.fixture import MemberCase
from harness.cluster import wait_for
from harness.conditions import HOST
from memory.etcd_load import MB, NO_SPACE, OK, Load, PromptWatcher, under
from memory.fixture import MIB
from security.namespaces import can_make_namespaces

QUOTA = "etcd_server_quota_backend_bytes"
IN_CGROUP = ["unshare", "--mount", "sh", "-c", 'mount --bind pretended /sys/fs/cgroup && mount --bind pretended/own /proc/$$/cgroup && exec "$@"', "-"]


class Budget(MemberCase):
    def test_a_quota_above_the_budget_is_lowered(self):
        self.env["KVD_MEMORY_BUDGET"] = "512MiB"
        self.run_member("m1", f"--quota-backend-bytes={1024 * MIB}")
        self.assertIn("not the 1024 MiB of quota-backend-bytes", self.log("m1"))
        self.assertEqual(self.metric("m1", QUOTA), 384 * MIB)


@unittest.skipUnless(can_make_namespaces(), "a pretended cgroup needs root and a mount namespace")
class Cgroup(MemberCase):
    def pretend(self, files):
        (self.dir / "pretended/memory").mkdir(parents=True, exist_ok=True)
        for name, text in files.items():
            (self.dir / "next").write_text(f"{text}\n")
            (self.dir / "next").replace(self.dir / "pretended" / name)

    def run_within(self, mebibytes):
        self.pretend({"own": "0::/", "memory.max": mebibytes * MIB})
        self.run_member("m1", prefix=IN_CGROUP)
        load = Load(HOST, self.ports["m1"])
        self.addCleanup(load.client.channel.close)
        return load

    def change_limit(self, mebibytes, quota):
        self.pretend({"memory.max": mebibytes * MIB})
        self.wait_for_log("m1", f"the memory budget is {mebibytes} MiB now")
        self.await_metric("m1", QUOTA, lambda size: size == quota * MIB)

    def assert_peak_below(self, mebibytes):
        self.assert_below(figure_of(self.nodes["m1"], "VmHWM") >> 10, mebibytes)

    def assert_below(self, peak, mebibytes):
        print(f"{self.id().rpartition('.')[2]}: {peak} of {mebibytes} MiB")
        self.assertLess(peak, mebibytes)

    def test_the_limit_of_a_hidden_parent_counts(self):
        self.pretend({"own": "4:memory:/task/container", "memory/memory.limit_in_bytes": 9223372036854771712,
                      "memory/memory.stat": f"cache 0\nhierarchical_memory_limit {512 * MIB}"})
        self.run_member("m1", prefix=IN_CGROUP)
        self.assertEqual(self.metric("m1", QUOTA), 384 * MIB)

    def test_a_burst_of_large_puts_waits_or_is_refused(self):
        load = self.run_within(256)
        load.burst(16, [b"key"] * 32, MB)
        self.assertEqual(load.counts.pop("large puts"), {OK: 32})
        load.burst(40, [b"key"] * 400, MB)
        load.verify(b"key", MB)
        self.assert_peak_below(256)
        self.assertLessEqual(set(load.counts["large puts"]), {OK, "too many requests"})
        self.assertGreater(load.counts["large puts"][OK], 40)

    def test_a_large_range_is_served_beside_a_full_state(self):
        load = self.run_within(512)
        self.assertEqual(load.fill(b"a/", 100_000, 125 * MB), OK)
        load.ranges(1, load.keys(b"a/"))
        self.assertEqual(load.counts["large ranges"], {OK: 1})
        self.assertEqual(load.fill(b"b/", 100_000, 225 * MB), OK)
        load.ranges(1, load.keys(b"a/"))
        self.assertEqual(load.counts["large ranges"], {OK: 2})
        self.assert_peak_below(512)

    def test_budget_and_quota_follow_the_limit(self):
        load = self.run_within(128)

        def sorts_all():
            return "kvs" in load.client.attempt("Range", **under(b"a/"), sort_target="VALUE")

        self.assertEqual(load.fill(b"a/", 100_000, 50 * MB), NO_SPACE)
        self.assertFalse(sorts_all())
        self.change_limit(512, quota=384)
        wait_for(lambda: load.write("put", [b"key"], 100) == OK, lambda: "writes to resume")
        self.assertEqual(load.fill(b"b/", 100_000, 20 * MB), OK)
        wait_for(sorts_all, lambda: "room for sorting")
        self.change_limit(136, quota=40)
        wait_for(lambda: load.write("put", [b"key"], 100) == NO_SPACE, lambda: "the lower quota")
        wait_for(lambda: not sorts_all(), lambda: "less room for sorting")
        load.verify(b"", 100_000)

    def test_slow_readers_are_disconnected_and_a_prompt_watcher_misses_nothing(self):
        load = self.run_within(128)
        watcher, revisions = PromptWatcher(load.client, b"key"), []
        with load.slow_readers(100, [("Watch", dict(create_request=dict(key=b"key")))] * 2) as readers:
            self.await_metric("m1", "etcd_debugging_mvcc_watcher_total", lambda count: count == 201)
            for _ in range(20):
                self.assertEqual(load.write("put", [b"key"], MB), OK)
                revisions.append(load.acknowledged[b"key"][0])
            watcher.expect(revisions)
            self.wait_for_log("m1", "unread replies hold memory")
            wait_for(lambda: any(reader.is_disconnected() for reader in readers), lambda: "the end of a slow reader")
        self.assert_peak_below(128)

    def test_many_frozen_watchers_do_not_starve_a_prompt_reader(self):
        load = self.run_within(256)
        with load.slow_readers(600, [("Watch", dict(create_request=dict(key=b"key")))]):
            self.await_metric("m1", "etcd_debugging_mvcc_watcher_total", lambda count: count == 600)
            for _ in range(20):
                self.assertEqual(load.write("put", [b"key"], MB // 2), OK)
            for _ in range(3):
                self.assertIn("kvs", load.client.attempt("Range", key=b"key"))
        self.assert_peak_below(256)

    def test_watchers_over_http_1_draw_on_the_budget(self):
        load = self.run_within(256)
        for _ in range(400):
            watcher = http.client.HTTPConnection(HOST, self.ports["m1"])
            self.addCleanup(watcher.close)
            watcher.request("POST", "/v3/watch", '{"create_request": {"key": "a2V5"}}')
        self.await_metric("m1", "etcd_debugging_mvcc_watcher_total", lambda count: count == 400)
        for _ in range(20):
            self.assertEqual(load.write("put", [b"key"], MB // 2), OK)
        self.wait_for_log("m1", "unread replies hold memory")
        self.assert_peak_below(256)

    def test_unread_ranges_do_not_starve_a_prompt_reader(self):
        load = self.run_within(128)

        def is_served(limit):
            return "kvs" in load.client.attempt("Range", **under(b"a/"), limit=limit)

        self.assertEqual(load.fill(b"a/", 100_000, 20 * MB), OK)
        with load.slow_readers(30, [(method, dict(under(b"a/"), limit=30)) for method in ("Range", "RangeStream")] * 2):
            self.await_metric("m1", 'grpc_server_started_total{grpc_method="RangeStream".*', lambda count: count == 60)
            wait_for(lambda: is_served(5), lambda: f"a page: {load.counts}")
        wait_for(lambda: is_served(30), lambda: f"a large reply: {load.counts}")
        self.assert_peak_below(128)

    def test_snapshots_of_many_keys_take_little_memory(self):
        load = self.run_within(128)
        self.assertEqual(load.fill(b"a/", 1, 150_000), OK)
        samples = [figure_of(self.nodes["m1"], "RssAnon")]
        with ThreadPoolExecutor() as pool:
            saving = pool.submit(load.snapshots, 2)
            wait_for(lambda: samples.append(figure_of(self.nodes["m1"], "RssAnon")) or saving.done(), lambda: "the snapshots")
            saving.result()
        self.assertEqual(load.counts["snapshots"], {OK: 2})
        self.assert_below((max(samples) - samples[0]) >> 10, 20)
