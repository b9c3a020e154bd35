"""The status page in headless Chromium. With KVBUS_TEST_SCREENSHOTS=DIR it leaves pictures there."""
import os
import signal
import statistics
import sys
import time

from harness.cluster import wait_for
from kvd.fixture import SOURCE, OperatedCase

sys.path.append(str(SOURCE / "tests/lab"))
from browser import DESKTOP, PHONE, Browser

LEADER = "return document.querySelector('td.leader')?.previousSibling.firstChild.textContent"


class Page(OperatedCase):
    def setUp(self):
        super().setUp()
        self.operate()
        self.browser = self.enterContext(Browser())
        self.driver = self.browser.driver
        self.shown = next(name for name in self.names if name != self.leader())
        self.url = f"http://{self.http[self.shown]}/"

    def photograph(self, name):
        for size, width in ((PHONE, "phone"), (DESKTOP, "desktop")):
            for theme in ("light", "dark"):
                self.browser.look_like(size, theme)
                self.assertLessEqual(self.browser.js("return document.documentElement.scrollWidth"), size[0])
                if directory := os.environ.get("KVBUS_TEST_SCREENSHOTS"):
                    self.driver.save_screenshot(f"{directory}/{name}-{width}-{theme}.png")

    def test_it_is_there_at_once_and_follows_the_cluster(self):
        loads = []
        for _ in range(5):
            self.driver.get("about:blank")
            self.driver.get(self.url)
            loads.append(self.browser.js("return performance.getEntriesByType('navigation')[0].domComplete"))
        self.sh("kvbench mixed --rate 3000 --seconds 6 --keys 1000; kvbench put --rate 9000 --seconds 4 --keys 1000")
        self.photograph("well")
        leader = self.leader()
        self.assertEqual(self.browser.js(LEADER), leader)
        self.nodes[leader].kill()
        begun = time.monotonic()
        wait_for(lambda: self.browser.js(LEADER) not in (leader, None), self.logs)
        took = time.monotonic() - begun
        print(f"there after {statistics.median(loads):.0f} ms; the new leader after {took:.2f} s")
        self.assertLess(statistics.median(loads), 200)
        self.assertLess(took, 2)

        self.configure(self.shown, 'disk-free-min = "4000GiB"')
        self.nodes[self.shown].send_signal(signal.SIGHUP)
        wait_for(lambda: all(word in self.browser.js("return document.querySelector('main').innerText") for word in ("NOSPACE", "silent")), self.logs)
        self.photograph("trouble")
        self.assertEqual(self.driver.get_log("browser"), [])
        self.assertEqual(set(self.browser.js("return performance.getEntriesByType('resource').map(each => each.name)")), {self.url})
        self.nodes[self.shown].kill()
        wait_for(lambda: "does not answer" in self.browser.js("return document.getElementById('summary').textContent"), self.logs)

    def test_it_is_whole_without_scripts_and_has_names_for_a_screen_reader(self):
        self.driver.execute_cdp_cmd("Emulation.setScriptExecutionDisabled", {"value": True})
        wait_for(lambda: "<svg" in self.get(self.shown, "/")[1], self.logs)
        self.driver.get(self.url)
        tree = self.driver.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
        named = [(node["role"]["value"], node.get("name", {}).get("value")) for node in tree if not node["ignored"]]
        third = "n3 " + self.env["KVCTL_ENDPOINTS"].split(",")[2]
        for expected in (("table", "Members"), ("rowheader", third), ("cell", "leader"), ("link", "reload"), ("status", "")):
            self.assertIn(expected, named)
        self.assertEqual(sum(role == "image" and "at most" in name for role, name in named), 3)
        self.assertNotIn("button", dict(named))
