"""A part that cannot work says so, and recovers or exits."""
import signal
import tempfile
import time
from pathlib import Path

from etcd_api.fixture import EtcdCase, preload, with_kvetcd
from harness.cluster import PATIENCE, wait_for
from harness.ports import reserve_ports
from kvd.fixture import fetch


def handles_sigterm(process):
    """PID 1 gets a signal that it catches, or that it blocks in order to read it from a signalfd."""
    status = Path(f"/proc/{process.pid}/status").read_text()

    def has(mask, number):
        return int(status.partition(mask)[2].split()[0], 16) >> (number - 1) & 1

    is_starting_a_thread = has("SigBlk:", signal.SIGILL)  # All signals are blocked for that moment, and SIGILL at no other.
    return "Name:\tkv" in status and not is_starting_a_thread and (has("SigCgt:", signal.SIGTERM) or has("SigBlk:", signal.SIGTERM))


class Failures(EtcdCase):
    def doctor(self):
        return self.attempt("kvctl doctor").stdout.decode()

    @with_kvetcd
    def test_kvetcd_reports_an_outage_and_exits_after_a_restore(self):
        self.serve()
        self.sh("kvctl snapshot save backup.kvb")
        self.stop("n1")
        wait_for(lambda: fetch(f"http://127.0.0.1:{self.ports['n1']}/livez")[0] == 503, self.logs)
        self.wait_for_log("n1.etcd", "reaches no member")
        self.sh("rm -r n1.data; kvctl snapshot restore backup.kvb --data-dir n1.data")
        self.start("n1")
        self.assertEqual(self.nodes["n1.etcd"].wait(PATIENCE), 1)
        self.assertIn("after a restore", self.log("n1.etcd"))
        self.start_kvetcd("n1")
        self.put("k", "v")

    @with_kvetcd
    def test_kvetcd_exits_when_its_key_is_removed(self):
        self.serve(keys=True)
        self.sh("kvctl user delete kvetcd")
        self.assertEqual(self.nodes["n1.etcd"].wait(PATIENCE), 1)
        self.assertIn("gateway-key", self.log("n1.etcd"))

    def test_a_backup_from_before_a_key_rotation_is_called_older(self):
        self.found(1)
        self.sh("kvctl snapshot save backup.kvb; kvctl keys renew cluster --dir new")
        self.stop("n1")
        self.sh("rm -r n1.data; kvctl snapshot restore backup.kvb --data-dir n1.data; cp new/n1/kvd.key n1")
        self.says("kvd --config n1/kvd.toml --data-dir n1.data", 3, "the data is older")

    def test_an_archive_that_hangs(self):
        self.configure()
        self.start("n1", "--archive-dir=archive", prefix=["env", "LD_PRELOAD=" + preload("slow_disk"), "KVBUS_TEST_SYNC_DELAY=delay",
                                                          f"KVBUS_TEST_SYNC_DIR={self.dir}/archive"])
        self.sh("echo 600000 >delay; kvctl put k v")
        self.wait_for_log("n1", "is slow or hangs")
        self.assertIn("archive of n1 is", self.doctor())
        self.sh("kvctl put k v")
        self.nodes["n1"].terminate()
        self.assertEqual(self.nodes["n1"].wait(PATIENCE), 1)
        self.assertIn("the next start archives", self.log("n1"))

    def test_a_filesystem_in_memory_is_reported(self):
        self.configure()
        (self.dir / "n1.data").symlink_to(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.start("n1")
        self.assertIn("is on tmpfs", self.log("n1"))
        self.assertIn("is on tmpfs", self.doctor())
        self.stop("n1")

    def test_a_filesystem_without_hard_links(self):
        self.configure()
        self.env |= {"LD_PRELOAD": preload("limited_filesystem"), "KVBUS_TEST_NO_LINKS": "1"}
        self.start("n1")
        self.sh("! link n1.log other || exit 1; for i in 1 2 3; do kvctl put k $i; kvctl snapshot save $i.kvb; done")
        self.restart("n1")
        self.assertEqual(self.sh("kvctl get k"), "k\n3\n")

    def test_backups_on_a_filesystem_that_cannot_sync_a_directory(self):
        self.found(1)
        self.env |= {"LD_PRELOAD": preload("limited_filesystem"), "KVBUS_TEST_NO_DIRECTORY_SYNC": "1"}
        self.sh("! sync . || exit 1; kvctl snapshot rotate backups; kvctl snapshot verify backups/*.kvb")

    def test_an_overwrite_that_needs_space_draws_on_the_reserve(self):
        self.configure()
        self.start("n1", prefix=["env", "LD_PRELOAD=" + preload("limited_filesystem"), "KVBUS_TEST_FULL_ONCE=full"])
        self.sh("kvctl put k 1; touch full; kvctl put k 2; test ! -e full")
        self.assertIsNone(self.nodes["n1"].poll())

    def test_programs_that_wait_for_their_cluster_obey_sigterm(self):
        port = reserve_ports(4)
        for command in (f"kvetcd --listen-client-urls http://127.0.0.1:{port + 1} --kvbus-endpoints",
                        f"kvd --data-dir data --listen-client tcp://127.0.0.1:{port + 2} --listen-peer tcp://127.0.0.1:{port + 3} --join"):
            process = self.background("waiting", f"{command} tcp://127.0.0.1:{port}")
            wait_for(lambda: handles_sigterm(process), self.logs)
            process.terminate()
            self.assertEqual(process.wait(PATIENCE), 0, self.logs())

    def test_a_pause_of_all_nodes_does_not_count_against_a_lease(self):
        self.found()
        begun = time.monotonic()
        lease = self.sh("kvctl lease grant 600").split()[1]
        pids = " ".join(str(node.pid) for node in self.nodes.values())
        self.sh(f"kill -STOP {pids}; sleep 4; kill -CONT {pids}; kvctl put tick v")
        self.assertLess(600 - int(self.sh(f"kvctl lease timetolive {lease} -w json | jq .ttl")), time.monotonic() - begun - 2)
