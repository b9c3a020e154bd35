"""A cluster whose node n1 runs in user-mode Linux with little memory. Needs root, and a network namespace of its own."""
import os
import re
import signal
import sys
import time
from pathlib import Path

import msgpack

from memory.fixture import MeasuredCluster
from memory.native import OK, RANGE, dealer

HOST, GUEST = "10.47.0.1", "10.47.0.2"
PLACES = {"n1": (GUEST, 4370), "n2": (HOST, 4380), "n3": (HOST, 4390)}
INIT = """#!/bin/sh
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
mount -t proc proc /proc
mount -t ext4 /dev/ubda /mnt
ip link set lo up
ip address add {guest}/24 dev vec0
ip link set vec0 up
grep MemTotal /proc/meminfo
TMPDIR=/mnt {command} --data-dir /mnt/data
echo "the server has ended with $?"
exec sleep infinity
"""


def enter_network_namespace():
    if "KVBUS_TEST_UNSHARED" not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", *sys.orig_argv], os.environ | {"KVBUS_TEST_UNSHARED": "1"})


def lack_of_mappings(mebibytes):
    """Advice, or None. User-mode Linux may map each page by itself."""
    mappings = mebibytes * 256
    if int(Path("/proc/sys/vm/max_map_count").read_text()) < mappings:
        return f"user-mode Linux may need more mappings: sysctl vm.max_map_count={mappings}"


class GuestCluster(MeasuredCluster):
    def prepare_guest(self, mebibytes, command):
        self.guest_mebibytes = mebibytes
        self.sh(f"ip link set lo up; ip tuntap add tap0 mode tap; ip address add {HOST}/24 dev tap0; ip link set tap0 up")
        self.sh(f"truncate -s {2048 + 8 * mebibytes}M disk; mkfs.ext4 -q -F disk")
        (self.dir / "init").write_text(INIT.format(guest=GUEST, command=command))
        (self.dir / "init").chmod(0o755)

    def begin_with_guest(self, mebibytes):
        """n1 has default settings. Its peers run on the host, and are told that they have the same memory."""
        self.prepare_guest(mebibytes, f"{self.kvd} --config {self.dir}/n1/kvd.toml")
        self.urls = {name: f"tcp://{host}:{port}" for name, (host, port) in PLACES.items()}
        self.pages = {name: f"{host}:{port + 2}" for name, (host, port) in PLACES.items()}
        peers = {name: f"tcp://{host}:{port + 1}" for name, (host, port) in PLACES.items()}
        for name in PLACES:
            (self.dir / name).mkdir()
            (self.dir / name / "kvd.toml").write_text(
                f'name = "{name}"\nlisten-client = "{self.urls[name]}"\nlisten-peer = "{peers[name]}"\nhttp-public = true\n'
                f'listen-http = "{self.pages[name]}"\ninitial-cluster = "{",".join(map("=".join, peers.items()))}"\n')
        self.env["KVCTL_ENDPOINTS"] = ",".join(self.urls.values())
        self.env["KVCTL_DIAL_TIMEOUT"] = "60s"  # page faults in the guest are slow, so a busy n1 may be silent for seconds
        self.boot(" listens")
        kibibytes = int(re.search(r"MemTotal:\s+(\d+)", self.log("n1"))[1])
        if "--memory-budget" in self.sh(f"{self.kvd} --help"):
            self.env["KVD_MEMORY_BUDGET"] = f"{kibibytes}KiB"
        self.start_all(["n2", "n3"], "--election-timeout", "2s")  # or they would depose the slow guest

    def boot(self, ready=""):
        self.spawn("n1", ["setsid", "linux.uml", f"mem={self.guest_mebibytes}M", "ubda=disk", "root=/dev/root", "rootfstype=hostfs", "rootflags=/",
                          f"init={self.dir}/init", "con=null", "con0=null,fd:1", "vec0:transport=tap,ifname=tap0,depth=16,gro=1"], ready)

    def kill(self, name):
        if name == "n1" and self.nodes[name].poll() is None:
            os.killpg(self.nodes[name].pid, signal.SIGKILL)
        super().kill(name)

    def assert_alive(self):
        death = re.search(r".*(Out of memory|the server has ended|Kernel panic).*", self.log("n1"))
        assert not death, death[0]

    def guest_reads(self):
        with dealer(self.urls["n1"]) as socket:
            socket.send(msgpack.packb([1, RANGE, 1, 1000, b"any"]))
            return socket.poll(2000) and msgpack.unpackb(socket.recv())[3] == OK

    def wait_for_guest(self):
        """Until it has applied all that is committed now."""
        deadline = time.monotonic() + 600
        while not self.guest_reads():
            self.assert_alive()
            assert time.monotonic() < deadline, "n1 does not catch up"
            time.sleep(0.2)
