"""Steps and checks for a KvbusEtcdForm with the members n1, n2 and so on, and the witness w."""
import json

from conditions.forms import answer
from harness.cluster import wait_for


def found_with_witness(case, count=2):
    case.names = [f"n{number}" for number in range(1, count + 1)]
    case.bootstrap([*case.names, "w"], "--initial-witness=w")
    await_release(case)  # Until then, the loss of the leader may stop the cluster.


def leader_first(case):
    """Returns the members with data that run, once one of them leads."""
    running = [name for name in case.names if name in case.nodes and case.nodes[name].poll() is None]
    leaders = []

    def has_leader():
        leaders[:] = [name for name in running if case.metric(name, "etcd_server_is_leader")]
        return len(leaders) == 1
    wait_for(has_leader, case.logs)
    return [*leaders, *(name for name in running if name not in leaders)]


def await_release(case):
    wait_for(lambda: all(case.metric(name, "kvbus_raft_has_leader") and not case.metric(name, "kvbus_witness_stands_in")
                         for name in (*case.names, "w")), case.logs)


def put(case, name, key, value=b"v"):
    case.assertIsInstance(answer(case, case.client(name), "Put", key=key, value=value), dict)


def count_keys(case, name):
    return int(answer(case, case.client(name), "Range", key=b"\0", range_end=b"\0", count_only=True).get("count", 0))


def findings(case, name):
    found = case.attempt(f"kvctl --endpoints {case.native_endpoint(name)} doctor -w json").stdout
    return [f"{each['kind']}: {each['finding']}: {each['wayOut']}" for each in json.loads(found or "[]")]


def await_finding(case, name, text):
    wait_for(lambda: any(text in finding for finding in findings(case, name)), lambda: f"{text!r} in {findings(case, name)}")


def assert_waits_for(case, holder, returned):
    """`returned` runs beside the witness, and lacks writes."""
    await_finding(case, returned, f"the cluster waits for member {holder}")
    for method, fields in (("Put", {"key": b"split"}), ("Range", {"key": b"a"})):
        case.assertRegex(case.client(returned).attempt(method, 2, **fields), "^(UNAVAILABLE|DEADLINE_EXCEEDED)")
