"""Named contexts, with two clusters."""
import json

from harness.cluster import ClusterCase
from security.fixture import add_alice


class Contexts(ClusterCase):
    def setUp(self):
        super().setUp()
        self.found(1)
        add_alice(self)
        self.sh("kvctl put app/name secure")
        self.endpoint, = self.configure_without_keys(["plain"])
        del self.env["KVCTL_ENDPOINTS"]
        self.start("plain")
        self.sh(f"kvctl context add plain --endpoints {self.endpoint}; kvctl context add alice --keys alice.key;"
                "kvctl --context plain put app/name plain")
        self.file = self.dir / ".config/kvbus/contexts.json"

    def name(self, start="kvctl"):
        return self.sh(f"cd /; {start} get app/name --print-value-only").strip()

    def test_what_names_a_cluster_most_directly_wins(self):
        self.assertEqual(self.name(), "secure")
        self.sh("kvctl context use plain")
        self.assertEqual([self.name(start) for start in ("kvctl", "kvctl --context alice", "KVCTL_CONTEXT=alice kvctl", "kvctl --keys ~/alice.key",
                                                         f"KVCTL_ENDPOINTS={self.endpoint} kvctl --context alice")],
                         ["plain", "secure", "secure", "secure", "secure"])
        self.says("KVCTL_KEYS=alice.key kvctl context use plain", 0, "KVCTL_KEYS is set")
        self.says("kvctl --context alice put other v", 4, "alice")
        self.assertEqual(self.sh("printf '%s\\n' 'get app/name' '--context alice get app/name' | kvctl repl").split()[1::2], ["plain", "secure"])
        self.assertRegex(self.sh("kvctl context list"), r"plain \| +\* \| tcp")
        self.sh("kvctl context remove plain")
        self.assertEqual(self.name(), "secure")

    def test_a_mistake_never_falls_back_to_another_cluster(self):
        self.says("kvctl --context plian del app/name", 128, "there are alice, plain")
        self.says("kvctl --context '' del app/name", 128, "is empty")
        self.says("kvctl context add plain --endpoints 127.0.0.1:1", 3, "exists")
        self.sh("kvctl context use plain")
        text = self.file.read_text()
        for broken in (text[:-9], text.replace("current", "curent"), text.replace('"alice"', '"plain"')):
            self.file.write_text(broken)
            self.says("kvctl del app/name", 128, "contexts.json")
        self.file.write_text(json.dumps(json.loads(text) | {"current": "plian"}))
        self.says("kvctl del app/name", 128, "there are alice, plain")
        self.says("kvctl context list", 0, "there are alice, plain")
        for encoding in ("utf-8-sig", "utf-16"):
            self.file.write_text(text, encoding, newline="\r\n")
            self.assertEqual(self.name(), "plain")
