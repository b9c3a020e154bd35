"""Kubernetes' programs, from conda-forge."""
import shutil
import subprocess
import unittest

from harness.cluster import BUILD

PROGRAMS = BUILD / "kubernetes/bin"


def kubernetes_program(name):
    if not (PROGRAMS / name).exists():
        if not shutil.which("micromamba"):
            raise unittest.SkipTest(f"install micromamba, or put {name} of Kubernetes 1.34 into {PROGRAMS}")
        subprocess.run(["micromamba", "create", "-qy", "-p", PROGRAMS.parent, "-c", "conda-forge", "--override-channels",
                        "kubernetes-server=1.34"], check=True)
    return PROGRAMS / name
