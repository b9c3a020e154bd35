"""Ports for the tests in Python, held until their module ends."""
import random
import socket
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "tools/comparison"))
import clusters


def reserve_ports(count):
    """Returns the first. Other tests keep off them: see harness/ports.cc."""
    for first in random.sample(range(10_000, 31_000), 100):
        try:
            for port in range(first, first + count):
                unittest.enterModuleContext(socket.socket(socket.AF_UNIX)).bind(f"\0kvbus-test-port-{port}")
            clusters.require_free(range(first, first + count))
            return first
        except (OSError, clusters.Failure):
            continue
    raise AssertionError("no free ports")
