"""delay_line.py DESCRIPTOR SECONDS: returns each packet of a TUN device after that time, until standard input ends."""
import os
import select
import sys
import time
from collections import deque
from contextlib import suppress


def main(device: int, seconds: float) -> None:
    with suppress(PermissionError):
        os.nice(-10)  # A busy machine must not make the link longer.
    os.set_blocking(device, False)
    in_flight: deque[tuple[float, bytes]] = deque()
    while 0 not in select.select([0, device], [], [], max(0, in_flight[0][0] - time.monotonic()) if in_flight else None)[0]:
        with suppress(BlockingIOError):
            while packet := os.read(device, 1 << 16):
                in_flight.append((time.monotonic() + seconds, packet))
        while in_flight and in_flight[0][0] <= time.monotonic():
            os.write(device, in_flight.popleft()[1])


if __name__ == "__main__":
    main(int(sys.argv[1]), float(sys.argv[2]))
