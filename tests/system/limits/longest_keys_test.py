"""Every paged read of kvctl and of the console gets past keys of the largest size."""
import base64
import json

from etcd_api.fixture import b64
from limits.fixture import KEY_BYTES, ConsoleLimitsCase


def longest(start, filler=b"x"):
    return start.ljust(KEY_BYTES, filler)


class LongestKeys(ConsoleLimitsCase):
    def test_commands(self):
        values = {longest(b"%04d" % number): b"v" for number in range(600)}  # more than one reply holds
        self.store(values)
        self.sh("kvctl snapshot save backup")
        for command in ("export ''", "export '' --limit 1", "get --prefix '' --keys-only", "ls", "diff '' --rev 1"):
            with self.subTest(command):
                self.assertEqual(self.sh(f"kvctl {command} | awk 'length > 30000' | wc -l"), "600\n")
        self.sh("kvctl del --prefix 059; kvctl revert --prefix '' --from backup --yes")
        self.assertTrue(self.stored().keys() == values.keys())

    def test_a_permission_for_one_key(self):
        key = longest(b"k").decode()
        self.sh(f"kvctl put {key} v; kvctl role grant-permission app read {key}")
        self.assertTrue(self.sh("kvctl --keys alice.key ls").split() == [key])
        self.sh(f"kvctl put k v; kvctl role grant-permission app read k {key}")
        self.assertTrue(self.sh("kvctl --keys alice.key ls").split() == ["k", key])

    def test_the_console_lists_and_searches_up_to_the_last_possible_key(self):
        keys = [b"%03d" % number for number in range(399)] + [longest(b"", b"\xff")]
        for end_of_page in (7, 199, 200):
            keys[end_of_page] = longest(keys[end_of_page])
        self.store(dict.fromkeys(keys, b""))
        self.open_console()
        for call in ("list", "search"):
            first = json.loads(self.post(call, {})[1])
            second = json.loads(self.post(call, {"from": first["next"]})[1])
            names = [name for page in (first, second) for name in page.get("keys") or [entry["name"] for entry in page["entries"]]]
            self.assertTrue(names == list(map(b64, keys)))
            self.assertEqual(base64.b64decode(second.get("next", "")), b"")
