"""Stops, backups and restores of large members. Needs 16 GB of memory and 50 GB of disk."""
import json
import os
import shutil
import subprocess
import time
import unittest

from backups.fixture import findings
from etcd_member.fixture import KVBUS_ETCD, READY, MemberCase
from harness.cluster import BUILD
from harness.conditions import HOST

SCALE = float(os.environ.get("KVBUS_TEST_SCALE", "1"))
POD_BYTES = 10_000
FLAGS = ["--quota-backend-bytes=15000000000"]
GRACE_SECONDS = 30
STEP_SECONDS = 1800


class LargeMember(MemberCase):
    def step(self, name, script):
        began = time.monotonic()
        subprocess.run(["bash", "-ec", script], cwd=self.dir, env=self.env, check=True, timeout=STEP_SECONDS, stdout=subprocess.DEVNULL)
        print(f"{name}: {time.monotonic() - began:.1f} s", flush=True)

    def start_member(self, name, program=KVBUS_ETCD):
        known = self.log_length(name)
        process = self.spawn(name, [program, *self.flags_of(name), *self.first_start(name, [name]), *FLAGS,
                                    f"--advertise-client-urls=http://{HOST}:{self.port_of(name)}"])
        self.step(f"start of {name}", f"until tail -c +{known + 1} {name}.log | grep -q '{READY}'; do kill -0 {process.pid}; sleep 0.2; done")

    def load(self, gigabytes):
        pods = int(gigabytes * SCALE * 10**9 / POD_BYTES)
        self.start_member("m1")
        self.step("load", f"{BUILD}/compare/workload --endpoints={HOST}:{self.ports['m1']} --kinds=pods:{pods}:{POD_BYTES}:0:0")
        self.assertEqual(self.contents("m1")[1], pods)

    def save(self):
        self.step("snapshot save", f"env -u ETCDCTL_COMMAND_TIMEOUT etcdctl --endpoints {HOST}:{self.ports['m1']} snapshot save s.db")

    def restore_file(self, name, file, flags=""):
        self.step(f"restore of {file}", f"etcdctl snapshot restore {file} --name {name} {' '.join(self.first_start(name, [name]))} {flags}; rm {file}")

    def contents(self, name):
        """The revision, the number of keys, and the hash that the member computes from its records."""
        found = json.loads(self.ctl(name, "get '' --prefix --limit=1 --keys-only -w json"))
        return found["header"]["revision"], found["count"], json.loads(self.ctl(name, "endpoint hashkv -w json"))[0]["HashKV"]["hash"]

    def test_etcd_starts_from_the_snapshot_and_from_the_export_of_2_gb(self):
        self.load(2)
        read = "get '' --prefix --limit=1000 -w json | sed 's/.*\"kvs\"//' | sha256sum"
        expected = self.contents("m1")[:2], self.ctl("m1", read)
        self.save()
        self.stop("m1")
        for name, file, flags in (("m2", "s.db", ""), ("m3", "m1.etcd/member/snap/db", "--skip-hash-check")):
            self.restore_file(name, file, flags)
            self.start_member(name, "etcd")
            self.assertEqual((self.contents(name)[:2], self.ctl(name, read)), expected)
            self.kill(name)

    def test_12_gb_stop_in_time_and_nothing_is_lost(self):
        self.load(12)
        expected = self.contents("m1")
        print(findings(self, "m1"))

        began = time.monotonic()
        self.nodes["m1"].terminate()
        self.assertEqual(self.nodes.pop("m1").wait(GRACE_SECONDS), 0)
        print(f"stop: {time.monotonic() - began:.1f} s\n{self.log('m1').splitlines()[-1]}", flush=True)
        self.start_member("m1")
        self.assertEqual(self.contents("m1"), expected)

        self.save()
        self.kill("m1")
        shutil.rmtree(self.dir / "m1.etcd")
        self.restore_file("m2", "s.db")
        self.start_member("m2")
        self.assertEqual(self.contents("m2"), expected)
        self.kill("m2")


if __name__ == "__main__":
    unittest.main()
