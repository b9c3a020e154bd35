"""Emulated hosts: the workstation 0, and members 1, 2, … at 10.0.0.N. Each has a private overlay of the root filesystem.

All hosts share one PID namespace, so that their processes end with the test."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness.cluster import PATIENCE, read_line
from security.namespaces import Namespaces, can_make_namespaces

STAND_INS = Path(__file__).with_name("stand_ins")
BOOT = """
mkdir "$1"; cd "$1"; mkdir upper work root
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
for empty in run tmp root; do mount -t tmpfs -o mode=1777 none root/$empty; done
rm -f root/var/lib/man-db/auto-update root/var/lib/apt/lists/*_*  # apt would spend most of the test on these indexes
for shared in dev proc sys; do mount --rbind /$shared root/$shared; done
cp -r "$2" root/run/stand_ins
shift 2; cp -r "$@" root/root
mkdir root/run/old; pivot_root root root/run/old; cd /; umount -l /run/old
echo $$; exec sleep infinity
"""


class Hosts:
    def __init__(self, case, members, files):
        """`files` are copied into each host's home directory."""
        if os.geteuid() != 0 or not can_make_namespaces():
            raise unittest.SkipTest("emulated hosts need root and network namespaces")
        if Path("/etc/kvbus").exists():
            raise unittest.SkipTest("emulated hosts would inherit this machine's installation of kvbus")
        directory = Path(case.enterContext(tempfile.TemporaryDirectory(prefix="kvbus-")))
        network = case.enterContext(Namespaces(members))
        # bash reaps the orphans of all hosts while it waits.
        init = subprocess.Popen(["unshare", "--pid", "--kill-child", "--mount-proc", "bash", "-c", "echo; cat; exit"],
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.children = []
        case.addCleanup(lambda: [process.communicate() for process in (init, *self.children)])
        read_line(init.stdout)
        self.enter = ["nsenter", f"--pid=/proc/{init.pid}/ns/pid_for_children", f"--mount=/proc/{init.pid}/ns/mnt"]
        self.pids = []
        for number in range(members + 1):
            self.children.append(subprocess.Popen(
                [*network.on(number or members + 1), *self.enter, "unshare", "--mount", "sh", "-ec", BOOT, "sh", directory / str(number), STAND_INS, *files],
                stdout=subprocess.PIPE))
            self.pids.append(str(int(read_line(self.children[-1].stdout))))

    def run(self, number, script):
        """Returns the exit status, and stdout mixed with stderr."""
        done = subprocess.run([*self.enter, STAND_INS / "ssh", f"root@10.0.0.{number}", script],
                              env={"PATH": "/run/stand_ins:/usr/sbin:/usr/bin", "HOME": "/root", "HOST_PIDS": " ".join(self.pids)},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", timeout=3 * PATIENCE)
        return done.returncode, done.stdout

    def journals(self):
        return "".join(f"\nhost {number}:\n{self.run(number, 'tail -n 8 /run/units/*/journal')[1]}" for number in range(len(self.pids)))
