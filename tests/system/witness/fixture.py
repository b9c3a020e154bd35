"""Steps and checks for a KvbusEtcdForm with the members n1, n2 and so on, and the witness w."""
from base64 import b64decode

from conditions.forms import answer
from harness.cluster import SLOW_DISK, wait_for
from harness.writer import Writer

STALL_MS = 600_000  # a sync that outlasts any test


class SlowDisks:
    """Lets a test slow down each member's disk."""

    def run_member(self, name, *flags, prefix=(), **options):
        preload = ["env", f"LD_PRELOAD={SLOW_DISK}", f"KVBUS_TEST_SYNC_DELAY={self.dir}/{name}.delay"]
        return super().run_member(name, *flags, prefix=[*prefix, *preload], **options)

    def delay_syncs(self, name, milliseconds):
        (self.dir / f"{name}.delay").write_text(str(milliseconds))


def ask(case, name, method, **fields):
    """Returns the reply, once the member serves. The connection is closed, since a stopping member would wait for it."""
    client = case.client(name)
    with client.channel:
        reply = answer(case, client, method, **fields)
    case.assertIsInstance(reply, dict)
    return reply


def found_with_witness(case, count=2, flags=()):
    case.names = [f"n{number}" for number in range(1, count + 1)]
    case.bootstrap([*case.names, "w"], "--initial-witness=w", *flags)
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


def is_released(case, name):
    """Whether this member has a leader, and knows of no stand-in and no missing record."""
    return case.metric(name, "kvbus_raft_has_leader") and not case.metric(name, "kvbus_witness_(?:stands_in|lacks_record)")


def await_release(case):
    wait_for(lambda: all(is_released(case, name) for name in (*case.names, "w")), case.logs)


def member_id(case, name):
    return int(ask(case, name, "Status")["header"]["member_id"])


def move_leader(case, name):
    def has_moved():
        leader = leader_first(case)[0]
        if leader != name:
            case.client(leader).attempt("MoveLeader", targetID=member_id(case, name))
        return leader == name
    wait_for(has_moved, lambda: f"{name} to lead{case.logs()}")


def put(case, name, key, value=b"v"):
    ask(case, name, "Put", key=key, value=value)


def count_keys(case, name):
    return int(ask(case, name, "Range", key=b"\0", range_end=b"\0", count_only=True).get("count", 0))


def assert_has_keys(case, name, keys):
    """By a linearizable read, which waits until the member serves."""
    stored = ask(case, name, "Range", key=b"\0", range_end=b"\0", keys_only=True)
    case.assertEqual(set(keys) - {b64decode(record["key"]) for record in stored.get("kvs", ())}, set(), f"{name} lacks acknowledged writes")


def steady_writer(case, name):
    """Puts new keys at this member, whenever it serves. The acknowledgements are the keys."""
    client = case.client(name)

    def write(number):
        key = f"{name}/{number}".encode()
        return key if isinstance(client.attempt("Put", 3, key=key), dict) else None
    return Writer(case, write, pause=0.01)


def assert_refuses_calls(case, name):
    for method, fields in (("Put", {"key": b"split"}), ("Range", {"key": b"a"})):
        case.assertRegex(case.client(name).attempt(method, 2, **fields), "^(UNAVAILABLE|DEADLINE_EXCEEDED)")


def findings(case, name):
    found = case.doctor_findings(f"kvctl --endpoints {case.native_endpoint(name)}")
    return [f"{each['kind']}: {each['finding']}: {each['wayOut']}" for each in found]


def await_finding(case, name, text):
    wait_for(lambda: any(text in finding for finding in findings(case, name)), lambda: f"{text!r} in {findings(case, name)}")


def assert_waits_for(case, holder, returned):
    """`returned` runs beside the witness, and lacks writes."""
    await_finding(case, returned, f"the cluster waits for member {holder}")
    assert_refuses_calls(case, returned)


def found_again(case):
    """Restarts the members with empty directories, as when their volumes are not mounted. NAME.original is the former directory."""
    for name in case.names:
        case.kill(name)
    for name in case.names:
        (case.dir / f"{name}.etcd").rename(case.dir / f"{name}.original")
        case.run_member(name, *case.first_start(name, [*case.names, "w"]), "--initial-witness=w", wait=False)


def await_split(case):
    """All members with data raise the alarm, and serve nothing."""
    for name in case.names:
        case.wait_for_log(name, "alarm SPLIT", case.log_starts[name])
    for name in case.names:
        case.assertEqual(case.page(name, "/readyz")[0], 503)
        case.assertIsInstance(case.client(name).attempt("Range", 2, key=b"a"), str)
