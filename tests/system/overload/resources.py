"""Makes one resource of a cluster scarce."""
import os
import signal
import subprocess
import unittest

from harness.cluster import BUILD, Cluster


def limit_links(case, megabits):
    """What each member sends to the others. Clients are not affected."""
    peer_ports = {case.ports[each] + 1 for each in case.links.groups}
    limit_packets(case, megabits, [[f"ct mark {group} tcp dport {peer_ports}", f"tcp sport {case.ports[name] + 1}"]
                                   for name, group in case.links.groups.items()])


def limit_link_to(case, name, megabits):
    """What the other members send to this one."""
    limit_packets(case, megabits, [[f"tcp dport {case.ports[name] + 1}"]])


def limit_packets(case, megabits, links):
    """Each link is a list of nftables matches, whose packets share the rate."""
    rules, commands = [], ["qdisc add dev lo root handle 1: htb"]
    for number, matches in enumerate(links, 1):
        rules += [f"{match} meta priority set 1:{number}" for match in matches]
        commands += [f"class add dev lo parent 1: classid 1:{number} htb rate {megabits}mbit quantum 9000",
                     f"qdisc add dev lo parent 1:{number} bfifo limit {megabits * 10_000}"]
    case.addCleanup(case.sh, "tc qdisc delete dev lo root; nft delete table inet bandwidth")
    # With segmentation offload, three packets of 64 KiB would fill a queue, and lock the other connections out for seconds.
    case.sh("ip link set lo mtu 9000 gso_max_segs 1; tc -batch -", "\n".join(commands).encode())
    chain = ["table inet bandwidth {", "chain departure { type filter hook postrouting priority 0;", *rules, "}", "}", ""]
    case.sh("nft -f -", "\n".join(chain).encode())


def lift_link_limits(case):
    case.sh("tc qdisc replace dev lo root handle 2: pfifo")


def mount_slow_disks(case, names, megabytes_per_second, start=None):
    """Returns the directory that has a file system for each name. `start` gets that directory, and runs before the rate is limited."""
    program = BUILD / "compare/slowdisk"
    if not program.exists() or not all(os.access(device, os.W_OK) for device in ("/dev/fuse", "/dev/loop-control")):
        raise unittest.SkipTest("a slow disk needs root, FUSE and loop devices, and 'tools/comparison/prepare disks'")
    servers = Cluster().__enter__()
    case.addCleanup(servers.__exit__)

    def toggle_limit(name):
        if start:
            servers.nodes[name].send_signal(signal.SIGUSR2)
    for name in names:
        servers.sh(f"mkdir {name} {name}.fuse")
        servers.background(name, f"setsid '{program}' {name}.fuse 1 {megabytes_per_second}")
        case.addCleanup(servers.stop, name)
        case.addCleanup(servers.eventually, f"! mountpoint -q {name} || umount {name}")
        servers.eventually(f"test -e {name}.fuse/disk")
        toggle_limit(name)
        servers.sh(f"mkfs.ext4 -qF -J size=16 {name}.fuse/disk; mount -o loop,noinit_itable {name}.fuse/disk {name}")
    case.addCleanup(case.stop_all)
    if start:
        start(servers.dir)
    for name in names:
        toggle_limit(name)
    return servers.dir


def share_one_core(case, competitors):
    """Returns the words that run a member on one core, beside so many busy processes. The test keeps the other cores."""
    cores = sorted(os.sched_getaffinity(0))
    if len(cores) < 2:
        raise unittest.SkipTest("the load needs a core of its own")
    pinned = ["taskset", "--cpu-list", str(cores[0])]
    for _ in range(competitors):
        busy = subprocess.Popen([*pinned, "setpriv", "--pdeathsig=KILL", "sh", "-c", "while :; do :; done"])
        case.addCleanup(busy.wait)
        case.addCleanup(busy.kill)
    os.sched_setaffinity(0, cores[1:])
    case.addCleanup(os.sched_setaffinity, 0, cores)
    return pinned
