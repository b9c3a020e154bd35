"""Delay and partitions between members that share the loopback interface of a private network namespace.

Each member's processes run with a group id of their own. nftables marks a connection with the group that opened it, and the port tells
which member accepted it. Faults apply to packets, so TCP handshakes, resets and retransmissions behave as on a real link.
The test's own connections are never affected.
"""
import atexit
import ctypes
import fcntl
import functools
import itertools
import os
import struct
import subprocess
import sys
import threading
import unittest
from collections.abc import Iterable
from pathlib import Path

from harness.conditions import CONDITION

CLONE_NEWNET = 0x40000000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
MTU = 9000
DELAYED, DROPPED = 1, 2  # packet marks
_ids = itertools.count(61_000)


def _run(command: str, *lines: str) -> None:
    subprocess.run(command.split(), input="\n".join([*lines, ""]), text=True, check=True, env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})


@functools.cache
def _start_delay_line(seconds: float) -> None:
    """Routes the marked packets to a TUN device, which returns them later. Not every kernel has netem."""
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"delay", IFF_TUN | IFF_NO_PI))
    for setting, value in {"delay/route_localnet": 1, "delay/accept_local": 1, "delay/rp_filter": 0, "all/rp_filter": 0}.items():
        Path("/proc/sys/net/ipv4/conf", setting).write_text(str(value))
    _run("ip -batch -", f"link set lo mtu {MTU}", f"link set delay up mtu {MTU} txqueuelen 10000", "route add default dev delay table 1",
         f"rule add pref 1 fwmark {DELAYED} lookup 1", "rule add pref 2 lookup local", "rule delete pref 0")
    # A thread would compete with the test for the interpreter's lock, and fall behind.
    line = subprocess.Popen([sys.executable, "-I", Path(__file__).with_name("delay_line.py"), str(device), str(seconds)],
                            stdin=subprocess.PIPE, pass_fds=[device], start_new_session=True)
    os.close(device)
    atexit.register(line.communicate)


@functools.cache
def enter_private_network() -> None:
    """Moves this process into a namespace that has only the condition's addresses. It stays there, because gRPC's threads outlive a test."""
    if CONDITION.round_trip_ms and not os.access("/dev/net/tun", os.W_OK):
        raise unittest.SkipTest("a delay between members needs root and /dev/net/tun")
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        raise unittest.SkipTest("a network namespace needs root")
    assert len(os.listdir("/proc/self/task")) == 1, "the threads of an earlier test stay outside the namespace; run this test in a process of its own"
    _run("ip -batch -", "link set lo up", "address flush dev lo", *(f"address add {address} dev lo" for address in CONDITION.addresses))
    if CONDITION.round_trip_ms:
        _start_delay_line(CONDITION.round_trip_ms / 2000)


class Links:
    """The links between the members of one cluster. Any thread may change them."""

    def __init__(self) -> None:
        enter_private_network()
        self.groups: dict[str, int] = {}
        self._ports: dict[str, set[int]] = {}
        self._cuts: list[tuple[str, str]] = []  # sender and receiver; overlapping partitions list a link twice
        self._distant: set[str] = set()
        self._loss_percent: dict[str, int] = {}
        self._table = f"table inet cluster{next(_ids)}"
        self._lock = threading.Lock()
        self._install()
        # Otherwise a packet that arrives outside the tracked window would lose its connection's mark, and pass a partition.
        Path("/proc/sys/net/netfilter/nf_conntrack_tcp_be_liberal").write_text("1")

    def add(self, member: str, ports: Iterable[int]) -> None:
        with self._lock:
            self.groups.setdefault(member, next(_ids))
            self._ports.setdefault(member, set()).update(ports)
            self._install()

    def cut(self, side: Iterable[str], others: Iterable[str] | None = None, one_way: bool = False) -> list[tuple[str, str]]:
        """Drops the packets from `side` to `others` (default: all other members), and unless `one_way` those back. Returns the cut links."""
        with self._lock:
            senders = set(side)
            cuts = list(itertools.product(senders, self.groups.keys() - senders if others is None else others))
            assert senders.union(*cuts) <= self.groups.keys(), f"{cuts} names a member that is not among {list(self.groups)}"
            if not one_way:
                cuts += [(receiver, sender) for sender, receiver in cuts]
            self._cuts += cuts
            self._install()
            return cuts

    def heal(self, cuts: Iterable[tuple[str, str]] | None = None) -> None:
        """Undoes one call of cut(), or by default all."""
        with self._lock:
            for link in list(self._cuts if cuts is None else cuts):
                if link in self._cuts:
                    self._cuts.remove(link)
            self._install()

    def set_distant(self, members: Iterable[str], round_trip_ms: int) -> None:
        """Delays only the links of these members. A process can have one round trip, which the condition's overrides."""
        if not os.access("/dev/net/tun", os.W_OK):
            raise unittest.SkipTest("a delay between members needs /dev/net/tun")
        with self._lock:
            _start_delay_line((CONDITION.round_trip_ms or round_trip_ms) / 2000)
            self._distant = set(members)
            self._install()

    def set_loss(self, member: str, percent: int) -> None:
        """Drops this share of the packets between the member and the others, at random."""
        with self._lock:
            self._loss_percent[member] = percent
            self._install()

    def close(self) -> None:
        _run("nft -f -", f"delete {self._table}")

    def _install(self) -> None:
        rules = [f"ct direction original meta skgid {group} ct mark set {group}" for group in self.groups.values()]
        for sender, receiver in itertools.permutations(self.groups, 2):
            is_delayed = CONDITION.round_trip_ms or self._distant & {sender, receiver}
            mark = DROPPED if (sender, receiver) in self._cuts else DELAYED if is_delayed else 0
            loss = max(self._loss_percent.get(member, 0) for member in (sender, receiver))
            for packets in (f"ct mark {self.groups[sender]} tcp dport {self._ports[receiver]}",
                            f"ct mark {self.groups[receiver]} tcp sport {self._ports[sender]}"):
                rules.append(f"{packets} meta mark set {mark}")
                if loss:
                    rules.append(f"{packets} numgen random mod 100 < {loss} meta mark set {DROPPED}")
        # A packet is dropped on arrival, since TCP would notice a drop on departure.
        _run("nft -f -", self._table, f"flush {self._table}", self._table + " {",
             "chain departure { type route hook output priority 0;", *rules, "}",
             "chain arrival { type filter hook prerouting priority raw;", f"meta mark {DROPPED} drop", "iifname delay notrack", "}", "}")
