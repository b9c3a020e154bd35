"""kvctl revert, and times that stand for revisions."""
import base64
import datetime
import json
import os
import pty
import random
import shlex
import subprocess
import time

from harness.cluster import PATIENCE, read_line
from kvctl.fixture import KvctlCase

SEEDS = int(os.environ.get("KVBUS_TEST_SEEDS", 6))


class RevertCase(KvctlCase):
    def revision(self):
        return json.loads(self.sh("kvctl get none -w json"))["header"]["revision"]

    def values(self, prefix="", revision=0):
        reply = json.loads(self.sh(f"kvctl get --prefix '{prefix}' --rev {revision} -w json"))
        return {base64.b64decode(kv["key"]): base64.b64decode(kv.get("value", "")) for kv in reply.get("kvs", [])}

    def fill(self, count, value):
        self.sh("kvctl import", "".join(json.dumps({"key_text": f"p/{number:05}", "value_text": value}) for number in range(count)).encode())

    def ask(self, arguments):
        """Returns, once revert has asked, a function that answers it."""
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        process = self.enterContext(subprocess.Popen(["kvctl", "revert", *shlex.split(arguments)], stdin=terminal, stdout=subprocess.PIPE,
                                                     stderr=subprocess.PIPE, bufsize=0, env=self.env))
        self.addCleanup(process.kill)
        os.close(terminal)
        read_line(process.stdout)

        def answer(text):
            os.write(keyboard, text.encode() + b"\n")
            errors = process.communicate(timeout=PATIENCE)[1].decode()
            return process.returncode, errors
        return answer


class Revert(RevertCase):
    def test_random_histories(self):
        for seed in range(SEEDS):
            draw, first = random.Random(seed), self.revision()
            lease = self.sh("kvctl lease grant 600").split()[1].decode()
            keys = [f"{folder}{name}" for folder in ("p", "p/", "p/q/", "q/") for name in ("", "a", "b", "ä")]
            for _ in range(4):
                steps = [draw.choice([f"put {key} v{draw.randrange(3)}"] * 3 + [f"put {key} ''", f"put {key} leased --lease {lease}",
                                     f"put {key} timed --ttl 10m", f"del {key}", f"del {key}", f"del {key} --prefix"])
                         for key in draw.choices(keys, k=40)]
                self.sh("kvctl repl", "\n".join(steps).encode())
                prefix, last, before = draw.choice(["", "p", "p/", "p/q/"]), self.revision(), self.values()
                target = draw.randint(first, last)
                said = self.cluster.sh(f"kvctl revert --prefix '{prefix}' --rev {target} --yes --include-live --without-leases")
                others = {key: value for key, value in before.items() if not key.startswith(prefix.encode())}
                self.assertEqual(self.values(), others | self.values(prefix, target), f"seed {seed}")
                self.assertEqual(self.revision(), last + ("Nothing to revert" not in said), f"seed {seed}")

    def test_a_write_while_it_asks_is_never_overwritten(self):
        for write in ("put p/changed theirs", "put p/same theirs", "put p/new theirs", "put p/deleted theirs", "put p/added theirs", "del p/changed",
                      "del p/same", "del p/changed; kvctl put p/new theirs"):
            self.clear()
            self.sh("for key in changed same deleted; do kvctl put p/$key old; done")
            target = self.revision()
            self.sh("kvctl put p/changed mistake; kvctl put p/added mistake; kvctl del p/deleted")
            answer = self.ask(f"--prefix p/ --rev {target}")
            self.sh(f"kvctl {write}")
            revision = self.revision()
            status, errors = answer("y")
            self.assertEqual((status, self.revision()), (6, revision), write)
            self.assertIn("nothing was written", errors)

    def test_it_writes_only_after_a_yes(self):
        self.sh("kvctl put key old; kvctl put key mistake; kvctl put key2 other")
        arguments = f"key --rev {self.revision() - 2}"
        self.says(f"kvctl revert {arguments}", 128, "--yes")
        self.assertRegex(self.sh(f"kvctl revert {arguments} --dry-run"), b"mistake.*old")
        self.assertEqual((self.ask(arguments)("")[0], self.value("key")), (1, b"mistake"))
        answer = self.ask(arguments)
        self.sh("kvctl put key2 beside")
        self.assertEqual((answer("y")[0], self.values()), (0, {b"key": b"old", b"key2": b"beside"}))
        self.assertEqual(self.sh(f"kvctl revert {arguments}"), b"Nothing to revert\n")

    def test_too_much_needs_a_flag_and_resumes_after_a_conflict(self):
        self.fill(10_000, "old")
        arguments, wanted = f"--prefix p/ --rev {self.revision()}", self.values()
        self.sh("kvctl del --prefix p/")
        self.says(f"kvctl revert {arguments} --yes", 3, "--in-parts")
        self.assertEqual(self.values(), {})
        answer = self.ask(f"{arguments} --in-parts")
        self.sh("kvctl put p/09999 theirs")
        status, errors = answer("y")
        self.assertEqual((status, self.value("p/09999"), self.value("p/00000")), (6, b"theirs", b"old"))
        self.assertRegex(errors, r'"p/09999" was written.*at least \d+ of 10000 keys are reverted')
        self.sh(f"kvctl revert {arguments} --in-parts --yes")
        self.assertTrue(self.values() == wanted)

    def test_a_key_gets_its_lease_back_unless_that_has_ended(self):
        live, ended = (self.sh("kvctl lease grant 600").split()[1].decode() for _ in range(2))
        self.sh(f"kvctl put live old --lease {live}; kvctl put ended old --lease {ended}")
        command = f"kvctl revert --prefix '' --rev {self.revision()} --yes"
        self.sh(f"kvctl put live mistake; kvctl lease revoke {ended}")
        self.says(command, 0, "--without-leases")
        self.assertEqual(self.values(), {b"live": b"old"})
        self.sh(f"{command} --without-leases; kvctl lease revoke {live}")
        self.assertEqual(self.values(), {b"ended": b"old"})

    def test_a_mistaken_ttl_or_lease_is_undone(self):
        lease = self.sh("kvctl lease grant 600").split()[1].decode()
        self.sh("for key in a b c; do kvctl put $key old; done; kvctl put timed old --ttl 10m")
        command = f"kvctl revert --prefix '' --rev {self.revision()} --yes"
        self.sh(f"kvctl put a mistake --ttl 10m; kvctl put b old --ttl 10m; kvctl put c old --lease {lease}")
        self.says(f"{command} --include-live", 0, "the TTL of 2 keys is removed")
        keys = map(json.loads, self.sh("kvctl export '' --text").splitlines())
        self.assertEqual([(key["key_text"], key["value_text"], "ttl_ms" in key or "lease" in key) for key in keys],
                         [("a", "old", False), ("b", "old", False), ("c", "old", False), ("timed", "old", True)])

    def test_a_compacted_revision_comes_from_a_backup(self):
        self.fill(1500, "oldest")
        first = self.revision()
        self.sh("kvctl put p/00007 old; kvctl put q old; kvctl snapshot save --overwrite backup.kvb")
        wanted = self.values("p/")
        self.sh("kvctl del --prefix p/000; kvctl put p/new mistake; kvctl put q new")
        self.sh(f"kvctl compact {self.revision()}; kvctl disk-history erase --yes")
        self.says(f"kvctl revert --prefix p/ --rev {first} --yes", 4, "--from")
        self.sh("kvctl revert --prefix p/ --from backup.kvb --yes")
        self.assertTrue(self.values() == wanted | {b"q": b"new"})
        self.sh(f"kvctl revert p/00007 --from backup.kvb --rev {first} --yes")
        self.assertEqual(self.value("p/00007"), b"oldest")
        self.says("head -c 999 backup.kvb > cut.kvb; kvctl revert q --from cut.kvb --yes", 3, "cut.kvb")


class Sparing(RevertCase):
    def test_locks_stay_as_their_owners_left_them(self):
        lease = self.sh("kvctl lease grant 600").split()[1].decode()
        self.sh(f"kvctl put conf good; kvctl put unlocked v --lease {lease}")
        arguments = f"--prefix '' --rev {self.revision()}"
        self.sh(f"kvctl put conf bad; kvctl del unlocked; kvctl put held v --lease {lease}")
        answer = self.ask(arguments)
        self.sh(f"kvctl put held renewed --lease {lease}")
        status, errors = answer("y")
        self.assertEqual((status, self.values()), (0, {b"conf": b"good", b"held": b"renewed"}))
        self.assertRegex(errors, r'(?s)--include-live.*! - "held".*unlock.*! \+ "unlocked"')
        self.sh(f"kvctl revert {arguments} --yes --include-live")
        self.assertEqual(self.values(), {b"conf": b"good", b"unlocked": b"v"})

    def test_an_expired_key_stays_away(self):
        self.sh("kvctl put conf good")
        target = int(self.sh("kvctl put session v --ttl 1ms -w json | jq .header.revision"))
        self.cluster.eventually("test -z $(kvctl ls | grep session)")
        self.says(f"kvctl del conf; kvctl revert --prefix '' --rev {target} --yes", 0, "1 key whose lease or TTL has ended")
        self.says(f"kvctl revert session --rev {target} --yes", 6, "--without-leases")
        self.assertEqual(self.values(), {b"conf": b"good"})
        self.sh(f"kvctl revert session --rev {target} --yes --without-leases")
        self.assertEqual(self.value("session"), b"v")

    def test_an_included_key_keeps_its_ttl(self):
        self.sh("kvctl put session old --ttl 1h; kvctl put session new --ttl 1h")
        self.sh(f"kvctl revert session --only {self.revision()} --yes --include-live")
        self.assertRegex(self.sh("kvctl export session --text"), b'"old".*"ttl_ms"')

    def test_one_revision_is_undone_unless_it_conflicts(self):
        self.sh("for key in p/a p/b q; do kvctl put $key old; done")
        self.sh("kvctl txn", b"\ndel p/a\nput p/b bad\nput p/c bad\nput q bad\n\n\n")
        mistake = self.revision()
        self.sh("kvctl put p/b later; kvctl put p/d later")
        self.says(f"kvctl revert --prefix p/ --only {mistake} --yes", 6, '! ~ "p/b" "later" "old"')
        self.assertEqual(self.revision(), mistake + 2)
        self.says(f"kvctl revert --prefix p/ --only {mistake} --yes --skip-conflicts", 0, "1 key with later changes")
        self.assertEqual(self.values(), {b"p/a": b"old", b"p/b": b"later", b"p/d": b"later", b"q": b"bad"})
        self.sh(f"kvctl revert --prefix '' --only {mistake}..{mistake + 1} --yes")
        self.assertEqual(self.values(), {b"p/a": b"old", b"p/b": b"old", b"p/d": b"later", b"q": b"old"})
        self.says(f"kvctl revert q --only {mistake + 99}", 4, "does not exist yet")
        for wrong in ("1", "5..4", "5 --rev 4"):
            self.says(f"kvctl revert q --only {wrong}", 128, "--only")

    def test_a_large_undo_is_atomic_and_ignores_other_keys(self):
        self.fill(4096, "old")
        self.sh("kvctl del --prefix p/")
        arguments = f"--prefix p/ --only {self.revision()}"
        answer = self.ask(arguments)
        self.sh("kvctl put p/04000 theirs")
        self.assertEqual((answer("y")[0], len(self.values())), (6, 1))
        answer = self.ask(f"{arguments} --skip-conflicts")
        self.sh("kvctl put p/other theirs")
        self.assertEqual((answer("y")[0], len(self.values()), self.value("p/04000")), (0, 4097, b"theirs"))

    def test_a_namespace_that_is_terminating_or_was_created_again(self):
        command, terminating = "kvctl revert --prefix /r/ --namespace a --yes", json.dumps({"metadata": {"deletionTimestamp": "now"}})
        self.sh("for key in namespaces/a pods/a/x secrets/a/y; do kvctl put /r/$key {}; done; kvctl snapshot save --overwrite early.kvb")
        self.says(command, 4, "before a deletion")
        before, deletion = self.values(), f"kvctl put /r/namespaces/a '{terminating}'; kvctl del /r/p /r/t"
        for source in ("", "--from early.kvb"):
            self.says(f"{deletion}; {command} {source}", 6, "still terminating")
            self.sh(f"{command} {source} --include-live")
            self.assertEqual(self.values(), before)
        self.sh(f"{deletion}; kvctl del /r/namespaces/a; for key in namespaces/a pods/a/x pods/a/z; do kvctl put /r/$key new; done")
        recreated = self.values()
        self.says(command, 6, "2 keys with later changes")
        self.cluster.sh(f"{command} --skip-conflicts")
        self.assertEqual(self.values(), before | recreated)


class Preview(RevertCase):
    def test_it_shows_the_part_that_differs_and_the_age(self):
        for ttl in (3131, 7979):
            self.sh("kvctl put config", json.dumps({"start": "x" * 200, "ttl": ttl, "end": "x" * 200}).encode())
        self.sh("kvctl snapshot save --overwrite now.kvb")
        said = self.sh(f"kvctl revert config --rev {self.revision() - 1} --yes 2>&1").decode()
        self.assertRegex(said, r"ttl: 7979 -> 3131\n.*written at \d{4}-.*s ago")
        self.says("kvctl revert config --from now.kvb --dry-run", 0, "in the backup of 20")
        self.says("kvctl revert config --at 0s --dry-run", 0, "the state at 20")


class Times(RevertCase):
    def test_a_time_of_day_that_has_not_come_or_is_ambiguous_is_refused(self):
        evening = f"TZ=LOC{datetime.datetime.now(datetime.UTC).hour - 18}"
        self.says(f"{evening} kvctl revert key --at 21:00 --yes", 3, "in the future")
        self.says(f"{evening} kvctl revert key --at 5:57 --yes", 128, "05:57 or 17:57")

    def test_a_time_stands_for_a_revision(self):
        begun = datetime.datetime.now(datetime.UTC)
        self.sh("kvctl put key old")
        time.sleep(2.2)  # times are exact to a second, and so is the argument
        between = datetime.datetime.now(datetime.UTC)
        time.sleep(0.1)  # The mistake must come after that time.
        self.sh("kvctl put key mistake")
        at = f"--at {between:%Y-%m-%dT%H:%M:%SZ}"
        self.assertEqual(self.sh(f"kvctl get key {at} --print-value-only"), b"old\n")
        self.assertEqual(self.sh(f"TZ=UTC kvctl get key --at {between:%H:%M:%S} --print-value-only"), b"old\n")
        self.assertRegex(self.sh(f"kvctl history key {at} -w simple"), b'^\\d+ PUT "key" "mistake"\n$')
        old, new = (datetime.datetime.fromisoformat(row["time"]) for row in json.loads(self.sh("kvctl history key --times -w json")))
        self.assertTrue(begun - datetime.timedelta(seconds=1) <= old < between < new + datetime.timedelta(seconds=1), (old, between, new))
        self.sh(f"kvctl revert key {at} --yes")
        self.assertEqual(self.value("key"), b"old")
        self.says("kvctl get key --at 100h", 4, "--rev")
        self.says("kvctl history key --at 100h | grep mistake", 0, "all changes are shown")
        self.says("kvctl get key --at 1s --rev 2", 3, "choose one")
