"""Nobody with rights is locked out by a rotation, or by somebody else's mistake."""
import json
import select
import signal
from pathlib import Path

from etcd_api.fixture import EtcdCase, events_of, with_kvetcd
from harness.cluster import PATIENCE


class Lockout(EtcdCase):
    def test_streams_outlive_a_password_but_not_their_user(self):
        root = self.serve_with_users()
        user = root.add_user("a", b"a")
        user.LeaseGrant(ID=7, TTL=600)
        watch, renewals = self.begin_watch(user, key=b"a/k"), user.stream("LeaseKeepAlive")
        renewals.send(ID=7).next()
        root.UserChangePassword(name="a", password="new")
        self.assertIn("invalid auth token", user.attempt("Range", key=b"a/k"))
        self.assertIn("invalid auth token", user.attempt("LeaseKeepAlive", ID=7))
        self.assertIn("invalid auth token", watch.send(create_request=dict(key=b"a/other")).next()["cancel_reason"])
        if self.has_kvetcd:  # Its streams also outlive the node.
            self.restart("n1")
        root.Put(key=b"a/k")
        self.assertEqual(events_of(watch.next()), ["PUT a/k"])
        self.assertEqual(renewals.send(ID=7).next()["TTL"], "600")
        root.UserDelete(name="a")
        root.Put(key=b"a/k")
        self.assertRegex(str(watch.next()), "canceled|UNAVAILABLE")
        self.assertIsInstance(renewals.send(ID=7).next(), str)

    test_so_do_the_streams_of_kvetcd = with_kvetcd(test_streams_outlive_a_password_but_not_their_user)

    def test_a_login_overtakes_the_guesses_of_others(self):
        """All requests wait before the member reads the first, and epoll keeps the order of the replies."""
        self.serve_with_users()
        replies = self.enterContext(select.epoll())
        self.nodes["n1"].send_signal(signal.SIGSTOP)
        for name, password in [("a", f"guess {number}") for number in range(100)] + [("root", "pw")]:
            last = self.connect()
            last.request("POST", "/v3/auth/authenticate", json.dumps({"name": name, "password": password}))
            replies.register(last.sock, select.EPOLLIN | select.EPOLLONESHOT)
        self.nodes["n1"].send_signal(signal.SIGCONT)
        order = []
        while len(order) < 101:
            order += [fd for fd, _ in replies.poll(PATIENCE) or self.fail("a login got no reply")]
        self.assertLess(order.index(last.sock.fileno()), 50)
        self.assertIn("token", json.load(last.getresponse()))

    def test_a_login_of_kvctl_outlives_auth_enable(self):
        self.serve_with_users().Put(key=b"k", value=b"before")
        self.background("watch", "kvctl --user root:pw watch k --rev 1")
        self.wait_for_log("watch", "before")
        for value in ("first", "second"):
            self.sh(f"kvctl auth disable; kvctl auth enable; kvctl put k {value}")
            self.wait_for_log("watch", value)

    def test_the_api_does_not_remove_its_own_user(self):
        root = self.serve_with_users()
        self.assertIn("lock out", root.attempt("UserDelete", name="kvetcd"))
        self.assertIn("lock out", root.attempt("UserRevokeRole", name="kvetcd", role="gateway"))
        root.Put(key=b"k")

    def test_commands_and_tokens_work_during_a_rotation_of_the_cluster_key(self):
        root = self.serve_with_users(3)
        self.sh("kvctl put app/greeting hello; kvctl keys renew cluster --dir new")
        self.sh("kvctl --keys <(sed /next-server-key/p .config/kvbus/kvctl.key) get k")
        self.assertIn("rotation", self.attempt("kvctl doctor").stdout.decode())
        for name in self.ports:
            self.restart(name, f"new/{name}/kvd.key")
            self.sh("kvctl endpoint health; kvctl endpoint status --cluster; kvctl alarm list; kvctl client list; kvctl keys list;"
                    f"kvctl snapshot save {name}.kvb")
            self.client().with_token(root.token).Put(key=b"k")
        example = Path(__file__).parents[1] / "security/example.py"
        self.assertEqual(self.sh(f"/usr/bin/python3 {example} .config/kvbus/kvctl.key"), "hello\n")

    test_kvetcd_works_during_that_rotation = with_kvetcd(test_commands_and_tokens_work_during_a_rotation_of_the_cluster_key)
