"""A bare Debian 12 in a directory, booted with systemd in a namespace that has no network but its own loopback."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness.cluster import BUILD, wait_for

BARE = BUILD / "bare-debian"


def bare_debian():
    if os.geteuid() != 0 or not all(map(shutil.which, ("debootstrap", "systemd-nspawn"))):
        raise unittest.SkipTest("it takes root, and the packages debootstrap and systemd-container")
    if not BARE.exists():
        mirror = subprocess.check_output(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Release: bookworm"], text=True).split()[0]
        part = BARE.with_suffix(".part")
        shutil.rmtree(part, ignore_errors=True)
        subprocess.run(["debootstrap", "--variant=minbase", "--include=systemd,systemd-sysv,dbus,ca-certificates", "bookworm", part, mirror],
                       check=True, stdout=subprocess.DEVNULL)
        part.rename(BARE)
    return BARE


class Machine:
    def __init__(self, case):
        self.case = case
        self.root = Path(case.enterContext(tempfile.TemporaryDirectory(dir=BUILD))) / "root"
        subprocess.run(["cp", "-a", bare_debian(), self.root], check=True)

    def fetch_dependencies(self, *packages):
        """Into apt's cache, while this machine's network can be used. `packages` are files."""
        for package in packages:
            shutil.copy(package, self.root / "root")
        subprocess.run(["chroot", self.root, "sh", "-c", 'apt-get -qq update && apt-get -qq install -y --download-only "$@"', "sh",
                        *(f"/root/{package.name}" for package in packages)],
                       check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def boot(self):
        nspawn = subprocess.Popen(["systemd-nspawn", "-b", "-D", self.root, "--register=no", "--keep-unit", "--private-network", "--console=pipe"],
                                  stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.case.addCleanup(nspawn.wait)
        self.case.addCleanup(nspawn.terminate)
        def is_up():
            if nspawn.poll() is not None:
                raise unittest.SkipTest("systemd-nspawn cannot boot here")
            children = Path(f"/proc/{nspawn.pid}/task/{nspawn.pid}/children").read_text().split()
            self.init = children[-1] if children else None
            return self.init and self.attempt("systemctl is-system-running").stdout.strip() in ("running", "degraded")
        wait_for(is_up, lambda: "systemd")

    def command(self, script):
        return ["nsenter", "-t", self.init, "-a", "env", "-i", "-C", "/root", "HOME=/root", "PATH=/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive",
                "bash", "-eo", "pipefail", "-c", script]

    def attempt(self, script):
        return subprocess.run(self.command(script), capture_output=True, text=True, timeout=300, stdin=subprocess.DEVNULL)

    def sh(self, script):
        done = self.attempt(script)
        if done.returncode != 0:
            self.case.fail(f"{script}\n{done.stdout}{done.stderr}{self.journal()}")
        return done.stdout.strip()

    def journal(self):
        return self.attempt("journalctl -n 40").stdout
