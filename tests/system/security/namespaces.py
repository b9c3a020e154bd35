"""Machines 10.0.0.1, 10.0.0.2, … on a switch, all in network namespaces that have no way out.

The thread that enters is on the switch, at 10.0.0.254, and so are the processes that it starts. Nothing has a name
on this machine, so nothing is left behind.
"""
import ctypes
import os
import shutil
import subprocess

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)
IP = shutil.which("ip", path="/usr/bin:/usr/sbin:/bin:/sbin")


def can_make_namespaces():
    script = f"{IP} link add switch type bridge && {IP} link add left type veth peer name right"
    return IP is not None and subprocess.run(["unshare", "--net", "sh", "-c", script], capture_output=True).returncode == 0


class Namespaces:
    def __init__(self, machines):
        self.count = machines

    def enter_new(self):
        assert LIBC.unshare(CLONE_NEWNET) == 0
        self.descriptors.append(os.open("/proc/thread-self/ns/net", os.O_RDONLY))

    def path(self, number):
        return f"/proc/{os.getpid()}/fd/{self.descriptors[number]}"

    def on(self, number):
        """The words before a command that is to run on that machine."""
        return ["nsenter", f"--net={self.path(number)}"]

    def __enter__(self):
        self.descriptors = [os.open("/proc/thread-self/ns/net", os.O_RDONLY)]
        for _ in range(self.count + 1):  # the last is the switch
            self.enter_new()

        def ip(lines, prefix=()):
            subprocess.run([*prefix, IP, "-batch", "-"], input="\n".join(lines), text=True, check=True)

        ip(["link set lo up", "link add switch up type bridge", "address add 10.0.0.254/24 dev switch"])
        for number in range(1, self.count + 1):
            ip([f"link add port{number} up master switch type veth peer name eth0 netns {self.path(number)}"])
            ip(["link set lo up", "link set eth0 up", f"address add 10.0.0.{number}/24 dev eth0"], self.on(number))
        return self

    def __exit__(self, *_):
        assert LIBC.setns(self.descriptors[0], CLONE_NEWNET) == 0
        for descriptor in self.descriptors:
            os.close(descriptor)
