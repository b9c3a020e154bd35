"""Operators and their tools treat the witness like any member."""
import http.client
import json
import unittest
from contextlib import closing
from urllib.parse import urlsplit

from conditions.forms import KvbusEtcdForm, kvctl_at
from console.fixture import start_console
from harness.certificates import issue_host, make_nearly_expired
from harness.cluster import PATIENCE, wait_for
from harness.conditions import HOST
from manual.pages import SOURCE, sections_of
from witness.fixture import await_finding, await_release, findings, found_with_witness, leader_first, put


class Doctor(KvbusEtcdForm):
    def restart_witness(self, *flags, **options):
        self.stop("w")
        self.run_member("w", *flags, **options)

    def await_finding_about_witness(self, kind):
        wait_for(lambda: any(finding.startswith(kind) and " of the witness w " in finding for finding in findings(self, "n1")),
                 lambda: f"{kind} in {findings(self, 'n1')}")

    def test_it_names_the_witness_whose_certificate_expires(self):
        found_with_witness(self)
        issue_host(self, "own")
        make_nearly_expired(self, "own")
        self.restart_witness("--peer-cert-file=own.crt", "--peer-key-file=own.key")
        self.await_finding_about_witness("certificate-expiry")

    def test_a_witness_with_little_disk_is_a_finding_and_fails_no_health_check(self):
        if self.attempt("unshare --mount true").returncode != 0:
            self.skipTest("a mount namespace needs root")
        found_with_witness(self)
        on_small_disk = 'mv w.etcd w.old; mkdir w.etcd; mount -t tmpfs -o size=300m,mode=700 none w.etcd; cp -a w.old/. w.etcd; exec "$@"'
        self.restart_witness(prefix=["unshare", "--mount", "sh", "-ec", on_small_disk, "sh"])
        disk = f"/proc/{self.nodes['w'].pid}/cwd/w.etcd"
        self.sh(f"fallocate -l $(($(stat -f -c '%a * %S' {disk}) - 30000000)) {disk}/logs")
        self.await_metric("w", "kvbus_disk_free_bytes", lambda free: 0 < free < 40e6)
        self.await_finding_about_witness("disk-nearly-full")
        for name in self.names:
            put(self, name, b"a")
            self.assertNotIn("alarms", self.client(name).Alarm())
            self.assertEqual(self.page(name, "/health")[0], 200)


class Tools(KvbusEtcdForm):
    def setUp(self):
        super().setUp()
        found_with_witness(self)

    def test_move_leader_to_the_witness_moves_to_the_other_member(self):
        leader, follower = leader_first(self)
        witness = next(int(member["ID"]) for member in self.client(leader).MemberList()["members"] if member["name"] == "w")
        self.client(leader).MoveLeader(targetID=witness)
        self.assertEqual(leader_first(self)[0], follower)
        await_release(self)
        self.sh(f"{kvctl_at(self, follower)} move-leader w")
        self.assertEqual(leader_first(self)[0], leader)

    def ask_console(self, address, call):
        with closing(http.client.HTTPConnection(address.netloc, timeout=PATIENCE)) as connection:
            connection.request("POST", f"/api/{call}", f"{address.fragment}\n{{}}", {"Origin": f"http://{address.netloc}"})
            return json.load(connection.getresponse())

    def test_the_console_lists_the_members_without_a_quorum(self):
        self.env["KVCTL_ENDPOINTS"] = f"http://{HOST}:{self.ports['n1']}"
        address = urlsplit(start_console(self, "--command-timeout=4s"))
        self.kill("w")
        self.kill("n2")
        await_finding(self, "n1", "no member hears the witness")
        self.await_metric("n1", "kvbus_raft_has_leader", lambda value: value == 0)
        self.assertIn("error", self.ask_console(address, "state"))  # The page asks for this first.
        reply = self.ask_console(address, "members")
        self.assertEqual({member["name"]: "error" in member for member in reply.get("members", ())}, {"n1": False, "n2": True, "w": True}, reply)
        self.assertIn("no-leader", [finding["kind"] for finding in reply["findings"]])


class Manual(unittest.TestCase):
    def test_the_recovery_warns_that_the_missing_member_may_still_serve(self):
        """A leader that has lost all its links serves on alone, so a forced new cluster would grant its locks again."""
        section = sections_of(SOURCE / "deploy/RECOVERY.md")["the-member-that-the-witness-needs-is-lost"]
        self.assertRegex(section, "still (be )?(serv|run)")
