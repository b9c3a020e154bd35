"""What the tests of kvlab share: the programs, a running kvlab, and a cluster for it to watch."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/system"))
from harness.cluster import Cluster

BIN = pathlib.Path(os.environ.get("KVBUS_TEST_BIN", ROOT / "build/bin"))
LESSONS = sorted((ROOT / "tools/kvlab/lessons").glob("*.story"))
BROKEN = sorted((ROOT / "tools/kvlab/broken").glob("*.story"))
# Without this shell's settings, which may name a real cluster.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("KVD_", "KVCTL_"))}


def run(program, *arguments, text=""):
    return subprocess.run([BIN / program, *arguments], input=text, capture_output=True, encoding="utf-8", timeout=120,
                          env=ENVIRONMENT)


def start(program, *arguments, **options):
    return subprocess.Popen(["setpriv", "--pdeathsig=KILL", BIN / program, *arguments], env=ENVIRONMENT, **options)


def wait_for(what, condition, seconds=60):
    end = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < end, f"waited in vain for {what}"
        time.sleep(0.02)  # between two looks
    return result


def sentences_of_trace(text):
    """What `kvsim --trace` prints, as (milliseconds, sentence, rule)."""
    return [(int(seconds + milliseconds), sentence, rule)
            for seconds, milliseconds, sentence, rule in re.findall(r"^ *(\d+)\.(\d{3})  (.*)\n(?: {14}(.*)\n)?", text, re.M)]


def sentences_of(recording):
    return [(at // 1000, text, rule) for at, _, text, rule in recording["sentences"]]


def with_act(recording, at, words):
    """As page/acts.js does."""
    return f"{recording['story']}rewind {at}\nact {at} {words}\n"


class Lab:
    def __init__(self, *arguments):
        self.process = start("kvlab", "--listen", "127.0.0.1:0", *arguments, stdout=subprocess.PIPE, text=True)
        self.url = re.search(r"http://\S+", self.process.stdout.readline())[0]
        self.host = self.url.split("/")[2]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.communicate(timeout=10)

    def send(self, path, body=None, method=None, **headers):
        """Returns the connection. A header of None is left out."""
        headers = {"Host": self.host, "Origin": None if body is None else f"http://{self.host}", **headers}
        connection = http.client.HTTPConnection(self.host, timeout=120)
        connection.request(method or ("GET" if body is None else "POST"), path,
                           body.encode() if isinstance(body, str) else body,
                           {name.replace("_", "-"): value for name, value in headers.items() if value is not None})
        return connection

    def ask(self, *arguments, **headers):
        with contextlib.closing(self.send(*arguments, **headers)) as connection:
            response = connection.getresponse()
            return response.status, response.read().decode(errors="replace")

    def json(self, path, body=None):
        status, text = self.ask(path, body)
        assert status == 200, f"{status}: {text}"
        return json.loads(text)

    def children(self):
        tasks = pathlib.Path(f"/proc/{self.process.pid}/task")
        pids = []
        for task in tasks.iterdir():
            with contextlib.suppress(OSError):  # the thread has ended
                pids += (task / "children").read_text().split()
        return pids


class LiveCluster(Cluster):
    def __enter__(self):
        super().__enter__()
        self.endpoints = self.configure_without_keys(["n1", "n2", "n3"])
        self.start_all(["n1", "n2", "n3"])
        return self

    def put(self, key):
        self.sh(f"kvctl --dial-timeout 30s --command-timeout 30s put {key} 1")
