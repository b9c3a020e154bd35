"""Keys, users and roles as an operator meets them, and as a careless one does."""
import json
import re
import subprocess

from harness.cluster import KVD, PATIENCE, ClusterCase, read_line, wait_for
from harness.ports import reserve_ports
from security.fixture import add_alice


class Files(ClusterCase):
    def test_a_node_refuses_a_key_file_that_is_wrong(self):
        self.sh("kvctl keys create n1=10.0.0.1 n2=10.0.0.2; cp n1/kvd.key good")
        check = "kvd --config n1/kvd.toml --check-config"
        self.sh(check)
        for spoil, complaint in [
                ("chmod 644 n1/kvd.key", "chmod 600 n1/kvd.key"),
                ("head -c 300 good > n1/kvd.key", "copy the file again"),
                ("head -n -1 good > n1/kvd.key", "it has no secret-key"),
                (": > n1/kvd.key", "copy the file again"),
                ("head -n -1 good > n1/kvd.key; tail -n 1 n2/kvd.key >> n1/kvd.key", "do not belong together"),
                ("cp n2/kvd.key n1/kvd.key", "it is that of member n2, and this member is n1"),
                ("cp .config/kvbus/kvctl.key n1/kvd.key", "it is that of user root"),
                ("ln -sf nowhere n1/kvd.key", "No such file"),
                ("rm n1/kvd.key", "is open to the network, and there are no keys: make some with 'kvctl keys create'")]:
            with self.subTest(spoil):
                self.says(f"rm -f n1/kvd.key; cp good n1/kvd.key; {spoil}; {check}", 3, complaint)
        self.sh(f"mkdir given; cp good given/kvd.key; CREDENTIALS_DIRECTORY=given {check}")
        self.says(f"printf none > given/kvd.key; CREDENTIALS_DIRECTORY=given {check}", 3, "there are no keys")
        self.sh(f"sed 's/$/\\r/' good | iconv -t utf-16 > given/kvd.key; {check} --keys given/kvd.key")

    def test_nothing_is_overwritten(self):
        self.sh("kvctl keys create n2=10.0.0.2; cp n2/kvd.key before; cp .config/kvbus/kvctl.key root-before")
        self.says("kvctl keys create n1=10.0.0.1 n2=10.0.0.2", 1, "exists, and is not overwritten")
        self.sh("cmp n2/kvd.key before; test ! -e n1/kvd.toml")
        self.assertIn("other/root.key", self.sh("kvctl keys create --dir other n1=fd00::1 n2=db.example.org:5000"))
        self.sh("cmp .config/kvbus/kvctl.key root-before; for n in n1 n2; do kvd --config other/$n/kvd.toml --check-config; done")
        self.says("kvctl keys create 10.0.0.1", 128, "as in n1=10.0.0.1")
        self.says("kvctl keys create a=10.0.0.1 b=10.0.0.1", 128, "would share a port")

    def test_kvd_dev_with_and_without_keys(self):
        self.sh("kvctl keys create n1=127.0.0.1:1")  # of another cluster, which must not get in the way
        for flags in ([], ["--keys"]):
            dev = subprocess.Popen([KVD, "dev", *flags, "--nodes=1", f"--base-port={reserve_ports(2)}"], stdout=subprocess.PIPE, bufsize=0)
            self.enterContext(dev)
            self.addCleanup(dev.terminate)
            while not (line := read_line(dev.stdout).decode()).startswith("Try:"):
                pass
            self.eventually(line.removeprefix("Try:") + "kvctl put greeting hello")
            self.assertEqual(self.attempt(line.removeprefix("Try:") + "kvctl user list").returncode, 0 if flags else 4)


class Users(ClusterCase):
    def test_from_a_new_user_to_its_deletion(self):
        self.found(1, "--audit=writes", "--audit-file=audit")
        add_alice(self)
        alice = "kvctl --keys alice.key"
        self.sh(f"{alice} put app/k secret-value; {alice} lock app/l true; {alice} endpoint health; {alice} member list")
        self.says(f"{alice} get '' --prefix", 4, "user alice may not read all keys")
        self.says(f"printf 'value(\"app/k\") = \"x\"\\n\\nput other v\\n\\n\\n' | {alice} txn", 4, 'may not write the key "other"')
        for command in ("compaction 1", "snapshot save b.kvb", "member remove n1", "user add eve", "keys add n2=10.0.0.2", "keys list",
                        "role grant-permission app read '' --prefix", "user get root", "auth disable"):
            with self.subTest(command):
                self.says(f"{alice} {command}", 4, "root")
        self.assertEqual(self.sh(f"{alice} user list; kvctl user list"), "alice\nalice\nroot\n")
        self.assertEqual(self.sh("kvctl role get app"),
                         "Role app\nKV Read:\n\t[app/, app0) (prefix app/)\nKV Write:\n\t[app/, app0) (prefix app/)\n")
        self.assertEqual(json.loads(self.sh("kvctl user get alice -w json"))["roles"], ["app"])

        watch = subprocess.Popen(["bash", "-c", f"exec {alice} watch app/ --prefix --rev 1"], stdout=subprocess.PIPE,
                                 stderr=subprocess.STDOUT, cwd=self.dir, env=self.env, bufsize=0)
        self.enterContext(watch)
        self.addCleanup(watch.kill)
        read_line(watch.stdout)
        self.sh("kvctl user delete alice; kvctl put app/later unseen")
        rest = watch.communicate(timeout=40)[0].decode()
        self.assertIn("was removed", rest)
        self.assertNotIn("unseen", rest)
        self.says(f"{alice} get app/k", 4, "does not know the key of alice.key")

        self.stop("n1")
        audit = (self.dir / "audit").read_text()
        self.assertNotIn("secret-value", audit)
        lines = {(line["user"], line["address"], line["action"], line["result"]) for line in map(json.loads, audit.splitlines())}
        self.assertLessEqual({("root", "127.0.0.1", "user add", "ok"), ("alice", "127.0.0.1", "put", "ok"),
                              ("alice", "127.0.0.1", "range", "permission_denied"), ("root", "127.0.0.1", "user delete", "ok")}, lines)

    def test_mistakes_lock_nobody_out(self):
        self.found(1)
        add_alice(self)
        for command, status, complaint in [
                ("user delete root", 4, "no user with the role root and a key would be left"),
                ("user revoke-role root root", 4, "would be left"),
                ("user remove-key root .config/kvbus/kvctl.key", 4, "would be left"),
                ("role delete app", 4, "kvctl user revoke-role alice app"),
                ("role delete root", 4, "built in"),
                ("role grant-permission app read z a", 3, "must come after the key"),
                ("role grant-permission app all a", 128, "read, write or readwrite"),
                ("role revoke-permission app app/", 4, "exactly that range"),
                ("user grant-role alice ap", 4, "there is no role ap"),
                ("user grant-role alicia app", 4, "there is no user alicia"),
                ("user add alice", 4, "exists already"),
                ("keys renew n9", 4, "member n9 has no key"),
                ("keys remove n1", 4, "kvctl member remove n1"),
                ("keys add n1=10.0.0.1 --dir again", 4, "has a key already")]:
            with self.subTest(command):
                self.says("kvctl " + command, status, complaint)
        self.sh("test ! -e alice-2.key; test ! -e again/n1/kvd.key; kvctl --keys alice.key put app/k v")
        # Root's key is lost: that of a node makes a new one.
        self.sh("rm .config/kvbus/kvctl.key; kvctl --keys n1/kvd.key user add-key root; kvctl --keys root.key put k v")

    def test_passwords(self):
        self.found(1)
        add_alice(self)
        self.sh("kvctl user add door; kvctl user passwd alice --interactive=false", "pä:ss word\r\n".encode())
        door = "kvctl --keys door.key"
        self.says(f"{door} put app/k v", 4, "user door may not write")
        self.sh(f"{door} --user 'alice:pä:ss word' put app/k v; KVCTL_USER=alice KVCTL_PASSWORD='pä:ss word' {door} get app/k")
        self.assertEqual(self.sh(f"{door} --user alice repl", "pä:ss word\nget app/k\nget app/k\n".encode()), "app/k\nv\n" * 2)
        self.says(f"{door} --user alice:wrong get app/k", 4, "no user alice with that password")
        self.says(f"{door} --user nobody:wrong get app/k", 4, "no user nobody with that password")
        self.says("kvctl user add bob:", 3, "password: empty")

    def test_the_examples(self):
        self.found(1)
        self.assertEqual(self.sh("export KVCTL_KEYS=.config/kvbus/kvctl.key; example_put_get; example_users"),
                         "hello\ncondition_failed\npermission_denied\n")

    def test_users_outlive_restarts_snapshots_and_restores(self):
        self.found(1)
        add_alice(self)
        self.sh("kvctl --keys alice.key put app/k v; kvctl snapshot save b.kvb; kvctl user add bob")
        self.restart("n1")
        self.assertEqual(self.sh("kvctl user list"), "alice\nbob\nroot\n")
        restore = "rm -r n1.data; kvctl snapshot restore b.kvb --data-dir n1.data"
        self.stop("n1")
        self.sh(restore)
        self.start("n1")
        self.says("kvctl --keys alice.key get app/k other", 4, "may not read")

        # With keys that are all new, as after a theft. Users keep theirs, and change the server-key.
        self.stop("n1")
        port = re.search(r"listen-client = .*:(\d+)", (self.dir / "n1/kvd.toml").read_text())[1]
        self.sh(f"{restore}; mv .config/kvbus/kvctl.key old-root.key; rm -r n1; kvctl keys create n1=127.0.0.1:{port}")
        self.start("n1", wait=False)
        self.assertEqual(self.nodes["n1"].wait(PATIENCE), 3)
        with (self.dir / "n1/kvd.toml").open("a") as file:
            print(re.search(r'is outdated or another .*(replace-keys = ".*")', self.log("n1"))[1], file=file)
        self.start("n1")
        self.says("kvctl --keys alice.key --dial-timeout 300ms get app/k", 2, "alice.key may be of another cluster")
        self.sh("for file in alice.key old-root.key; do sed -i /^server-key/d $file; grep ^server-key n1/kvd.key >> $file; done")
        self.assertEqual(self.sh("kvctl --keys alice.key get app/k"), "app/k\nv\n")
        self.says("kvctl --keys old-root.key get app/k", 4, "does not know the key")

        # And without any.
        self.stop("n1")
        self.sh(f"{restore}; rm n1/kvd.key .config/kvbus/kvctl.key")
        self.start("n1")
        self.assertEqual(self.sh(f"kvctl --endpoints 127.0.0.1:{port} get app/k"), "app/k\nv\n")


class Nodes(ClusterCase):
    def test_an_outdated_file_brings_no_removed_key_back(self):
        self.found(1)
        self.sh("kvctl keys renew cluster --dir new; cp n1/kvd.key old.key")
        self.restart("n1", "new/n1/kvd.key")
        self.eventually("kvctl --keys n1/kvd.key keys renew n1 --dir probe")  # which waits for the renewal's end
        self.restart("n1", "old.key", wait=False)
        self.assertEqual(self.nodes["n1"].wait(PATIENCE), 3)
        self.assertIn("is outdated or another cluster's", self.log("n1"))
        self.sh("cp new/n1/kvd.key n1/")
        self.start("n1")
        self.sh("kvctl --keys n1/kvd.key put k v")

    def test_those_that_a_recovery_leaves_out_lose_their_keys_and_can_come_back(self):
        self.found(3)
        self.sh("kvctl put k v")
        self.eventually("kvctl --keys n1/kvd.key --endpoints $(grep -o 'tcp[^\"]*' n1/kvd.toml | head -1) get k")
        for name in ("n1", "n2", "n3"):
            self.stop(name)
        self.sh("mv n1.data lost; kvctl cluster recover lost --into n1.data; sed -i /initial-cluster/d n1/kvd.toml")
        self.start("n1")
        self.eventually("kvctl keys list > list; ! grep ^n2, list")
        self.says("kvctl --keys n2/kvd.key get k", 4, "does not know the key")
        self.sh(f"rm -r n2 n2.data; kvctl keys add {self.place('n2')}")
        self.start("n2")
        self.assertEqual(self.sh("kvctl --keys n2/kvd.key get k"), "k\nv\n")

    def test_two_of_three_serve_and_one_with_other_keys_is_told_of(self):
        places = " ".join(self.place(name) for name in ("n1", "n2", "n3"))
        self.sh(f"kvctl keys create {places}; kvctl keys create --dir other {places}; cp other/n3/kvd.key n3/")
        self.start("n3", wait=False)
        self.start_all(["n1", "n2"])
        self.sh("kvctl put k v")
        wait_for(lambda: "those of another cluster" in self.log("n3"), self.logs)
