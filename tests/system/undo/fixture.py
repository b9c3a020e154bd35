"""Members of kvbus-etcd, and kvctl aimed at one of them."""
import json
import subprocess

from etcd_member.fixture import MemberCase
from harness.cluster import BUILD, read_line
from harness.conditions import HOST

THREE = ["m1", "m2", "m3"]
SHORT_LOG = ["--snapshot-log-bytes=1MiB", "--snapshot-log-percent=0", "--snapshot-log-kept=0"]


class HistoryCase(MemberCase):
    def use(self, name):
        self.env["KVCTL_ENDPOINTS"] = f"http://{HOST}:{self.ports[name]}"

    def compact(self):
        self.sh(f"kvctl put tick tock; kvctl compact {self.revision() + 1}")

    def status(self):
        return {each["member"]: each for each in json.loads(self.sh("kvctl disk-history status -w json"))}

    def restart(self, names, *flags):
        for name in names:
            self.stop(name)
        self.start_members(*names, flags=flags)

    def join(self, name, members, *flags):
        """`members` are the present ones."""
        self.eventually(f"kvctl member add {name} --peer-urls {self.peer_url(name)} --learner")
        self.run_member(name, *self.first_start(name, [*members, name]), "--initial-cluster-state=existing", *flags)


class PowerCutCase(HistoryCase):
    """Three members on disks that forget what was not synced. `dice` draws what a cut leaves."""

    def setUp(self):
        super().setUp()
        self.disks = {}
        for name in THREE:
            disk = self.enterContext(subprocess.Popen([BUILD / "bin/powercut_disk", self.dir / f"{name}.disk"], stdin=subprocess.PIPE,
                                                      stdout=subprocess.PIPE, bufsize=0))
            self.disks[name] = disk, read_line(disk.stdout).decode().split()

    def flags_of(self, name):
        return [*super().flags_of(name), *self.first_start(name, THREE), f"--data-dir={name}.disk/data", *SHORT_LOG]

    def start_on_disks(self, names):
        for name in names:
            self.run_member(name, wait=False, prefix=["env", *self.disks[name][1]])
        for name in names:
            self.await_ready(name)

    def tell_disk(self, name, command):
        disk = self.disks[name][0]
        disk.stdin.write(command.encode() + b"\n")
        self.assertEqual(read_line(disk.stdout), b"done\n")

    def cut_power(self):
        """Returns the members that have lost it."""
        names = self.dice.sample(THREE, self.dice.randint(1, 3))
        for name in names:
            self.kill(name)
        for name in names:
            self.tell_disk(name, f"cut {self.dice.getrandbits(32)}")
        self.start_on_disks(names)
        return names

    def wipe_disks(self):
        for name in THREE:
            self.kill(name)
            self.sh(f"rm -r {name}.disk/data")
            self.tell_disk(name, "sync")
