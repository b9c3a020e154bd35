"""The peak anonymous memory of the backup tools.

KVBUS_TEST_MEGABYTES sets the size of all values together, and KVBUS_TEST_VALUE_BYTES that of one."""
import json
import os
import re
import time
from pathlib import Path

from etcd_api.fixture import EtcdCase, with_kvetcd
from harness.cluster import PATIENCE

MEGABYTES = int(os.environ.get("KVBUS_TEST_MEGABYTES", 100))
VALUE_BYTES = int(os.environ.get("KVBUS_TEST_VALUE_BYTES", 2000))
KEYS = MEGABYTES * 10**6 // VALUE_BYTES
MIB = 2**20
WITHOUT_VALUES = 32 * MIB + 300 * KEYS
ONE_STATE = WITHOUT_VALUES + 1.1 * KEYS * VALUE_BYTES


def anonymous_bytes(process):
    found = re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text())
    return int(found[1]) * 1024 if found else 0  # a zombie has none


class LargeBackups(EtcdCase):
    def run_within(self, bound, command, measured=None):
        """Bounds the memory of the command, or of the process named `measured`. Returns the last line of output."""
        (self.dir / "tool.log").unlink(missing_ok=True)
        begun, peak = time.monotonic(), 0
        process = self.background("tool", command)
        while process.poll() is None:
            self.assertLess(time.monotonic() - begun, PATIENCE * (2 + MEGABYTES / 200), command)
            peak = max(peak, anonymous_bytes(self.nodes[measured or "tool"]))
            time.sleep(0.005)  # the sampling interval
        self.assertEqual(process.returncode, 0, self.logs())
        print(f"{peak / MIB:6.0f} MiB {time.monotonic() - begun:5.1f} s  {command}", f"(in {measured})" if measured else "", flush=True)
        with self.subTest(command):
            self.assertLess(peak, bound)
        return self.log("tool").splitlines()[-1]

    def state_hash(self, bound, arguments):
        return json.loads(self.run_within(bound, f"kvctl snapshot {arguments} -w json"))["state_hash"]

    @with_kvetcd
    def test_only_a_replay_holds_the_values(self):
        self.needs_etcd()
        self.env["TMPDIR"] = str(self.dir)
        self.serve(settings=f'archive-dir = "archive"\nmemory-limit = "{int(4 * ONE_STATE / MIB)}MiB"\n')
        self.assertEqual(self.background("load", f"kvbench load --keys {KEYS} --value-size {VALUE_BYTES}").wait(PATIENCE + MEGABYTES), 0)
        self.attempt(f"kvctl compaction {KEYS // 2}")  # the node may have compacted further
        print(f"\n{KEYS} values of {VALUE_BYTES} bytes; peak RssAnon:")
        self.run_within(WITHOUT_VALUES, "kvctl snapshot rotate backups --archive ''")
        self.sh("mv backups/*.kvb backups/first.kvb; kvctl put k000000000000000 new; kvctl del k000000000000001")
        expected = self.state_hash(ONE_STATE, "rotate backups --archive archive")
        self.run_within(WITHOUT_VALUES, "etcdctl snapshot save etcd.db", measured="n1.etcd")
        self.stop_all()
        self.sh("rm -r n1.data backups/kvbus-*")
        print(f"etcd.db has {(self.dir / 'etcd.db').stat().st_size // 10**6} MB")

        for bound, arguments in [(min(WITHOUT_VALUES, 512 * MIB), "convert etcd.db converted.kvb"),
                                 (WITHOUT_VALUES, "verify converted.kvb"),
                                 (ONE_STATE, "replay replayed.kvb --from backups --archive archive"),
                                 (32 * MIB, "restore replayed.kvb --data-dir restored")]:
            self.assertEqual(self.state_hash(bound, arguments), expected, arguments)

    def test_an_input_that_cannot_be_mapped_is_copied(self):
        self.needs_etcd()
        self.serve()
        self.sh("kvctl put k v; etcdctl snapshot save etcd.db; cp etcd.db own.kvb.part")
        self.says("kvctl snapshot convert etcd.db ./etcd.db --overwrite", 3, "is the etcd snapshot itself")
        self.says("kvctl snapshot verify etcd.db", 3, "kvctl snapshot convert")
        for arguments in ("<(cat etcd.db) piped.kvb", "own.kvb.part own.kvb"):
            self.assertIn("1 keys and 0 leases", self.sh(f"kvctl snapshot convert {arguments}"))
