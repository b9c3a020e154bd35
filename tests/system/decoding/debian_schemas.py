"""Debian's packages of Kubernetes' schemas, unpacked into the build directory."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness.cluster import BUILD

APT = Path(__file__).resolve().parents[3] / "tools/comparison/apt_unstable"


def debian_schemas(suite):
    target = BUILD / f"kubernetes-schemas-{suite}"
    if not target.exists():
        with tempfile.TemporaryDirectory(dir=BUILD) as scratch:
            download = [APT, scratch, "download", "golang-k8s-api-dev", "golang-k8s-apimachinery-dev"]
            if subprocess.run(download, env=os.environ | {"KVBUS_DEBIAN_SUITE": suite}).returncode != 0:
                raise unittest.SkipTest(f"apt-get cannot download Kubernetes' schemas; put k8s.io/api and k8s.io/apimachinery into {target}")
            for package in Path(scratch).glob("*.deb"):
                subprocess.run(["dpkg-deb", "-x", package, scratch], check=True)
            Path(scratch, "usr/share/gocode/src").rename(target)
    return target
