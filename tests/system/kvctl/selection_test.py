"""Two clusters, each with a native endpoint and a client URL, and every pair of ways to select one."""
import itertools
import json
import re

from harness.cluster import ClusterCase, wait_for
from harness.conditions import HOST
from harness.ports import reserve_ports

# In their order of precedence. Each is a flag, a variable, or a command that runs before.
WAYS = {
    "--endpoints": "--endpoints ${name}_url",
    "--keys": "--keys {name}/root.key",
    "--context URL": "--context {name}-url",
    "--context": "--context {name}",
    "KVCTL_ENDPOINTS": "export KVCTL_ENDPOINTS=${name}_url",
    "KVCTL_KEYS": "export KVCTL_KEYS={name}/root.key",
    "KVCTL_CONTEXT": "export KVCTL_CONTEXT={name}",
    "context in use": "kvctl context use {name} &>/dev/null",
    "default key": "cp {name}/root.key .config/kvbus/kvctl.key",
    "ETCDCTL_ENDPOINTS": "export ETCDCTL_ENDPOINTS=${name}_url",
}
REFUSED = {("--endpoints", "--keys"), ("--keys", "--context URL"), ("--keys", "KVCTL_ENDPOINTS")}
WHO = "get who --print-value-only"


class Selection(ClusterCase):
    def setUp(self):
        super().setUp()
        for name in ("dev", "prod"):
            url = self.env[f"{name}_url"] = f"http://{HOST}:{reserve_ports(1)}"
            self.sh(f"kvctl keys create {self.place(name)}")
            self.start(name)
            self.sh(f"kvctl put who {name}; kvctl user add kvetcd --dir {name}; kvctl user grant-role kvetcd gateway; kvctl auth disable;"
                    f"mv .config/kvbus/kvctl.key {name}/root.key; rm -f root.key;"
                    f"kvctl context add {name} --keys {name}/root.key; kvctl context add {name}-url --endpoints {url}")
            self.stop(name)
            self.start(name, "--serve-etcd", "--listen-client-urls", url)
            self.eventually(f"kvctl --context {name}-url {WHO}")

    def choose(self, command, **ways):
        steps = [WAYS[way].format(name=name) for name, way in ways.items()]
        before = "".join(f"{step};" for step in steps if not step.startswith("--"))
        flags = " ".join(step for step in steps if step.startswith("--"))
        done = self.attempt(f"rm -f .config/kvbus/kvctl.key; kvctl context use --none >/dev/null; {before} kvctl {flags} {command}")
        return done.stdout.decode().strip(), done.stderr.decode()

    def test_each_way_alone_is_silent(self):
        for way in WAYS:
            self.assertEqual(self.choose(WHO, prod=way), ("prod", ""), way)

    def test_of_each_pair_the_first_wins_also_in_a_child_and_in_the_shell(self):
        for first, second in itertools.combinations(WAYS, 2):
            if first.split()[0] == second.split()[0]:
                continue
            # A flag replaces what is not on the command line, and a variable replaces a default.
            is_contradiction = second.startswith("--") or (not first.startswith("--") and second.isupper())
            for command in (WHO, f"lock l sh -c 'cd /; kvctl {WHO}'", f"repl <<< '{WHO}'"):
                with self.subTest(f"{first} and {second}: {command}"):
                    reached, said = self.choose(command, prod=first, dev=second)
                    if (first, second) in REFUSED:
                        self.assertEqual((reached, said[:6]), ("", "Error:"))
                    else:
                        self.assertEqual((reached, "is ignored" in said), ("prod", is_contradiction), said)

    def test_a_key_file_opens_no_other_cluster(self):
        endpoint = re.search(r"tcp://[^\s\",]+", (self.dir / "dev/root.key").read_text())[0]
        self.says(f"kvctl --keys prod/root.key --endpoints {endpoint} endpoint status", 2, "another cluster")

    def test_a_child_that_names_a_cluster_inherits_nothing(self):
        for parent, way in itertools.product(("--context", "--context URL"), [way for way in WAYS if way.startswith("--") or way.isupper()]):
            step = WAYS[way].format(name="dev")
            child = f"kvctl {step}" if way.startswith("--") else f"{step}; kvctl"
            self.assertEqual(self.choose(f"lock l sh -c '{child} {WHO}'", prod=parent), ("dev", ""), (parent, way))

    def test_the_command_of_a_watch_inherits_the_cluster(self):
        self.sh("kvctl context use dev")
        self.background("watch", f"kvctl --context prod watch who --rev 1 -- sh -c 'echo child: $(kvctl {WHO})'")
        self.wait_for_log("watch", "child: prod")

    def test_the_shell_follows_context_use_and_shows_the_name(self):
        self.assertRegex(self.sh(f"printf '%s\\n' '{WHO}' 'context use dev-url' '{WHO}' | kvctl --context prod repl"), r"(?s)^prod\n.*\ndev\n$")
        self.says("kvctl repl <<< 'context use --none'", 0, "stays on dev-url")
        self.sh("mkfifo typed")
        self.background("shell", "script -qfc 'kvctl --context prod' /dev/null <> typed")
        self.wait_for_log("shell", "prod> ")
        self.sh("echo context use dev > typed")
        self.wait_for_log("shell", "dev> ")

    def test_a_question_names_the_cluster_that_was_reached(self):
        cluster = json.loads(self.sh("kvctl --context prod put who changed -w json"))["header"]["cluster_id"]
        self.background("revert", "script -qfc 'kvctl --context dev --keys prod/root.key revert who --rev 2' /dev/null <<< n")
        wait_for(lambda: "[y/N]" in self.log("revert"), self.logs)
        self.assertRegex(self.log("revert"), rf" in tcp://\S+ \(cluster {cluster:x}\)")

    def test_concurrent_changes_of_the_contexts_are_all_kept(self):
        self.sh("for n in {0..9}; do kvctl context add c$n --endpoints $dev_url & done; wait")
        self.assertEqual(len(json.loads(self.sh("kvctl context list -w json"))), 14)
        (self.dir / ".config/kvbus/contexts.json").write_text('{"contexts": {"prod": {"endpoints": ["a:1"]}}}')
        self.says("kvctl context list", 3, "endpoints must be one string, with commas")
