"""Keys change while clients write: nothing is lost, and the pauses are short."""
import json
import unittest

from harness.cluster import PATIENCE, ClusterCase, wait_for
from harness.ports import reserve_ports
from security.fixture import OLDER, add_alice, check_writer, start_writer

NAMES = ("n1", "n2", "n3")


class Renewal(ClusterCase):
    def settled(self):
        self.eventually("kvctl keys list > list; ! grep -e restart -e next list")

    def test_keys_of_a_user_a_node_and_the_cluster(self):
        self.found()
        add_alice(self)
        steady, before = start_writer(self, "steady"), start_writer(self, "before", "--keys alice.key")
        self.sh("kvctl user add-key alice")
        after = start_writer(self, "after", "--keys alice-2.key")
        check_writer(self, before, 1)
        self.sh("kvctl user remove-key alice alice.key")
        self.says("kvctl --keys alice.key get app/k", 4, "does not know the key")

        self.sh("cp n2/kvd.key n2-old.key; kvctl keys renew n2 --dir one")
        self.restart("n2", "one/n2/kvd.key")
        self.settled()
        self.eventually("! kvctl --keys n2-old.key get k")

        self.sh("kvctl keys renew cluster --dir all")
        self.says("kvctl keys add n4=10.0.0.4", 4, "is being renewed")
        for name in NAMES:
            self.restart(name, f"all/{name}/kvd.key")
            self.sh("kvctl get k")
            after.await_progress()
        self.settled()
        self.says("kvctl --keys alice-2.key --dial-timeout 300ms get app/k", 2, "server-key outdated")
        check_writer(self, steady, 1)
        check_writer(self, after, 1)

    def test_a_node_that_missed_the_renewal_is_the_first_with_its_new_file(self):
        self.found()
        for name in NAMES:  # a node starts with what it had applied when it last wrote
            self.sh(f"kvctl put k {name}; kvctl move-leader {name}")
        self.stop("n2")
        self.sh("kvctl keys renew cluster --dir all; cp all/n2/kvd.key n2")
        self.start("n2")
        self.eventually("kvctl keys list | grep ^n2, > line; ! grep restart line")

    def test_a_stolen_node_is_replaced(self):
        self.found()
        writer = start_writer(self, "steady")
        self.sh(f"kvctl move-leader n2; kvctl keys add {self.place('n4')}")
        self.start("n4")
        self.sh("kvctl member replace n2 n4")
        self.assertEqual(self.nodes["n2"].wait(PATIENCE), 3)
        self.assertNotIn("n2", [key["name"] for key in json.loads(self.sh("kvctl keys list -w json"))["keys"]])
        self.says("kvctl --keys n2/kvd.key --dial-timeout 1s get k", 4, "does not know the key")

        # Neither as a new member, nor under the name once that is in use again.
        self.sh(f"kvctl keys add {self.place('n2')} --dir again; cp again/n2/kvd.toml n2/; rm -r n2.data")
        self.start("n2", wait=False)
        self.assertNotEqual(self.nodes["n2"].wait(PATIENCE), 0)
        self.assertIn("does not know the key of n2/kvd.key", self.log("n2"))

        self.sh("kvctl keys renew cluster --dir all")  # the thief has the cluster's secret too
        for name in ("n4", "n1", "n3"):
            self.restart(name, f"all/{name}/kvd.key")
        self.settled()
        check_writer(self, writer, 1)

    def test_a_node_that_was_away_follows_a_leader_it_never_knew_and_a_removed_one_ends(self):
        self.found()
        self.stop("n3")
        self.sh(f"kvctl keys add {self.place('n4')}")
        self.start("n4")
        self.eventually("kvctl move-leader n4")
        self.start("n3")
        self.stop("n1")
        self.sh("kvctl member remove n1")
        self.start("n1", wait=False)
        self.assertEqual(self.nodes["n1"].wait(PATIENCE), 3)
        self.assertIn("no other member knows the key", self.log("n1"))


@unittest.skipUnless((OLDER / "kvd").exists(), "ctest -R build_older_release builds the older release")
class TakingUpKeys(ClusterCase):
    def test_a_cluster_of_the_first_release(self):
        ports = {name: reserve_ports(4) for name in NAMES}
        plain = "--endpoints " + ",".join(f"tcp://127.0.0.1:{port}" for port in ports.values())
        members = ",".join(f"{name}=tcp://127.0.0.1:{port + 1}" for name, port in ports.items())

        def configure(name, lines):
            (self.dir / name).mkdir(exist_ok=True)
            (self.dir / name / "kvd.toml").write_text(
                f'name = "{name}"\nlisten-peer = "tcp://127.0.0.1:{ports[name] + 1}"\ninitial-cluster = "{members}"\n{lines}')

        for name in NAMES:
            configure(name, f'listen-client = "tcp://127.0.0.1:{ports[name]}"\n')
        self.start_all(NAMES, kvd=OLDER / "kvd")
        old = start_writer(self, "old", plain, OLDER / "kvctl")
        for name in NAMES:
            self.restart(name)
        self.eventually(f"kvctl {plain} endpoint status -w json | jq -e 'all(.[]; .Status.level == .Status.readsLevel)'")

        advice = self.sh(f"kvctl {plain} keys create --from-cluster")
        lines = {name: advice.partition(f"# {name}\n")[2].partition("\n\n")[0] + "\n" for name in NAMES}
        for name in NAMES:
            configure(name, lines[name])
            self.restart(name, wait=name != "n1")  # the first is alone with its keys
        new = start_writer(self, "new")
        old.await_progress()
        self.assertIn("last request 0 s ago from 127.0.0.1", self.sh("kvctl keys list"))
        self.assertEqual(self.sh(f"kvctl {plain} member list").count(f":{ports['n2']},"), 1)
        self.says(f"kvctl {plain} user list", 4, "not for the port without keys")
        check_writer(self, old, 5)

        wait_for(lambda: self.sh("kvctl keys list").count(": 0 connections") == 3, self.logs)
        for name in NAMES:
            configure(name, "".join(line for line in lines[name].splitlines(True) if "plain" not in line))
            self.restart(name)
        self.says(f"kvctl {plain} --dial-timeout 200ms get k", 2, "cannot reach any")
        check_writer(self, new, 5)
