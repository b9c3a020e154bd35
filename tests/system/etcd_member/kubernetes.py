"""Kubernetes' programs, from conda-forge."""
import shutil
import subprocess
import unittest

from harness.cluster import BUILD

PROGRAMS = BUILD / "kubernetes/bin"


def kubernetes_program(name):
    if name == "kubectl":
        return conda_program(name, "kubernetes-client=1.34", BUILD / "kubectl/bin")
    return conda_program(name, "kubernetes-server=1.34", PROGRAMS)


def conda_program(name, package=None, programs=None):
    package, programs = package or name, programs or BUILD / name / "bin"
    if not (programs / name).exists():
        if not shutil.which("micromamba"):
            raise unittest.SkipTest(f"install micromamba, or put {name} of conda-forge's {package} into {programs}")
        subprocess.run(["micromamba", "create", "-qy", "-p", programs.parent, "-c", "conda-forge", "--override-channels", package], check=True)
    return programs / name
