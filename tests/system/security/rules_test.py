"""Rules about users and members hold for etcd's API, for kvctl at a client URL, and at the member's socket."""
import queue
import threading
import time

import grpc
import msgpack

from etcd_api.fixture import figure_of
from etcd_member.fixture import MemberCase
from harness.conditions import HOST
from kvctl.client_url import ClientUrlCase

AUTH_CHANGE, SET_PASSWORD, PERMISSION_DENIED = 21, 3, 34


def set_password_natively(client, name, memory_kib, passes=2):
    """Returns the code of the reply."""
    frame = msgpack.packb([1, AUTH_CHANGE, 1, 20_000, 0, 0, 0, SET_PASSWORD, name, "", [0, b""], "", [b"s" * 16, memory_kib, passes, b"v" * 32]])
    requests = queue.Queue()
    requests.put(b"\n" + bytes([len(frame)]) + frame)
    replies = client.channel.stream_stream("/kvbus.Native/Connect")(iter(requests.get, None), metadata=client.metadata)
    reply = next(each for each in replies if each)
    requests.put(None)
    replies.cancel()
    return msgpack.unpackb(reply[2 if reply[1] < 128 else 3:])[3]


class RulesCase(MemberCase):
    def tools(self, name="m1"):
        url = f"--endpoints http://{HOST}:{self.ports[name]}"
        return {"etcdctl": f"etcdctl {url}", "kvctl": f"kvctl {url}", "socket": f"kvctl --endpoints ipc://$PWD/{name}.etcd/kvbus.run/root"}

    def add_root(self):
        self.ctl("m1", "user add root:pw")
        self.ctl("m1", "user grant-role root root")


class Users(RulesCase):
    def assert_refused(self, change, by_etcdctl, by_kvctl, login=""):
        for name, tool in self.tools().items():
            with self.subTest(tool=name, change=change):
                done = self.attempt(f"{tool} {'' if name == 'socket' else login} {change}")
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(by_etcdctl if name == "etcdctl" else by_kvctl, done.stderr.decode())

    def check_root_must_exist(self):
        self.assert_refused("auth enable", "root user does not exist", "needs the user root")
        self.ctl("m1", "user add root:pw")
        self.assertIn("root user does not have root role", self.client("m1").attempt("AuthEnable"))  # etcdctl would grant it.
        self.says(f"{self.tools()['socket']} auth enable", 4, "lacks the role root")
        for command in ("user grant-role root root", "user add admin:pw", "user grant-role admin root", "auth enable"):
            self.ctl("m1", command)
        for change in ("user delete root", "user revoke-role root root"):
            self.assert_refused(change, "invalid auth management", "needed while authentication is on", "--user admin:pw")
        self.sh(f"{self.tools()['kvctl']} --user root:pw auth disable; {self.tools()['kvctl']} user delete root")

    def test_root_must_exist(self):
        self.bootstrap(["m1"])
        self.check_root_must_exist()

    def test_root_must_exist_below_the_newest_level(self):
        self.bootstrap(["m1", "m2"], absent=["m3"])
        self.assertLess(self.metric("m1", "kvbus_cluster_level"), 17)
        self.check_root_must_exist()

    def test_an_anonymous_change_does_not_follow_auth_enable(self):
        self.bootstrap(["m1"])
        self.add_root()
        client = self.client("m1")
        for _ in range(10):
            is_over, has_begun = threading.Event(), threading.Event()

            def keep_disabling(is_over=is_over, has_begun=has_begun):
                while not is_over.is_set():
                    client.attempt("AuthDisable")
                    has_begun.set()

            callers = [threading.Thread(target=keep_disabling) for _ in range(3)]
            for caller in callers:
                caller.start()
            has_begun.wait()
            client.AuthEnable()
            is_over.set()
            for caller in callers:
                caller.join()
            self.assertIn("user name is empty", client.attempt("Range", key=b"k"))
            client.log_in("root").AuthDisable()

    def test_only_root_chooses_the_cost_of_a_hash_and_logins_stay_within_the_budget(self):
        self.bootstrap(["m1"], "--memory-budget=256MiB")
        self.add_root()
        self.ctl("m1", "user add alice:pw")
        self.ctl("m1", "auth enable")
        client = self.client("m1")
        alice, root = client.log_in("alice"), client.log_in("root")
        for cost in ((600 << 10, 2), (19 << 10, 16), (8, 1)):
            self.assertEqual(set_password_natively(alice, "alice", *cost), PERMISSION_DENIED)
        self.sh(f"echo new | {self.tools()['kvctl']} --user alice:pw user passwd alice --interactive=false")
        client.log_in("alice", "new")
        self.assertEqual(set_password_natively(root, "alice", 600 << 10), 0)
        self.assertIn("the memory budget cannot spare", client.attempt("Authenticate", name="alice", password="any"))
        self.assertLess(figure_of(self.nodes["m1"], "VmHWM"), 256 << 10)

    def test_passwords_can_be_switched_off(self):
        self.bootstrap(["m1"])
        self.add_root()
        self.ctl("m1", "auth enable")
        token = self.client("m1").log_in("root").token
        for setting in ("", "jwt,pub-key=jwt.pub,sign-method=RS256"):
            self.stop("m1")
            self.run_member("m1", f"--auth-token={setting}")
            for tool in ("etcdctl", "kvctl"):
                self.assertIn("allows no login by password", self.attempt(f"{self.tools()[tool]} --user root:pw get k").stderr.decode())
            self.assertIn("invalid auth token", self.client("m1").with_token(token).attempt("Range", key=b"k"))


class Members(RulesCase):
    def add(self, tool, number, flags=""):
        return self.attempt(f"{tool} member add n{number} --peer-urls http://{HOST}:{7000 + number} {flags}")

    def test_the_leader_limits_learners_and_wants_a_spare_vote(self):
        names = ["m1", "m2", "m3"]
        self.bootstrap(names)
        leader, follower, last = sorted(names, key=lambda name: -self.metric(name, "etcd_server_is_leader"))
        tools = [tool for name in (leader, follower) for tool in self.tools(name).values()]
        racing = self.attempt("".join(f"({tool} member add n{number} --peer-urls http://{HOST}:{7000 + number} --learner && echo added) &"
                                      for number, tool in enumerate(tools)) + "wait")
        self.assertEqual(racing.stdout.decode().splitlines().count("added"), 1, racing)
        self.assertIn("too many learner members", self.add(tools[3], 7, "--learner").stderr.decode())
        self.assertIn("max-learners", self.add(tools[4], 7, "--learner").stderr.decode())
        self.kill(last)
        time.sleep(2)  # The leader counts a member as heard for an election timeout.
        for tool in tools:
            self.assertRegex(self.add(tool, 8).stderr.decode(), "unhealthy cluster|no majority with one more")
        self.assertEqual(self.add(tools[4], 8, "--force").returncode, 0)


class Proxy(ClientUrlCase):
    def test_a_call_from_a_json_proxy_does_not_run_as_the_proxy(self):
        self.bootstrap(["m1"])
        self.add_users()
        credentials = grpc.ssl_channel_credentials(*((self.dir / name).read_bytes() for name in ("ca.crt", "root.key", "root.crt")))
        with grpc.secure_channel(f"{HOST}:{self.ports['m1']}", credentials, [("grpc.enable_http_proxy", 0)]) as channel:
            read = channel.unary_unary("/etcdserverpb.KV/Range")
            codes = [read.future(b"\n\1a", metadata=headers).code().name for headers in ([], [("grpcgateway-accept", "*/*")])]
        self.assertEqual(codes, ["OK", "INVALID_ARGUMENT"])
