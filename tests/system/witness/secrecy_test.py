"""A witness gets no data, needs little memory, and does not lower the quota. KVBUS_TEST_MEGABYTES=2000 is the long form."""
import os
import re
import time
from pathlib import Path

from conditions.forms import KvbusEtcdForm
from etcd_api.fixture import figure_of
from harness.cluster import IS_SANITIZED
from harness.conditions import HOST
from witness.fixture import await_release, count_keys, found_with_witness, leader_first, put

MEGABYTES = int(os.environ.get("KVBUS_TEST_MEGABYTES", 60))
MARK = b"not-for-the-witness"


def memory_of(process):
    with open(f"/proc/{process.pid}/mem", "rb", 0) as memory:
        for start, end in re.findall(r"(?m)^(\w+)-(\w+) rw", Path(f"/proc/{process.pid}/maps").read_text()):
            memory.seek(int(start, 16))
            yield memory.read(int(end, 16) - int(start, 16))


def written_bytes(process):
    return int(re.search(r"\bwrite_bytes: (\d+)", Path(f"/proc/{process.pid}/io").read_text())[1])


class MarkedValue:
    partitions = True  # The capture needs a namespace in which only this cluster runs.

    def flags_of(self, name):
        flags = [flag for flag in super().flags_of(name) if self.peer_scheme == "https" or not flag.startswith("--peer-")]
        return [*flags, "--memory-budget=64MiB"] if name == "w" else flags

    def test_a_marked_value_never_reaches_the_witness(self):
        self.port_of("w")
        # The rule copies every packet of the witness's connections, whoever has opened them.
        self.spawn("capture", ["tcpdump", "-Z", "root", "-U", "-i", "lo", "-w", "w.pcap", "ip[1] = 4"], "listening on")
        self.sh("nft -f -", f"""table ip copy {{ chain out {{ type filter hook output priority 1;
            ct mark {self.links.groups["w"]} ip dscp set 1; tcp dport {self.ports["w"] + 1} ip dscp set 1; tcp sport {self.ports["w"] + 1} ip dscp set 1; }}; }}""".encode())
        found_with_witness(self)
        witness, began, written = self.nodes["w"], time.monotonic(), written_bytes(self.nodes["w"])
        leader, follower = leader_first(self)
        client = self.client(leader)
        client.UserAdd(name=MARK.decode(), password="secret")
        for number in range(10 * MEGABYTES):
            client.Put(key=MARK + b"%d" % number, value=MARK * (100_000 // len(MARK)))
            if number == 5 * MEGABYTES:
                self.kill(follower)
        self.start_members(follower)
        await_release(self)
        self.kill(leader)
        put(self, follower, MARK, MARK)

        minutes = max(1, (time.monotonic() - began) / 60)
        peak, written = figure_of(witness, "VmHWM") / 1024, (written_bytes(witness) - written) / 1024 / minutes
        print(f"{MEGABYTES} MB of state: the witness has had {peak:.1f} MiB of memory, and has written {written:.0f} KiB a minute")
        self.assertLess(written, 1024)
        self.assertEqual(count_keys(self, follower), 10 * MEGABYTES + 1)
        if not IS_SANITIZED:
            self.assertLess(peak, 32)
            self.assertTrue(any(MARK in part for part in memory_of(self.nodes[follower])))
            self.assertFalse(any(MARK in part for part in memory_of(witness)))
        self.stop("capture")
        traffic = (self.dir / "w.pcap").read_bytes()
        self.assertGreater(len(traffic), 5000, "the capture lacks even the handshakes")
        self.assertEqual(f"{HOST}:{self.ports[leader] + 1}".encode() in traffic, self.peer_scheme == "http")
        self.assertNotIn(MARK, traffic)
        self.assertFalse([path for path in (self.dir / "w.etcd").rglob("*") if path.is_file() and MARK in path.read_bytes()])


class Secrecy(MarkedValue, KvbusEtcdForm):
    peer_scheme = "http"


class WithTls(MarkedValue, KvbusEtcdForm):
    peer_scheme = "https"
