"""kvlab's server: whom it answers, what it refuses, and the live cluster."""
import contextlib
import re
import socket
import subprocess
import tempfile
import unittest
from unittest import mock

from lab import BIN, ENVIRONMENT, LESSONS, Cluster, Lab, LiveCluster, run, wait_for

STORY = "slow-motion\nduration_us 1500000\n"


class Server(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = cls.enterClassContext(Lab())

    def assert_refused(self, answer, status, words):
        self.assertEqual(answer[0], status, answer[1][:200])
        self.assertIn(words, answer[1])

    def test_the_page_and_all_that_it_needs_come_from_kvlab(self):
        wanted, seen = ["/"], set()
        while wanted:
            seen.add(path := wanted.pop())
            status, text = self.lab.ask(path)
            self.assertEqual(status, 200, path)
            self.assertEqual(re.findall(r"https?://(?!www\.w3\.org/2000/svg)", text), [], path)
            named = re.findall(r"""(?:href="|src="|from '\./)(?:page/)?(\w+\.(?:js|css))""", text)
            wanted += {f"/page/{name}" for name in named} - seen
        self.assertGreater(len(seen), 10)

    def test_a_page_of_another_origin_gets_no_run(self):
        port = self.lab.host.split(":")[1]
        for headers in [{"Origin": "http://other.invalid"}, {"Origin": "null"}, {"Origin": None},
                        {"Origin": "http://127.0.0.1:1"}, {"Origin": f"https://{self.lab.host}"},
                        {"Sec_Fetch_Site": "cross-site"}, {"Sec_Fetch_Site": "same-site"}]:
            for path in ("/run", "/hunt", "/replay"):
                with self.subTest(path=path, **headers):
                    self.assert_refused(self.lab.ask(path, STORY, **headers), 403, "its own page only")
        self.assert_refused(self.lab.ask("/live", Sec_Fetch_Site="cross-site"), 403, "its own page only")
        for host in (f"other.invalid:{port}", f"127.0.0.1.other.invalid:{port}", f"localhost.other.invalid:{port}", ""):
            with self.subTest(host=host):
                self.assert_refused(self.lab.ask("/run", STORY, Host=host, Origin=f"http://{host}"), 403, "this machine only")
                self.assert_refused(self.lab.ask("/", Host=host), 403, "this machine only")

    def test_a_forwarded_port_and_a_link_from_elsewhere_work(self):
        for host in ("localhost:8000", "[::1]:8000", "localhost"):
            self.assertEqual(self.lab.ask("/run", STORY, Host=host, Origin=f"http://{host}")[0], 200, host)
        self.assertEqual(self.lab.ask("/", Sec_Fetch_Site="cross-site")[0], 200)

    def test_a_wrong_story_is_refused_with_its_line_and_the_way_out(self):
        for story, words in [
                ("", "it is empty"),
                ("nodes 3\nact 5 crsh 1", "line 2: no act is called 'crsh'; did you mean 'crash'?"),
                ("act 5 crash 9", "names a node beyond the 3"),
                ("mutant double-vot", "did you mean 'double-vote'?"),
                ("@lessons/1-election.story", "line 1"),
                ("clients 99999999", "at most 1000"),
                (STORY + "----\nsay Node $a", "line 4: $a has no value yet"),
                (STORY + "----\nwait within 1 1 role=leader", "none of 200 seeds tells the story\n  200 of them: line 4"),
                (b"\xff\xfe\x00", "line 1")]:
            with self.subTest(story):
                self.assert_refused(self.lab.ask("/run", story), 422, words)

    def test_a_wrong_request_is_refused(self):
        self.assert_refused(self.lab.ask("/run", "#" * (256 << 10) + "\n"), 413, "at most 256 KiB")
        self.assertEqual(self.lab.ask("/run", STORY.ljust(256 << 10, "#"))[0], 200)
        self.assert_refused(self.lab.ask("/hunt", "no-such-bug"), 422, "no mutant is called 'no-such-bug'")
        self.assert_refused(self.lab.ask("/hunt", "x --replay y"), 422, "the name of a bug")
        self.assert_refused(self.lab.ask("/page/../main.cc"), 404, "no such page")
        self.assert_refused(self.lab.ask("/live"), 404, "--live")
        self.assert_refused(self.lab.ask("/replay", ""), 404, "--replay FILE")
        self.assert_refused(self.lab.ask("/run", STORY, method="PUT"), 405, "POST")

    def test_a_run_that_is_too_large_is_ended(self):
        endless = "nodes 7\nvalue_bytes_max 1000000\nwrites 1000000\nthink_us 100\nduration_us 1000000000000\n"
        status, text = self.lab.ask("/run", endless)
        self.assertEqual(status, 422)
        self.assertRegex(text, "too much memory|more than 20 s")
        wait_for("the end of the simulator", lambda: not self.lab.children())

    def test_a_search_ends_when_its_page_goes(self):
        with contextlib.closing(self.lab.send("/hunt", "install-goes-back")) as connection:
            with connection.getresponse() as response:
                self.assertIn(b"runs", response.readline())
                self.assertEqual(len(self.lab.children()), 1)
        wait_for("the end of the search", lambda: not self.lab.children(), seconds=30)

    def test_text_stays_text(self):
        title = "<b>größer</b> & \"so\" 日本語"
        told = self.lab.json("/run", f"title {title}\n{STORY}act 1000000 put schlüssel <ü>\n".encode("utf-16"))
        self.assertEqual(told["title"], title)
        self.assertIn("Client 1 asks the cluster: schlüssel = <ü>", [sentence[2] for sentence in told["sentences"]])


class CommandLine(unittest.TestCase):
    def assert_ends(self, arguments, status, words):
        done = run("kvlab", *arguments)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertIn(words, done.stderr)

    def test_what_cannot_work_is_told_at_once(self):
        for address in ("0.0.0.0:4379", "*:4379", "4379", "127.other.invalid:4379"):
            self.assert_ends(["--listen", address], 128, "no loopback address")
        self.assert_ends(["--lesson", "9"], 128, "--lesson")
        self.assert_ends(["--live", "nowhere"], 128, "'nowhere' is not HOST:PORT")
        self.assert_ends(["--replay", "missing.story"], 128, "missing.story")
        with tempfile.NamedTemporaryFile("w") as story:
            print("nodes three", file=story, flush=True)
            self.assert_ends(["--listen", "127.0.0.1:0", "--replay", story.name], 1, f"{story.name}: line 1")
        with socket.create_server(("127.0.0.1", 0)) as taken:
            self.assert_ends(["--listen", f"127.0.0.1:{taken.getsockname()[1]}"], 1, "takes a free port")

    def test_it_begins_with_the_lesson_that_was_asked_for(self):
        with Lab("--lesson", "4") as lab:
            self.assertEqual([entry["name"] for entry in lab.json("/contents") if "first" in entry], [LESSONS[4].stem])
        self.assertEqual(lab.process.returncode, 0)

    def test_kvd_has_nothing_of_it_and_it_has_nothing_of_googletest(self):
        def symbols(program):
            return subprocess.run(["nm", "-C", BIN / program], capture_output=True, text=True, check=True).stdout

        self.assertIn("kvbus::lab::", symbols("kvlab"))
        self.assertEqual(re.findall(r"kvbus::(?:lab|sim|recording)::", symbols("kvd")), [])
        self.assertEqual(re.findall(r"\btesting::", symbols("kvlab") + symbols("kvsim")), [])


class Live(unittest.TestCase):
    def test_a_cluster_with_authentication_is_read_with_kvctl_keys(self):
        with Cluster() as cluster:
            cluster.found(1)
            keys = cluster.dir / ".config/kvbus/kvctl.key"
            endpoint = re.search(r"tcp://127\.0\.0\.1:\d+", keys.read_text())[0]
            with mock.patch.dict(ENVIRONMENT, KVCTL_KEYS=str(keys)), Lab("--live", endpoint) as lab:
                wait_for("a leader", lambda: any(change.get("role") == "leader" for *_, change in lab.json("/live")["events"]))

    def test_a_change_of_leaders_is_shown_and_told(self):
        with LiveCluster() as cluster, Lab("--live", cluster.endpoints[0]) as lab:
            def nodes():
                now = {}
                for _, _, number, change in lab.json("/live")["events"]:
                    now.setdefault(number, {}).update(change)
                return {node["name"]: {**node, "number": number} for number, node in now.items()}

            def leader():
                return next((name for name, node in nodes().items() if node.get("role") == "leader"), None)

            cluster.put("a")
            wait_for("all three members, with the write",
                     lambda: [node.get("commit", 0) > 1 for node in nodes().values()] == [True] * 3)
            first = wait_for("a leader", leader)
            cluster.kill(f"n{first[1]}")
            second = wait_for("another leader", lambda: (name := leader()) != first and name)
            wait_for("the silence of the first", lambda: nodes()[first]["process"] == "silent")
            told = [sentence[2] for sentence in lab.json("/live")["sentences"]]
            self.assertIn(f"Node {nodes()[first]['number']} stops answering", told)
            self.assertIn(f"Node {nodes()[second]['number']} leads term {nodes()[second]['term']}", told)


if __name__ == "__main__":
    unittest.main()
