"""Ports for the tests in Python, held until their module ends."""
import random
import socket
import unittest

from harness.conditions import ADDRESS


def require_free(ports: range) -> None:
    for port in ports:
        with socket.socket(socket.AF_INET6 if ":" in ADDRESS else socket.AF_INET) as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind((ADDRESS, port))
            except OSError:
                raise OSError(f"port {port} is in use; choose another --base-port") from None


def reserve_ports(count: int) -> int:
    """Returns the first. Other tests keep off them: see harness/ports.cc."""
    for first in random.sample(range(10_000, 31_000), 100):
        try:
            for port in range(first, first + count):
                unittest.enterModuleContext(socket.socket(socket.AF_UNIX)).bind(f"\0kvbus-test-port-{port}")
            require_free(range(first, first + count))
            return first
        except OSError:
            continue
    raise AssertionError("no free ports")
