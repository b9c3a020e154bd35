"""A TCP relay on loopback that delays all bytes, and does not limit their rate."""
import socket
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from queue import SimpleQueue
from threading import Thread


def forward(source: socket.socket, target: socket.socket, delay: float) -> None:
    in_flight: SimpleQueue[tuple[float, bytes]] = SimpleQueue()

    def deliver() -> None:
        with suppress(OSError):
            for due, data in iter(in_flight.get, (0, b"")):
                time.sleep(max(0, due - time.monotonic()))
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)

    target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    Thread(target=deliver, daemon=True).start()
    with suppress(OSError):
        while data := source.recv(1 << 20):
            in_flight.put((time.monotonic() + delay, data))
    in_flight.put((0, b""))


@contextmanager
def slow_link(endpoint: str, round_trip: float) -> Iterator[str]:
    """Yields the HOST:PORT that leads to `endpoint`."""
    host, port = endpoint.split(":")

    def accept(listener: socket.socket) -> None:
        with suppress(OSError):
            while True:
                client, server = listener.accept()[0], socket.create_connection((host, int(port)))
                for ends in ((client, server), (server, client)):
                    Thread(target=forward, args=(*ends, round_trip / 2), daemon=True).start()

    with socket.create_server((host, 0)) as listener:
        Thread(target=accept, args=(listener,), daemon=True).start()
        yield f"{host}:{listener.getsockname()[1]}"
        listener.shutdown(socket.SHUT_RDWR)
