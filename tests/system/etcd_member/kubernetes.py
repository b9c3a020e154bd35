"""Kubernetes' programs, from conda-forge."""
import shutil
import subprocess
import unittest

from harness.cluster import BUILD

PROGRAMS = BUILD / "kubernetes/bin"


def kubernetes_program(name):
    programs, package = (BUILD / "kubectl/bin", "client") if name == "kubectl" else (PROGRAMS, "server")
    if not (programs / name).exists():
        if not shutil.which("micromamba"):
            raise unittest.SkipTest(f"install micromamba, or put {name} of Kubernetes 1.34 into {programs}")
        subprocess.run(["micromamba", "create", "-qy", "-p", programs.parent, "-c", "conda-forge", "--override-channels",
                        f"kubernetes-{package}=1.34"], check=True)
    return programs / name
