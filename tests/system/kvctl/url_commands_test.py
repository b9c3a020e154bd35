"""Every command of kvctl's help at a client URL, as each kind of caller, beside etcdctl with the same credentials."""
import re
import urllib.request
from dataclasses import dataclass

from harness.certificates import issue_authority, issue_host
from harness.cluster import PATIENCE, wait_for
from harness.conditions import HOST
from harness.ports import reserve_ports
from kvctl.client_url import ClientUrlCase, certificate

FOREIGN, ANYBODY, USER, ROOT, NOBODY = range(5)
REFUSAL = "may not|may see|may read no|log in|refuses this client"
OFFLINE = {"snapshot status", "snapshot verify", "snapshot restore", "snapshot replay", "snapshot convert", "cluster recover", "context add",
           "context use", "context list", "context remove", "version", "help", "completion", "offsite keygen", "offsite list"}


@dataclass
class Row:
    line: str
    needs: int
    prints: str  # a pattern, for a caller who may
    statuses: tuple = (0,)
    like_etcdctl: bool = False
    runs_on: bool = False


# They run in this order, each as all callers. $n is the caller's name.
ROWS = [
    Row("put app/k v", USER, "OK", like_etcdctl=True),
    Row("put other v", ROOT, "OK", like_etcdctl=True),
    Row("get app/k", USER, "v", like_etcdctl=True),
    Row("get --prefix ''", ROOT, "other", like_etcdctl=True),
    Row("txn <<< $'\\nput app/t v\\n\\n'", USER, "SUCCESS", like_etcdctl=True),
    Row("del app/t", USER, "[01]", like_etcdctl=True),
    Row("ls", USER, "app/"),
    Row("tree", USER, "app/"),
    Row("edit app/$n", USER, "OK|aved"),
    Row("incr app/n", USER, "[1-9]"),
    Row("append app/a x", USER, "[1-9]|OK"),
    Row("cas app/k v v", USER, "OK"),
    Row("watch app/k --rev 1", USER, "PUT", runs_on=True),
    Row("watch other --rev 1", ROOT, "PUT", runs_on=True),
    Row("ui", USER, "Open that address", runs_on=True),
    Row("lease grant 600 --id $lease", USER, "granted"),
    Row("lease timetolive $lease", USER, "remaining", like_etcdctl=True),
    Row("lease keep-alive --once $lease", USER, "600"),
    Row("lease list", USER, "found", like_etcdctl=True),
    Row("lease revoke $lease", USER, "revoked"),
    Row("lock app/l kvctl get app/k", USER, "v"),
    Row("elect app/e me", USER, "me", runs_on=True),
    Row("history app/k", USER, "app/k"),
    Row("diff app/k --rev 1", USER, "app/k"),
    Row("revert app/$n --rev 1 --yes", USER, "everted"),
    Row("export app/", USER, "key"),
    Row("""import <<< '{"key_text": "app/i", "value_text": "v"}'""", USER, "1"),
    Row("du app/", USER, "app/"),
    Row("repl <<< 'get app/k'", USER, "v"),
    Row("check perf --prefix app/ --duration 1s", USER, "PASS|FAIL", (0, 1, 5)),
    Row("compaction 2", ROOT, "compacted"),
    Row("changes", ROOT, "REVISION|No "),
    Row("disk-history status", ANYBODY, "m1"),
    Row("disk-history erase --yes", ROOT, "Erased"),
    Row("snapshot save $(mktemp -u XXXXXXXXXX.kvb)", ROOT, "saved", like_etcdctl=True),
    Row("snapshot rotate backups", ROOT, "kvb"),
    Row("offsite copy copy --unencrypted", ROOT, "Copied a base", runs_on=True),
    Row("offsite forget copy", ROOT, "no longer expect"),
    Row("endpoint status --cluster", ANYBODY, "127.0.0.1"),
    Row("endpoint health", ANYBODY, "is healthy"),
    Row("endpoint hashkv", ROOT, "127.0.0.1", like_etcdctl=True),
    Row("top --count 1", ANYBODY, "m1"),
    Row("doctor", ANYBODY, "1 of 1 voters", (5,)),
    Row("alarm list", ANYBODY, "", like_etcdctl=True),
    Row("member list", ANYBODY, ", started, m1, http://.*https://", like_etcdctl=True),
    Row("client list", ROOT, "127.0.0.1"),
    Row("client close m1 999999", ROOT, "no connection", (4,)),
    Row("config", ROOT, "listen-peer-urls"),
    Row("defrag", ROOT, "", like_etcdctl=True),
    Row("member add m2 --learner --peer-urls $peer", ROOT, "kvbus-etcd --name m2"),
    Row("member update $(learner) --peer-urls $peer", ROOT, "updated"),
    Row("member promote $(learner)", ROOT, "has not got everything", (4,)),
    Row("member replace m1 $(learner) --wait 1s", ROOT, "has not got everything", (1, 4)),
    Row("member remove $(learner)", ROOT, "removed"),
    Row("move-leader m1", ROOT, "m1|eader"),
    Row("role add r", ROOT, "created"),
    Row("role grant-permission r read k", ROOT, "updated"),
    Row("role get r", ROOT, "k", like_etcdctl=True),
    Row("role get app", USER, "app/", like_etcdctl=True),
    Row("role revoke-permission r k", ROOT, "updated"),
    Row("user add bob:pw", ROOT, "created"),
    Row("user grant-role bob r", ROOT, "granted"),
    Row("user get bob", ROOT, "Roles: r", like_etcdctl=True),
    Row("user passwd bob --interactive=false <<< other", ROOT, "updated", like_etcdctl=True),
    Row("user revoke-role bob r", ROOT, "revoked"),
    Row("user remove-key bob 1", ROOT, "has no key", (4,)),
    Row("user delete bob", ROOT, "deleted"),
    Row("role delete r", ROOT, "deleted"),
    Row("user list", USER, "alice"),  # A user sees only itself, as by `user get`.
    Row("role list", USER, "app"),
    *(Row(line, NOBODY, "") for line in ("keys create --from-cluster", "keys add m2=127.0.0.1:1", "keys remove m2", "keys renew m1", "keys list",
                                         "user add-key alice")),
    Row("auth status", ANYBODY, "true", like_etcdctl=True),
    Row("auth enable", ROOT, "nabled"),
    Row("auth disable", ROOT, "isabled"),
]


class Commands(ClientUrlCase):
    def commands(self, group=""):
        section = "".join(re.findall(r"commands:\n((?:.+\n?)+)", self.sh(f"kvctl {group} --help")))
        names = re.findall(r"(?m)^  ([a-z-]+)", section)
        return [each for name in names for each in self.commands(f"{group} {name}".strip())] if names else [group]

    def run_row(self, row, name, flags):
        """Returns the exit status and the output."""
        prelude = (f"n={name} lease={name.encode().hex()[:12]} peer={self.peer_url('m2')}; export EDITOR='echo edited >';"
                   f"learner() {{ {self.kvctl('member list')} | grep true$ | cut -d, -f1; }};")
        if not row.runs_on:
            done = self.attempt(f"{prelude} kvctl {flags} {row.line} 2>&1")
            status, output = done.returncode, done.stdout.decode()
        else:
            (self.dir / "command.log").unlink(missing_ok=True)
            process = self.background("command", f"kvctl {flags} {row.line}")
            wait_for(lambda: process.poll() is not None or re.search(rf"(?m)^{row.prints}", self.log("command")), self.logs)
            status, output = process.poll() or 0, self.log("command")
            if row.line == "ui" and status == 0:
                self.assert_console_shows_members(re.search(r"(http://[^/]+)/\S*?(\w{32,})", output))
            self.stop("command")
        if row.like_etcdctl and name != "foreign":  # With that certificate, etcdctl waits for its timeout.
            self.assertEqual(self.attempt(f"{prelude} etcdctl {flags} {row.line}").returncode == 0, status == 0, output)
        return status, output

    def assert_console_shows_members(self, address):
        request = urllib.request.Request(f"{address[1]}/api/members", f"{address[2]}\n{{}}".encode(), {"Origin": address[1]})
        with urllib.request.urlopen(request, timeout=PATIENCE) as reply:
            self.assertRegex(reply.read().decode(), "m1.*leader")

    def test_every_command_has_a_row(self):
        commands = self.commands()
        self.assertGreater(len(commands), 70)
        self.assertEqual({each for each in commands if not any(f"{row.line} ".startswith(f"{each} ") for row in ROWS)}, OFFLINE)

    def test_each_caller_has_its_rights_of_etcds_api(self):
        issue_authority(self, "other")
        issue_host(self, "foreign", issuer="other", common_name="root")
        plain = f"http://{HOST}:{reserve_ports(1)}"
        self.run_member("m1", f"--listen-client-urls={self.url()},{plain}", *self.first_start("m1", ["m1"]))
        self.add_users()
        self.sh("mkdir backups")
        callers = [("foreign", FOREIGN, f"--endpoints {self.url()} {certificate('foreign')}"),
                   ("anonymous", ANYBODY, f"--endpoints {plain}"),
                   ("unknown", ANYBODY, f"--endpoints {self.url()} {certificate('server')}"),
                   ("alice", USER, f"--endpoints {self.url()} {certificate('alice')}"),
                   ("password", USER, f"--endpoints {self.url()} {certificate('root')} --user alice:pw"),
                   ("root", ROOT, f"--endpoints {self.url()} {certificate('root')}")]
        for row in ROWS:
            for name, rights, flags in callers:
                with self.subTest(f"{name}: {row.line}"):
                    status, output = self.run_row(row, name, flags)
                    if rights >= row.needs:
                        self.assertIn(status, row.statuses, output)
                        self.assertRegex(output, row.prints or "^")
                        self.assertNotRegex(output, REFUSAL)
                    else:
                        self.assertNotEqual(status, 0, output)
                        self.assertRegex(output, f"{REFUSAL}|key files are managed" if row.needs == NOBODY else REFUSAL)
