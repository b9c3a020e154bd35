"""The console with a million keys, idle and under 10,000 changes a second. The times are bounded only with KVBUS_TEST_SPEED."""
import json
import re
import time
from statistics import median

from console.fixture import ConsoleCase, start_console
from console.page import ConsolePage
from harness.cluster import BOUNDS_SPEED

RATE = 10_000


class MillionKeys(ConsoleCase):
    def measure(self, address):
        """The seconds of each step, as medians of three."""
        steps = {"first screen": (lambda: self.page.open(address), "#tree", "500,000 keys"),
                 "a folder of 500,000 keys": (lambda: self.page.choose("flat/"), "#tree", "k000000000000199"),
                 "a key": (lambda: self.page.choose("k000000000000001"), "#facts", "version"),
                 "the next page": (lambda: self.page.choose("Next page"), "#tree", "k000000000000399"),
                 "a folder of 1,000 folders": (lambda: self.page.choose("nested/"), "#tree", "199/"),
                 "a folder of 500 keys": (lambda: self.page.choose("007/"), "#tree", "key-199")}
        times = {name: [] for name in steps}
        for _ in range(3):
            for name, (step, selector, text) in steps.items():
                begun = time.monotonic()
                step()
                self.page.shows(selector, text)
                times[name].append(time.monotonic() - begun)
        medians = {name: median(seconds) for name, seconds in times.items()}
        print(", ".join(f"{name} {seconds:.2f} s" for name, seconds in medians.items()))
        return max(medians.values())

    def test_folders_open_within_a_second(self):
        self.found_cluster(3)
        endpoint = re.search(r'tcp://[\d.:]+', (self.dir / ".config/kvbus/kvctl.key").read_text())[0]
        bench = f"kvbench --endpoints {endpoint} --key-file .config/kvbus/kvctl.key --prefix flat/ --keys 500000 --value-size 64"
        self.sh(f"{bench} load")
        self.store({b"nested/%03d/key-%03d" % divmod(number, 500): b"value" for number in range(500_000)})
        self.page = ConsolePage(self)
        address = start_console(self)
        self.assertTrue(self.measure(address) < 1 or not BOUNDS_SPEED)

        def revision():
            return json.loads(self.sh("kvctl get none -w json"))["header"]["revision"]
        self.background("load", f"{bench} put --no-preload --rate {RATE} --seconds 600")
        self.eventually(f"kvctl get none --rev {revision() + 2 * RATE}")
        begun, first = time.monotonic(), revision()
        slowest = self.measure(address)
        self.page.choose("key-001")
        self.page.enter("saved under load")
        self.page.click_text("Save")
        self.assertEqual(self.stored("nested/007/key-001"), {b"nested/007/key-001": (b"saved under load", 2)})
        rate = (revision() - first) / (time.monotonic() - begun)
        print(f"at {rate:.0f} changes a second")
        self.assertTrue(slowest < 2 and rate > 0.95 * RATE or not BOUNDS_SPEED)
