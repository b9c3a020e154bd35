"""kvctl ls, tree and edit."""
import base64
import json
import random
import re
from pathlib import Path

from harness.cluster import ClusterCase
from kvctl.fixture import KvctlCase
from security.fixture import add_alice


class Listing(KvctlCase):
    def test_ls_equals_the_folders_of_random_keys(self):
        draw = random.Random(1)
        keys = {bytes(draw.choices(b"//.0ab\0\xff", k=draw.randint(1, 7))) for _ in range(4000)} | {b"a/%d" % number for number in range(1500)}
        self.cluster.sh("kvctl import", "".join(json.dumps({"key": base64.b64encode(key).decode(), "value_text": "v"}) for key in keys).encode())
        for prefix in (b"", b"/", b"a/", b"a//", b"0/", b"none/"):
            wanted = {}
            for key in sorted(key for key in keys if key.startswith(prefix)):
                name = prefix + b"".join(key[len(prefix):].partition(b"/")[:2])
                wanted[name] = wanted.get(name, 0) + 1
            lines = map(json.loads, self.sh(f"kvctl ls '{prefix.decode()}' -w json").splitlines())
            listed = [(base64.b64decode(line.get("key") or line["prefix"]), line.get("keys", 1)) for line in lines]
            self.assertTrue(listed == list(wanted.items()), prefix)

    def test_ls_and_tree_as_text(self):
        self.sh(r"for key in app/a app/db/host app/db/port $'bell\a' top; do kvctl put $key v; done")
        self.assertEqual(self.sh("kvctl ls app"), b"app/a\napp/db/\n")
        self.assertEqual(self.sh("kvctl tree --limit 2").decode(), "(all keys)\n├── app/ (3)\n│   ├── a\n│   └── db/ (2)\n│       ├── host\n"
                                                                    '│       └── port\n├── bell\\x07\n└── ... more; see --limit\n')
        self.assertEqual(self.sh("kvctl tree app/ --depth 1").decode(), "app/\n├── a\n└── db/ (2)\n")

    def test_a_ttl_is_shown(self):
        self.sh("kvctl put app/lasting v; kvctl put app/timed v --ttl 90m")
        self.assertEqual([0 < json.loads(line).get("ttl_ms", 0) <= 5_400_000 for line in self.sh("kvctl ls app/ -w json").splitlines()], [False, True])
        self.assertRegex(self.sh("kvctl ls -l app/"), rb"app/timed.* 1h\d+m\d+s")

    def test_a_folder_that_is_named_as_in_other_tools_gets_a_hint(self):
        self.sh("kvctl put folder/a v")
        self.assertEqual(self.sh("kvctl ls --prefix folder/"), b"folder/a\n")
        self.says("kvctl ls 'folder/*'", 0, "not a pattern")
        self.says("kvctl history folder", 0, '--prefix "folder/"')
        self.says("kvctl revert folder --rev 1", 0, '--prefix "folder/"')
        self.sh("kvctl history fold; kvctl history folder/a")


class ListingAsAUser(ClusterCase):
    def test_only_readable_keys_are_listed(self):
        self.found(1)
        add_alice(self)
        self.sh("for key in app/a apple shared/a shared/b; do kvctl put $key v; done; kvctl role grant-permission app read shared/b")
        self.assertEqual(self.sh("kvctl --keys alice.key tree"), "(all keys)\n├── app/ (1)\n│   └── a\n└── shared/ (1)\n    └── b\n")
        self.says("kvctl --keys alice.key ls other/", 4, "may read no key")


class Editing(KvctlCase):
    def test_a_value_keeps_its_lease_and_its_last_line(self):
        lease = self.sh("kvctl lease grant 600").split()[1].decode()
        self.sh(f"kvctl put key old --lease {lease}; EDITOR='echo new >' kvctl edit key; EDITOR='echo first >' kvctl edit created")
        self.assertEqual((self.value("key"), self.value("created")), (b"new", b"first"))
        self.assertEqual(self.sh("EDITOR=true kvctl edit key"), b"Not changed\n")
        self.says("EDITOR=': >' kvctl edit key", 3, "nothing was written")
        self.assertIn(b"[key]", self.sh(f"kvctl lease timetolive {lease} --keys"))

    def test_the_users_version_is_kept_after_a_failure(self):
        self.sh("kvctl put key theirs")
        for editor, status in (("kvctl put key theirs; echo mine >", 6), ('echo mine > "$1"; false', 1)):
            done = self.attempt(f"TMPDIR=$PWD EDITOR='{editor}' kvctl edit key")
            draft = Path(re.search(r"your version is in (\S+)", done.stderr.decode())[1])
            self.assertEqual((done.returncode, draft.read_text(), self.value("key")), (status, "mine\n", b"theirs"))
