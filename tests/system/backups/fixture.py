"""Saves and restores the members of a MemberCase with the programs of etcd."""
import json

from etcd_member.fixture import KVBUS_ETCD, NAMES, READY
from harness.conditions import HOST


def run_etcd(case, name, *flags):
    case.spawn("etcd", ["etcd", *case.flags_of(name), f"--advertise-client-urls=http://{HOST}:{case.port_of(name)}", *flags], READY)


def revision_in(case, file):
    return json.loads(case.sh(f"etcdctl snapshot status {file} -w json"))["revision"]


def findings(case, name):
    return {each["kind"]: each["finding"] for each in case.doctor_findings(f"kvctl --endpoints ipc://$PWD/{name}.etcd/kvbus.run/root")}


def save_and_go_on(case, *flags, names=("m1",)):
    """The snapshot has the key `saved`, and the stopped members also have `later`."""
    case.bootstrap(names, *flags)
    case.put("saved", "", node="m1")
    case.ctl("m1", "snapshot save s.db")
    case.put("later", "", node="m1")
    for name in names:
        case.stop(name)


def restore(case, name, names, flags="", file="s.db"):
    case.sh(f"etcdctl snapshot restore {file} --name {name} {' '.join(case.first_start(name, names))} {flags}")


def refuses(case, name, text, *flags):
    case.says(" ".join([str(KVBUS_ETCD), *case.flags_of(name), *flags]), 1, text)


def assert_one_cluster(case):
    for name in NAMES:
        case.await_ready(name)
        case.put(name, "", node=name)
    case.assertEqual([case.keys(name) for name in NAMES], [[*NAMES, "saved"]] * 3)
