"""Flips bits in the memory of a running member."""
import contextlib
import os
from pathlib import Path

from etcd_member.fixture import MemberCase
from harness.cluster import wait_for

REBUILDS = "kvbus_state_rebuilds_total"
PIECE_BYTES = 8 << 20


def flip_bit(pid, text):
    """Flips a bit in the last byte of each copy of `text`, and returns their number."""
    mappings = [line.split() for line in Path(f"/proc/{pid}/maps").read_text().splitlines()]
    flipped = 0
    with open(f"/proc/{pid}/mem", "r+b", 0) as memory:
        for span in (fields[0] for fields in mappings if fields[1] == "rw-p" and fields[4] == "0"):
            begin, end = (int(address, 16) for address in span.split("-"))
            for start in range(begin, end, PIECE_BYTES):
                with contextlib.suppress(OSError):  # The member runs on, and may have unmapped this piece by now.
                    piece, at = os.pread(memory.fileno(), min(PIECE_BYTES + len(text) - 1, end - start), start), -1
                    while (at := piece.find(text, at + 1)) >= 0:
                        flipped += os.pwrite(memory.fileno(), bytes([text[-1] ^ 1]), start + at + len(text) - 1)
    return flipped


class DamageCase(MemberCase):
    def flip(self, name, text):
        self.log_starts[name] = self.log_length(name)
        self.assertGreater(flip_bit(self.nodes[name].pid, text), 0)

    def await_rebuild(self, name, count=1):
        self.wait_for_log(name, "CORRUPT", self.log_starts[name])
        self.await_ready(name)
        wait_for(lambda: self.metric(name, REBUILDS) == count, self.logs)
