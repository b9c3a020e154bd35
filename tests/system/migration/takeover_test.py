"""A stopped etcd with one member is taken over by exchanging the binary."""
import json
import os
import select
import socket
import threading

from backups.fixture import refuses, restore, run_etcd, save_and_go_on
from etcd_api.fixture import b64
from etcd_member.fixture import KVBUS_ETCD, READY, MemberCase
from harness.cluster import wait_for
from harness.conditions import HOST

CHECKSUMS = "find snap wal -type f | sort | xargs sha256sum"


class Takeover(MemberCase):
    def setUp(self):
        super().setUp()
        self.flags = self.first_start("m1", ["m1"])

    def contents(self, user=""):
        reply = json.loads(self.ctl("m1", f"{user} get '' --prefix -w json"))
        return reply["header"]["revision"], reply["kvs"]

    def command(self, *flags):
        return " ".join([str(KVBUS_ETCD), *self.flags_of("m1"), *flags])

    def refuses_untouched(self, text, advises_conversion=True):
        before = self.sh("find m1.etcd -printf '%p %s %T@\\n'")
        done = self.attempt(self.command())
        self.assertIn(text, done.stderr.decode())
        self.assertEqual((done.returncode, b"kvctl snapshot convert" in done.stderr), (1, advises_conversion))
        self.assertEqual(self.sh("find m1.etcd -printf '%p %s %T@\\n'"), before)

    def test_keys_leases_and_users_stay_and_the_manual_leads_back(self):
        root = "--user root:pw"
        run_etcd(self, "m1", *self.flags)
        lease = self.ctl("m1", "lease grant 600").split()[1]
        for command in ("user add root:pw", "role add root", "user grant-role root root", "auth enable", f"{root} put a old", f"{root} put a new --lease {lease}"):
            self.ctl("m1", command)
        before = self.contents(root)
        self.stop("etcd")
        checksums = self.sh(f"cd m1.etcd/member; {CHECKSUMS}")

        # The first start fails after the import, which removes etcd.partial. The second one has no flags for a first start.
        self.sh("mkdir m1.etcd/member/etcd.partial")
        self.says(self.command("--audit-file=m1.etcd/member/etcd.partial/audit"), 3, "etcd.partial/audit")
        self.assertTrue((self.dir / "m1.etcd/member/etcd").is_dir())
        self.run_member("m1")
        self.assertEqual(self.contents(root), before)
        self.assertEqual(self.ctl("m1", f"{root} get a --rev 2 --print-value-only"), "old")
        self.assertEqual(self.members("m1")["m1"]["peerURLs"], [self.peer_url("m1")])
        self.ctl_fails("m1", "get a", "user name is empty")
        self.ctl("m1", f"{root} put later 1")
        self.stop("m1")
        self.run_member("m1", *self.flags)
        self.stop("m1")
        self.assertEqual(self.sh(f"cd m1.etcd/member/etcd; {CHECKSUMS}"), checksums)

        self.sh("cd m1.etcd; mv member kvbus-member; mv kvbus-member/etcd member")
        run_etcd(self, "m1", *self.flags)
        self.assertEqual(self.contents(root), before)

    def test_a_restore_that_a_temporary_etcd_has_continued(self):
        save_and_go_on(self)
        self.sh("rm -r m1.etcd")
        restore(self, "m1", ["m1"], "--wal-dir m1.wal")
        for _ in range(2):
            run_etcd(self, "m1", "--wal-dir=m1.wal")
            self.put("delta", "", node="m1")
            self.stop("etcd")
        run_etcd(self, "m1", "--wal-dir=m1.wal")
        before = self.contents()
        self.stop("etcd")
        self.refuses_untouched("is --wal-dir set as it was?")
        self.run_member("m1", "--wal-dir=m1.wal")
        self.assertEqual(self.contents(), before)

    def test_etcd_does_not_apply_a_separate_log_to_the_export(self):
        run_etcd(self, "m1", *self.flags, "--wal-dir=m1.wal")
        self.put("key", "old", node="m1")
        before = self.contents()
        self.stop("etcd")
        self.run_member("m1", "--wal-dir=m1.wal")
        self.put("key", "new", node="m1")
        self.stop("m1")
        etcd = self.attempt(" ".join(["timeout 20 etcd", *self.flags_of("m1"), f"--advertise-client-urls=http://{HOST}:1 --wal-dir=m1.wal"]))
        self.assertNotIn(READY.encode(), etcd.stderr)
        self.run_member("m1", "--wal-dir=m1.wal")
        self.assertEqual(self.ctl("m1", "get key --print-value-only"), "new")
        self.stop("m1")
        self.sh("cd m1.etcd; mv member kvbus-member; mv kvbus-member/etcd member; rm ../m1.wal/*; mv member/wal/* ../m1.wal")
        run_etcd(self, "m1", "--wal-dir=m1.wal")
        self.assertEqual(self.contents(), before)

    def test_a_port_in_use_leaves_the_directory_to_etcd(self):
        run_etcd(self, "m1", *self.flags)
        self.put("key", "", node="m1")
        self.stop("etcd")
        with socket.create_server((HOST, self.ports["m1"])):
            refuses(self, "m1", "listen-client-urls")
        with socket.create_server((HOST, self.port_of("pages"))):
            self.says(self.command(f"--listen-http={HOST}:{self.port_of('pages')}"), 1, "listen-http")
        run_etcd(self, "m1")

    def test_an_unusable_audit_file_or_archive_leaves_the_directory_to_etcd(self):
        run_etcd(self, "m1", *self.flags)
        self.put("key", "", node="m1")
        self.stop("etcd")
        self.sh("touch file")
        for flag, path in (("--audit-file", "no/such/file"), ("--archive-dir", "file")):
            self.says(self.command(f"{flag}={path}"), 3, flag)
            self.assertFalse((self.dir / "m1.etcd/member/etcd").exists(), flag)
        run_etcd(self, "m1")

    def test_the_reader_of_an_audit_pipe_sees_no_end_of_file(self):
        run_etcd(self, "m1", *self.flags)
        self.put("key", "", node="m1")
        self.stop("etcd")
        os.mkfifo(self.dir / "audit")
        pipe = os.open(self.dir / "audit", os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, pipe)
        poller = select.poll()
        poller.register(pipe, select.POLLHUP)
        until_end_of_file = threading.Thread(target=poller.poll, daemon=True)
        until_end_of_file.start()
        self.run_member("m1", "--audit-file=audit", "--archive-dir=archive")
        self.assertTrue(until_end_of_file.is_alive())
        self.stop("m1")
        wait_for(lambda: not until_end_of_file.is_alive(), lambda: "the end of the pipe")

    def test_a_witness_leaves_the_directory_to_etcd(self):
        run_etcd(self, "m1", *self.flags)
        self.put("key", "", node="m1")
        self.stop("etcd")
        for command in (self.command("--witness"), "KVD_WITNESS=true " + self.command()):
            self.says(command, 1, "a witness holds no data")
        run_etcd(self, "m1")

    def test_keys_above_the_quota_leave_the_directory_to_etcd(self):
        quota = f"--quota-backend-bytes={2 << 20}"
        run_etcd(self, "m1", *self.flags, quota)
        for first in range(0, 14_000, 125):
            self.call("kv/txn", {"success": [{"request_put": {"key": b64(str(number))}} for number in range(first, first + 125)]}, node="m1")
        self.stop("etcd")
        self.says(self.command(quota), 1, "kvbus has a quota of 2 MiB, and etcd's keys and leases take 105 % of it")
        run_etcd(self, "m1", quota)
        self.put("key", "", node="m1")
        self.stop("etcd")
        self.run_member("m1", f"--quota-backend-bytes={3 << 20}")
        self.put("key", "", node="m1")
        self.assertEqual(self.ctl("m1", "get 0 --rev 2 --keys-only").strip(), "0")
        self.assertNotIn("will compact", self.log("m1"))

    def test_an_alarm_and_keys_of_api_v2_are_not_dropped(self):
        run_etcd(self, "m1", *self.flags)
        alarm = {"memberID": str(self.members("m1")["m1"]["ID"]), "alarm": "CORRUPT"}
        self.call("maintenance/alarm", {"action": "ACTIVATE", **alarm}, node="m1")
        self.stop("etcd")
        self.refuses_untouched("it has the alarm CORRUPT", advises_conversion=False)
        run_etcd(self, "m1", "--enable-v2")
        self.ctl("m1", "alarm disarm")
        self.sh(f"curl -fs -XPUT http://{HOST}:{self.ports['m1']}/v2/keys/network -d value=1")
        self.stop("etcd")
        self.refuses_untouched("it has keys of API v2")

        # The keys are in a Raft snapshot by now.
        run_etcd(self, "m1", "--snapshot-count=2")
        for number in range(10):
            self.put("key", str(number), node="m1")
        self.stop("etcd")
        self.refuses_untouched("it has keys of API v2")

    def test_anything_else_is_refused(self):
        run_etcd(self, "m1", *self.flags, "--backend-batch-interval=1h")
        self.refuses_untouched("this etcd still runs", advises_conversion=False)
        self.stop("etcd")
        run_etcd(self, "m1", "--backend-batch-interval=1h")
        self.put("only in the log", "", node="m1")
        self.kill("etcd")
        self.refuses_untouched("its log has writes that its database may lack", advises_conversion=False)
        run_etcd(self, "m1")
        self.ctl("m1", f"member add m2 --learner --peer-urls http://{HOST}:1")
        self.stop("etcd")
        self.refuses_untouched("its cluster has 2 members")
