"""Emulated power cuts of kvbus-etcd while it changes its data directory. KVBUS_TEST_CUTS is their number in each phase."""
import os
import random
import shutil
import subprocess
from contextlib import suppress
from http.client import HTTPException

from backups.fixture import restore, save_and_go_on
from etcd_member.fixture import READY, MemberCase
from harness.cluster import BUILD, PATIENCE, read_line, wait_for

CUTS = int(os.environ.get("KVBUS_TEST_CUTS", 8))
SEED = int(os.environ.get("KVBUS_TEST_SEED", 1))
DATA = "disk/data"
DATABASE = f"{DATA}/member/snap/db"


class PowerCuts(MemberCase):
    def flags_of(self, name):
        return [*super().flags_of(name), *self.first_start(name, [name])]

    def tell_disk(self, command):
        self.disk.stdin.write(command.encode() + b"\n")
        self.assertEqual(read_line(self.disk.stdout), b"done\n")

    def live(self, last_step, stops, flags):
        """Runs the member until the power fails, or else to the end of the phase. Returns the keys that it has acknowledged."""
        shutil.rmtree(self.dir / DATA, ignore_errors=True)
        if (self.dir / "m1.etcd").exists():
            self.sh(f"cp -a m1.etcd {DATA}")
        self.tell_disk("sync")
        (self.dir / "m1.log").write_text("")
        member = self.run_member("m1", f"--data-dir={DATA}", *flags, wait=False, prefix=["setsid", "env", *self.variables, f"POWERCUT_AFTER={last_step}"])
        wait_for(lambda: member.poll() is not None or READY in self.log("m1"), self.logs)
        acknowledged = []
        with suppress(OSError, HTTPException, AssertionError):
            for key in ("first", "second"):
                self.put(key, "v" * 5000, node="m1")
                acknowledged.append(key)
        if stops:
            member.terminate()
        else:
            member.kill()
        self.assertIn(member.wait(PATIENCE), (0, -9), self.logs())
        return acknowledged

    def check_database(self, expected):
        """It is the placeholder, or a backup that lacks nothing."""
        if not (self.dir / DATABASE).exists():
            return
        converted = self.attempt(f"rm -f copy.kvb; kvctl snapshot convert {DATABASE} copy.kvb")
        if b"is a placeholder without data" not in converted.stderr:
            self.assertEqual(converted.returncode, 0, converted)
            self.assertEqual([key for key in expected if key.encode() not in (self.dir / DATABASE).read_bytes()], [])

    def cut_power(self, keys, *flags, stops=False):
        """The directory m1.etcd, if any, is what each round begins with, and has these keys."""
        self.disk = self.enterContext(subprocess.Popen([BUILD / "bin/powercut_disk", self.dir / "disk"], stdin=subprocess.PIPE,
                                                       stdout=subprocess.PIPE, bufsize=0))
        self.variables = read_line(self.disk.stdout).decode().split()
        steps = self.count_steps(stops, flags)
        first = self.count_steps(False, flags) if stops else 1
        dice = random.Random(SEED)
        for _ in range(CUTS):
            last_step, seed = dice.randint(first, steps + 1), dice.getrandbits(32)
            with self.subTest(last_step=last_step, seed=seed):
                expected = sorted(keys + self.live(last_step, stops, flags))
                self.tell_disk(f"cut {seed}")
                self.check_database(expected)
                member = self.run_member("m1", f"--data-dir={DATA}", *flags, wait=False)
                wait_for(lambda member=member: member.poll() is not None or READY in self.log("m1")[self.log_starts["m1"]:], self.logs)
                if member.poll() is not None:  # find would fail on the files that a running member renames.
                    self.fail(self.logs() + self.sh("find disk"))
                self.assertLessEqual(set(expected), set(self.keys("m1")))
            self.kill("m1")

    def count_steps(self, stops, flags):
        self.live(0, stops, flags)
        return (self.dir / "disk.memory/steps").stat().st_size

    def test_the_first_start(self):
        self.cut_power([])

    def test_a_restore_by_etcdutl(self):
        save_and_go_on(self)
        self.sh("mv m1.etcd aside")
        restore(self, "m1", ["m1"])
        self.cut_power(["saved"])

    def test_a_restore_by_kvctl_over_a_member(self):
        save_and_go_on(self)
        self.sh("kvctl snapshot restore s.db --data-dir m1.etcd/kvbus")
        self.cut_power(["saved"])

    def test_a_forced_new_cluster(self):
        save_and_go_on(self)
        self.cut_power(["later", "saved"], "--force-new-cluster")

    def test_the_move_of_the_old_layout(self):
        save_and_go_on(self)
        self.sh("cd m1.etcd; mv member/kvbus* .; rm -r member")
        self.cut_power(["later", "saved"])

    def test_an_export(self):
        save_and_go_on(self)
        self.cut_power(["later", "saved"], stops=True)
