"""kvctl offsite copy as a process: its arguments, its turns with other uploaders, and its end."""
import re
import signal
import time
from datetime import datetime

from conditions.forms import kvctl_at
from harness.cluster import PATIENCE, wait_for
from offsite.buckets import LOOPBACK, SpoilingProxy, start_rclone, use_bucket
from offsite.fixture import OffsiteCase

HOUR, DAY = 3600, 86_400


class Command(OffsiteCase):
    def setUp(self):
        super().setUp()
        self.found_cluster(1)
        self.kvctl = kvctl_at(self, "n1")

    def last_line(self, name):
        return [line for line in self.log(name).splitlines() if line.startswith(("Copying", "Standing"))][-1]

    def test_each_bound_of_an_argument_is_checked_before_the_store(self):
        copy = f"{self.kvctl} offsite copy ftp://nowhere"
        for flags in ("--interval 99ms", "--interval 121s"):
            self.says(f"{copy} --unencrypted {flags}", 128, "--interval must be from 100ms to 2m")
        self.says(f"{copy} --unencrypted --keep 99s", 128, "at least ten times --interval")
        self.says(f"{copy} --unencrypted --recipient {self.recipient}", 128, "give either --recipient")
        self.says(f"{copy} --recipient {','.join([self.recipient] * 101)}", 128, "over 100 keys")
        for flags in ("--interval 100ms", "--interval 2m", "--keep 100s", "--keep 0s"):
            self.says(f"{copy} --unencrypted {flags}", 3, "a copy is at s3://BUCKET/FOLDER")

    def test_each_recipient_of_a_list_and_of_a_file_can_restore(self):
        self.sh("kvctl offsite keygen second.key >public.txt; kvctl offsite keygen third.key >>public.txt")
        self.assertEqual((self.dir / "second.key").stat().st_mode & 0o777, 0o600)
        self.recipient += ",public.txt"
        self.start_uploader(says="Copied a base")
        for key in ("secret", "second", "third"):
            self.sh(f"kvctl snapshot verify copy --identity {key}.key")

    def test_an_erasure_names_the_retention_with_the_time_until_the_next_base_and_check(self):
        erase = f"{self.kvctl} disk-history erase key --yes"
        self.start_uploader(says="Copied a base")
        began = time.time()
        until = datetime.strptime(re.search(r"keeps the values until (\S+Z)", self.sh(erase))[1], "%Y-%m-%dT%H:%M:%S%z").timestamp()
        self.assertTrue(began - 1 <= until - (30 * DAY + DAY + HOUR) <= time.time(), until - began)
        self.stop("uploader")
        self.start_uploader(flags="--interval 300ms --keep 0s")
        self.assertIn("until you delete its objects", self.sh(erase))

    def test_a_stopped_uploader_hands_over_at_once(self):
        self.start_uploader("first", "--interval 2m", says="Copied a base")
        self.start_uploader("second", "--interval 100ms", says="Standing by")
        self.stop("first")
        self.wait_for_log("second", "Copying the cluster")

    def test_a_replaced_uploader_stands_by(self):
        first = self.start_uploader("first", "--interval 1s", says="Copied a base")
        self.start_uploader("second", "--interval 1s", says="Standing by")
        first.send_signal(signal.SIGSTOP)
        self.wait_for_log("second", "Copying the cluster")
        first.send_signal(signal.SIGCONT)
        wait_for(lambda: sorted(self.last_line(name)[:7] for name in ("first", "second")) == ["Copying", "Standin"], self.logs)

    def test_an_uploader_waits_for_a_cluster_that_is_down(self):
        self.stop("n1")
        self.env |= {"KVCTL_COMMAND_TIMEOUT": "1s", "KVCTL_DIAL_TIMEOUT": "1s"}
        self.start_uploader(says="Waiting for the cluster")
        self.start_members("n1")
        self.wait_for_log("uploader", "Copied a base")

    def test_only_a_known_copy_can_be_forgotten(self):
        self.start_uploader(says="Copied a base")
        self.says(f"{self.kvctl} offsite forget elsewhere", 3, "no member expects a copy at")
        self.assertIn("off-site copy", self.attempt(f"{self.kvctl} doctor").stdout.decode())

    def test_the_list_has_a_span_for_each_chain_and_none_for_an_unfinished_base(self):
        folder = self.dir / "copy" / f"{1:016x}-{2:016x}"
        bases = [(10, 1, 100_500, "start", "last"), (20, 1, 200_000, "next", "last"), (30, 1, 310_000, "start", "last"),
                 (40, 1, 350_000, "start", "more"), (50, 1, 400_000, "start", "last"), (45, 2, 500_000, "start", "last")]
        names = [f"base/{index:020}-{epoch:016x}-{ms}-{index + 1}-{5:016x}-{kind}-000001-{part}.kvb" for index, epoch, ms, kind, part in bases]
        names += [f"log/{last:020}-{last - 9}-{1:016x}-{1:016x}-{ms}-{5:016x}.kva" for last, ms in ((20, 190_000), (30, 300_000), (60, 420_000))]
        for name in names:
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).touch()
        spans = re.findall(r"from \S+T00:(\S+)Z \(revision (\d+)\) to \S+T00:(\S+)Z", self.sh("kvctl offsite list copy"))
        self.assertEqual(spans, [("01:41", "11", "05:10"), ("06:40", "51", "07:00"), ("08:20", "46", "08:20")])


class Buckets(OffsiteCase):
    def setUp(self):
        super().setUp()
        self.proxy = SpoilingProxy(self, start_rclone(self))
        use_bucket(self, self.proxy.port)
        self.found_cluster(1)

    def test_a_stop_says_that_the_last_writes_are_not_in_a_store_that_is_away(self):
        self.start_uploader(says="Copied a base")
        self.proxy.is_away = True
        self.write("a", "1")
        uploader = self.nodes.pop("uploader")
        uploader.terminate()
        self.assertGreater(uploader.wait(PATIENCE), 0)
        self.assertIn("the last writes may not be in the copy", self.log("uploader"))

    def test_an_uploader_starts_while_its_store_is_away(self):
        self.proxy.is_away = True
        self.start_uploader()
        wait_for(lambda: "its store fails" in self.attempt(f"{kvctl_at(self, 'n1')} doctor").stdout.decode(), self.logs)
        self.proxy.is_away = False
        self.await_copied()

    def test_an_uploader_does_not_stand_by_for_another_store_with_the_same_url(self):
        self.start_uploader(flags="--interval 5s", says="Copied a base")
        other_store = SpoilingProxy(self, server_port=0)
        other_store.is_empty = True
        self.says(f"AWS_ENDPOINT_URL=http://{LOOPBACK}:{other_store.port} {kvctl_at(self, 'n1')} offsite copy '{self.url}' --unencrypted --interval 5s",
                  3, "but this host finds nothing there")
