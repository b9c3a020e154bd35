"""Nobody acts without the right to. tests/unit/node/access_test.cc has the matrix of the native protocol."""
import http.client
import json
import re
import signal
import subprocess

from etcd_api.fixture import ROOT_KEY, EtcdCase, b64
from etcd_api.grpc_client import PATHS, TYPES, as_dict
from harness.cluster import PATIENCE, wait_for

ROOT = {"root"}
WRITERS = ROOT | {"writer"}
READERS = WRITERS | {"read-only"}
USERS = READERS | {"other-prefix"}
ALL = USERS | {"anonymous", "unknown", "revoked"}
KEY, ELECTION = dict(key=b"app/k"), dict(name=b"app/election")
LEADER = dict(leader=dict(ELECTION, key=b"app/election/9", rev=1, lease=7))
INSIDE, BEYOND = dict(KEY, range_end=b"app/l"), dict(KEY, range_end=b"b")  # The permissions end between the two.

# Who may make each request. Lease 7 holds app/k.
MATRIX = [
    (READERS, KEY, "Range RangeStream"), (WRITERS, KEY, "Put DeleteRange Unlock"), (READERS, dict(create_request=KEY), "Watch"),
    (WRITERS, dict(failure=[dict(request_txn=dict(success=[dict(request_put=KEY)]))]), "Txn"),
    (READERS, dict(compare=[KEY]), "Txn"), (READERS, dict(success=[dict(request_range=dict(KEY, serializable=True))]), "Txn"),
    (READERS, INSIDE, "Range RangeStream"), (WRITERS, INSIDE, "DeleteRange"), (READERS, dict(create_request=INSIDE), "Watch"),
    (ROOT, BEYOND, "Range RangeStream DeleteRange"), (ROOT, dict(BEYOND, sort_target="VALUE"), "Range"), (ROOT, dict(create_request=BEYOND), "Watch"),
    (ROOT, dict(compare=[BEYOND]), "Txn"), (ROOT, dict(success=[dict(request_range=BEYOND)]), "Txn"),
    (USERS, {}, "Txn LeaseRevoke LeaseTimeToLive LeaseKeepAlive"), (ROOT, dict(revision=1), "Compact"),
    (USERS, dict(TTL=600), "LeaseGrant"), (WRITERS, dict(ID=7), "LeaseRevoke LeaseKeepAlive"), (USERS, dict(ID=7), "LeaseTimeToLive"),
    (READERS, dict(ID=7, keys=True), "LeaseTimeToLive"), (READERS, {}, "LeaseLeases"),
    (WRITERS, dict(name=b"app/lock", lease=7), "Lock Campaign"), (WRITERS, LEADER, "Proclaim Resign"), (READERS, ELECTION, "Leader Observe"),
    (ALL, {}, "MemberList Status Alarm AuthStatus HealthCheck HealthWatch"), (ALL, dict(name="writer", password="pw"), "Authenticate"),
    (ROOT, dict(action="DEACTIVATE"), "Alarm"), (ROOT, dict(action="ACTIVATE"), "Alarm"),
    (ROOT, {}, "MemberAdd MemberRemove MemberUpdate MemberPromote MoveLeader Defragment Hash HashKV Downgrade Snapshot UserList RoleList AuthEnable"),
    (ROOT, dict(name="x"), "UserAdd UserGet UserChangePassword UserDelete RoleAdd RoleGrantPermission"),
    (ROOT, dict(role="x"), "UserGrantRole UserRevokeRole RoleGet RoleRevokePermission RoleDelete"),
    (WRITERS, dict(name="writer"), "UserGet"), (WRITERS, dict(role="writer"), "RoleGet"),
    (ROOT, dict(key=b"other/k", lease=7), "Put"), (ROOT, dict(name=b"other/lock", lease=7), "Lock"), (ROOT, {}, "AuthDisable")]


def is_refusal(reply):
    assert reply is not None
    return bool(re.search("permission denied|user name is empty|invalid auth token", str(reply)))


class Access(EtcdCase):
    def check_matrix(self, attempt):
        root = self.serve_with_users()
        callers = {"anonymous": root.with_token(None), "unknown": root.with_token("abc.1"), "revoked": root.add_user("revoked", b"app"),
                   "read-only": root.add_user("read-only", b"app", "READ"), "other-prefix": root.add_user("other-prefix", b"other"),
                   "writer": root.add_user("writer", b"app"), "root": root}
        root.UserDelete(name="revoked")
        # Connect carries native requests, whose rights kvctl/url_commands_test.py checks for every command and caller.
        self.assertEqual(PATHS.keys() ^ {method for *_, methods in MATRIX for method in methods.split()}, {"Connect"})
        root.Put(key=b"app/election/1")
        for expected, request, methods in MATRIX:
            for method in methods.split():
                root.attempt("LeaseGrant", ID=7, TTL=600)
                root.Put(**KEY, lease=7)
                with self.subTest(method=method, request=request):
                    replies = {name: attempt(caller, method, request) for name, caller in callers.items()}
                    self.assertEqual({name for name, reply in replies.items() if not is_refusal(reply)}, expected, replies)

    def test_every_method_against_every_caller_by_grpc(self):
        self.check_matrix(lambda caller, method, request: caller.attempt(method, **request))

    def test_every_method_against_every_caller_by_json(self):
        def attempt(caller, method, request):
            if not PATHS[method][1]:
                return caller.attempt(method, **request)
            headers = {"Authorization": caller.token} if caller.token else {}
            with self.open(PATHS[method][1][1:], as_dict(TYPES[method][0](**request)), **headers) as response:
                return response.readline()
        self.check_matrix(attempt)

    def test_a_setting_closes_discovery(self):
        root = self.serve_with_users(section="anonymous-discovery = false\n")
        user = root.add_user("a", b"a")
        for method in ("MemberList", "Status", "Alarm", "AuthStatus"):
            self.assertEqual([is_refusal(each.attempt(method)) for each in (self.client(), user.with_token("x"), user)], [True, True, False])

    def test_leases_and_streams_from_before_auth_enable_are_guarded(self):
        self.serve_with_users()
        self.sh("kvctl auth disable")
        anonymous = self.client()
        anonymous.LeaseGrant(ID=7, TTL=600)
        anonymous.Put(**KEY, lease=7)
        watch, renewals = self.begin_watch(anonymous, **KEY), anonymous.stream("LeaseKeepAlive")
        self.assertEqual(renewals.send(ID=7).next()["TTL"], "600")
        self.sh("kvctl auth enable; kvctl put app/k secret --ignore-lease")
        for reply in (anonymous.attempt("LeaseRevoke", ID=7), renewals.send(ID=7).next()):
            self.assertTrue(is_refusal(reply), reply)
        self.assertEqual(watch.next(), "UNAVAILABLE: kvbus: authentication is enabled now; log in")
        self.assertTrue(is_refusal(anonymous.watch(**KEY).next()))

    def test_the_rights_of_the_gateway_are_not_those_of_anonymous_callers(self):
        self.serve_with_users().add_user("a", b"app")
        self.sh("kvctl user grant-role kvetcd a")
        self.assertIn("user name is empty", self.client().attempt("Range", **KEY))
        self.assertIn("user name is empty", self.client().attempt("Watch", create_request=KEY)["cancel_reason"])

    def test_a_user_without_a_password_gets_none(self):
        root = self.serve_with_users()
        root.UserAdd(name="system:apiserver", options=dict(no_password=True))
        self.assertIn("no password user", root.attempt("UserChangePassword", name="system:apiserver", password="pw"))
        self.assertIn("authentication failed", root.attempt("Authenticate", name="system:apiserver", password="pw"))
        self.assertIn("send the password", root.attempt("UserChangePassword", name="root", hashedPassword="JDJh"))
        hashed = subprocess.run(["perl", "-e", "print crypt('new', '$2b$04$' . 'u' x 22)"], capture_output=True, check=True).stdout
        root.UserAdd(name="hashed", hashedPassword=b64(hashed))
        self.assertIn("token", root.Authenticate(name="hashed", password="new"))
        self.assertIn("control character", root.attempt("UserAdd", name="a\u009b"))

    def test_tokens_are_ignored_while_authentication_is_off_and_end_when_it_is_enabled(self):
        root = self.serve_with_users(section=ROOT_KEY)
        root.AuthDisable()
        self.put("k", "v", Authorization="Basic cHJveHk6c2VjcmV0")
        root.with_token("abc.1").Put(**KEY)
        root.AuthEnable()
        self.assertIn("invalid auth token", root.attempt("Range", **KEY))
        self.put("k", "v", **{"Grpc-Metadata-Token": root.log_in("root").token})

    def test_only_the_password_flag_makes_a_colon_part_of_the_name(self):
        self.serve_with_users().add_user("system:app", b"app")
        self.sh("KVCTL_PASSWORD=other kvctl --user root:pw get k; kvctl --user system:app --password pw get app/k")

    def test_an_empty_flag_does_not_mean_root(self):
        self.found(1)
        for flag in ("--keys", "--user"):
            self.says(f"kvctl {flag} '' put k v", 128, f"{flag} is empty")
        self.assertEqual(self.sh("kvctl --keys <(cat .config/kvbus/kvctl.key) get k"), "")

    def test_the_audit_log_has_the_clients_address_and_can_be_rotated(self):
        user = self.serve_with_users(settings=f'audit = "writes"\naudit-file = "{self.dir}/audit.log"\n').add_user("a", b"app")
        self.sh("mv audit.log audit.old")
        self.nodes["n1"].send_signal(signal.SIGHUP)
        wait_for((self.dir / "audit.log").exists, self.logs)
        connection = http.client.HTTPConnection("127.0.0.1", self.ports["n1"], PATIENCE, ("127.0.0.9", 0))
        self.addCleanup(connection.close)
        for path, body in (("kv/put", '{"key":"YXBwL2s="}'), ("auth/authenticate", '{"name":"a","password":"no"}'), ("auth/user/list", "{}")):
            connection.request("POST", "/v3/" + path, body, {"Authorization": user.token})
            connection.getresponse().read()
        self.wait_for_log("audit", "may not list users")
        self.assertEqual([(line["user"], line["address"], line["result"]) for line in map(json.loads, self.log("audit").splitlines()[-3:])],
                         [("a", "127.0.0.9", "ok"), ("", "127.0.0.9", "unauthenticated"), ("a", "127.0.0.9", "permission_denied")])
