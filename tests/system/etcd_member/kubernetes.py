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


def apiserver_command(case, etcd_urls, certificate, service_range="10.96.0.0/24"):
    """Lacks only the addresses and the credentials for etcd. The bearer token `token` is an administrator's."""
    (case.dir / "tokens").write_text("token,admin,1,system:masters\n")
    return (f"{kubernetes_program('kube-apiserver')} --etcd-servers {etcd_urls} --token-auth-file tokens "
            f"--tls-cert-file {certificate}.crt --tls-private-key-file {certificate}.key "
            f"--service-account-key-file {certificate}.crt --service-account-signing-key-file {certificate}.key "
            f"--service-account-issuer https://issuer.invalid --service-cluster-ip-range {service_range}")


def conda_program(name, package=None, programs=None):
    package, programs = package or name, programs or BUILD / name / "bin"
    if not (programs / name).exists():
        if not shutil.which("micromamba"):
            raise unittest.SkipTest(f"install micromamba, or put {name} of conda-forge's {package} into {programs}")
        subprocess.run(["micromamba", "create", "-qy", "-p", programs.parent, "-c", "conda-forge", "--override-channels", package], check=True)
    return programs / name
