"""Runs a stop command of the manual against local processes. Its ssh is a stand-in, which connects to nothing."""
import re
from pathlib import Path

DEPLOY = Path(__file__).resolve().parents[3] / "deploy"

# Each function sends the signal that systemd, the kubelet or the container runtime would send.
SSH = r"""#!/bin/bash
pid=$(cat "e${1##*.}.pid") || exit 255
systemctl() {
    case $* in
        "disable --now"*" etcd") kill -TERM "$pid" ;;
        "kill -s KILL etcd") kill -KILL "$pid" ;;
        *) false ;;
    esac
}
mv() { [[ $1 == */manifests/etcd.yaml ]] && kill -TERM "$pid"; }
crictl() {
    case $* in
        "ps -q --name ^etcd$") echo container ;;
        "stop --timeout 0 container") kill -KILL "$pid" ;;
        *) false ;;
    esac
}
PATH=/nonexistent
eval "${*:2}"
"""


def stop_flag_of(page, case):
    """The page's --stop-etcd with its argument. The host 10.0.0.N runs the case's process eN."""
    (case.dir / "hosts").mkdir()
    (case.dir / "hosts/ssh").write_text(SSH)
    (case.dir / "hosts/ssh").chmod(0o755)
    case.env["PATH"] = f"{case.dir}/hosts:{case.env['PATH']}"
    assert case.sh("command -v ssh").strip() == f"{case.dir}/hosts/ssh"
    for name in case.etcd_commands:
        (case.dir / f"{name}.pid").write_text(str(case.nodes[name].pid))
    flag, = re.findall(r"--stop-etcd '[^']+'", (DEPLOY / page).read_text())
    return flag
