"""An ext4 for each member, on a loop device that slowdisk.c serves. Needs root."""
import os
from contextlib import ExitStack

from clusters import NAMES, Failure
from harness.cluster import BUILD, Cluster

FLUSH_MS, MB_PER_SECOND = 20, 10


def require_devices() -> None:
    if not all(os.access(device, os.W_OK) for device in ("/dev/fuse", "/dev/loop-control")):
        raise Failure("slow disks need root, /dev/fuse and loop devices; --member runs without them")


def mount(cleanup: ExitStack) -> Cluster:
    """Member NAME gets the directory NAME of the result, and the process NAME serves its disk."""
    require_devices()
    servers = cleanup.enter_context(Cluster())
    for name in NAMES:
        servers.sh(f"mkdir {name} {name}.fuse")
        # In a session of its own, the disk survives Ctrl-C until its file system is unmounted.
        servers.background(name, f"setsid '{BUILD}/compare/slowdisk' {name}.fuse {FLUSH_MS} {MB_PER_SECOND}")
        cleanup.callback(servers.stop, name)
        cleanup.callback(servers.eventually, f"! mountpoint -q {name} || umount {name}")
        servers.eventually(f"test -e {name}.fuse/disk")
        servers.sh(f"mkfs.ext4 -qF -E lazy_itable_init=1,lazy_journal_init=1 -J size=16 {name}.fuse/disk;"
                   f"mount -o loop,noinit_itable {name}.fuse/disk {name}")
    return servers
