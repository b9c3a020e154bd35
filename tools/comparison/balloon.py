"""Keeps a measurement clear of the balloon device, by which a virtual machine returns freed memory to its host.

The kernel does that two and four seconds after a process has ended. Under Firecracker the disk stands still
meanwhile, for about half a millisecond a mebibyte, whoever writes to it.
"""
import time
from pathlib import Path

NOTICEABLE_MIB = 100  # less is mostly taken up by the next process
RETURNED_AFTER_SECONDS = 5


class Balloon:
    def __init__(self) -> None:
        self.is_present = any(Path("/sys/bus/virtio/drivers/virtio_balloon").glob("virtio*"))
        self.quiet_from = 0.0

    def note_freed(self, mib: float) -> None:
        if self.is_present and mib >= NOTICEABLE_MIB:
            self.quiet_from = time.monotonic() + RETURNED_AFTER_SECONDS

    def wait_until_quiet(self) -> None:
        time.sleep(max(0, self.quiet_from - time.monotonic()))
