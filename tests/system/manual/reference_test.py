"""Checks the manual's links and its list of metrics. KVBUS_TEST_PAGES selects a directory of installed pages."""
import os
import re
import unittest
import urllib.request
from pathlib import Path

from harness.cluster import Cluster
from harness.ports import reserve_ports
from manual.pages import EDIT, SOURCE, procedures, sections_of


class Links(unittest.TestCase):
    def test_every_link_has_a_target(self):
        installed = os.environ.get("KVBUS_TEST_PAGES")
        folders = [Path(installed)] if installed else [SOURCE / name for name in ("deploy", "include", "src", "tests", "tools")]
        pages = [SOURCE / "README.md", *(page for folder in folders for page in folder.rglob("*.md"))]
        self.assertGreater(len(pages), 1)
        dead = []
        for page in pages:
            for path, anchor in re.findall(r"\]\(([\w./@-]*)(?:#([\w-]+))?\)", page.read_text(encoding="utf-8")):
                target = page.parent / (path or page.name)
                if not target.exists() or anchor and anchor not in sections_of(target):
                    dead.append(f"{page}: {path}#{anchor}")
        self.assertFalse(dead)


class Reference(unittest.TestCase):
    def test_every_procedure_has_a_test(self):
        test = Path(__file__).with_name("procedures_test.py").read_text()
        self.assertFalse([anchor for anchor in procedures() if f'"{anchor}"' not in test])

    def test_no_change_of_a_file_escapes_the_test(self):
        for page in SOURCE.glob("deploy/*.md"):
            unread = re.sub(EDIT, "", page.read_text(encoding="utf-8"))
            self.assertFalse(re.findall(r".*(?:`/etc/\S+` on (?:all|n\d)|```ini\n(?! *# (?:all|n\d): )).*", unread), page)

    def test_every_metric_is_listed(self):
        cluster, port = self.enterContext(Cluster()), reserve_ports(2)
        cluster.configure_without_keys(["n1"])
        cluster.start("n1", f"--listen-http=127.0.0.1:{port}")
        cluster.start_kvetcd("n1", f"--listen-client-urls=http://127.0.0.1:{port + 1}")
        cluster.sh("kvctl put key value")
        cluster.eventually(f"curl -s 127.0.0.1:{port}/metrics | grep request_duration && curl -s 127.0.0.1:{port + 1}/metrics | grep is_leader")
        served = "".join(urllib.request.urlopen(f"http://127.0.0.1:{each}/metrics").read().decode() for each in (port, port + 1))
        rows = {f"| `{name}` | {kind} | {text} |" for name, text, kind in re.findall(r"# HELP (\w+) (.*)\n# TYPE \1 (\w+)", served)}
        self.assertEqual(set(re.findall(r"(?m)^\| `.*", (SOURCE / "deploy/METRICS.md").read_text())), rows)
