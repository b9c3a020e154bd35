"""Backups that rotate, and a cluster that is restored to a second between two of them."""
import math
import time

from harness.cluster import wait_for
from kvd.fixture import OperatedCase

ALL_KEYS = "kvctl get '' --prefix -w json | jq -c '[.header.revision, .kvs]'; kvctl lease list"


def next_second():
    """Waits for it, and returns it as text."""
    second = math.floor(time.time()) + 1
    wait_for(lambda: time.time() > second + 0.002, lambda: "the clock")
    return time.strftime("%FT%TZ", time.gmtime(second))


class Backups(OperatedCase):
    def test_a_cluster_is_restored_to_a_second_between_two_backups(self):
        self.operate(3, 'archive-dir = "NAME.archive"')
        self.sh("kvbench load --keys 2000; kvctl snapshot rotate backups")
        for name in self.names:
            self.sh(f"kvctl put {name} new; kvctl incr count; seq -f 'put {name}/%g v' 200 | kvctl repl;"
                    f"kvctl put {name} leased --lease $(kvctl lease grant 3600 | cut -d' ' -f2)")
            self.nodes[name].kill()
            self.nodes[name].wait()
            self.start(name)
        self.sh("kvctl del --prefix $(kvctl get '' --prefix --keys-only --limit 1 | head -c -4)")
        recorded = self.sh(ALL_KEYS)
        self.eventually("kvctl endpoint status --cluster -w json | jq -e '[.[].Status.header.revision] | unique | length == 1'")
        moment = next_second()
        self.sh("kvctl del --prefix ''; kvctl put after 1")
        self.eventually("kvctl endpoint status --cluster -w json | jq -e '[.[].Status.header.revision] | unique | length == 1'")
        self.assertIn("The archive leads from", self.sh("kvctl snapshot rotate backups --archive n1.archive"))
        self.assertEqual(len(list((self.dir / "backups").iterdir())), 2)
        for name in self.names:
            self.stop(name)

        hashes = {self.rows(f"snapshot replay {name}.kvb --from backups --archive {name}.archive --until {moment}")["state_hash"]
                  for name in self.names}
        self.assertEqual(len(hashes), 1)
        for name in self.names:
            self.sh(f"rm -r {name}.data {name}.log; kvctl snapshot restore n2.kvb --data-dir {name}.data")
        self.start_all(self.names)
        self.assertEqual(self.sh(ALL_KEYS), recorded)
        late = "kvctl snapshot replay late.kvb --overwrite --from backups --archive n1.archive"
        wait_for(lambda: b"as after a restore" in self.attempt(late).stderr, self.logs)
        print(f"{recorded.count('mod_revision')} keys and 3 leases at {moment} are as the client recorded them")

    def test_rotation_keeps_the_last_old_backup_that_is_intact(self):
        self.operate(1)
        self.sh("kvctl put k v; kvctl snapshot save good.kvb; mkdir backups; cd backups;"
                "for year in 2000 2001 2002; do cp ../good.kvb kvbus-$year-01-01T000000Z.kvb; done; truncate -s -10 kvbus-2002*")
        self.says("kvctl snapshot rotate backups", 0, "an older backup is kept")
        self.assertRegex(self.sh("ls backups"), r"^kvbus-2001\S+\nkvbus-2002\S+\nkvbus-20[1-9]\S+\n$")

    def test_rotation_and_replay_with_careless_hands(self):
        self.operate(1, 'archive-dir = "archive"')
        self.sh("kvctl put k 1; kvctl snapshot rotate backups; mv backups/*.kvb backups/mine.kvb; kvctl put k 2")
        self.eventually("test -s archive/*.kva")  # the node writes it every 100 ms
        self.assertIn("leads from mine.kvb", self.sh("kvctl snapshot rotate backups --archive archive"))
        self.sh("cd backups; mv kvbus-* kvbus-2001-01-01T000000Z.kvb; cp mine.kvb kvbus-2000-01-01T000000Z.kvb; touch kvbus-2002-01-01T000000Z.kvb.part")
        self.assertIn("old ones removed: 1", self.sh("kvctl snapshot rotate backups"))
        self.assertRegex(self.sh("ls backups"), r"^kvbus-2001\S+\nkvbus-20[1-9]\S+Z.kvb\nmine.kvb\n$")
        self.stop("n1")
        self.assertNotEqual(self.attempt("kvctl snapshot rotate backups --keep 0s --dial-timeout 100ms").returncode, 0)
        self.assertRegex(self.sh("ls backups"), r"^kvbus-2001\S+\nkvbus-20[1-9]\S+Z.kvb\nmine.kvb\n$")

        replay = "kvctl snapshot replay out.kvb --from backups/mine.kvb --archive "
        self.says(replay + "archive --until 2001-01-01T00:00Z", 3, "is before the oldest backup")
        self.says(replay + "archive --until yesterday", 128, "is no time such as")
        self.says(replay + "backups", 3, "has no archive of cluster")
        self.says(replay + "nowhere", 3, "nowhere cannot be read")
        self.says(replay + "archive --until '2200-01-01 00:00'", 0, "the archive has nothing after")
        self.says(replay + "archive", 3, "--overwrite")
        self.sh("printf X | dd of=$(ls archive/*) bs=1 seek=20 conv=notrunc")
        self.says(replay + "archive --overwrite", 3, ".kva: at byte 0")

    def test_a_cluster_that_is_founded_again_does_not_go_on_in_the_old_archive(self):
        self.operate(1, 'archive-dir = "archive"')
        self.sh("kvctl put k old; kvctl snapshot save old.kvb; kvctl put k older")
        self.stop("n1")
        self.sh("rm -r n1.data")
        self.start("n1")
        self.sh("for i in 1 2 3 4 5; do kvctl put other new; done")
        self.stop("n1")
        self.says("kvctl snapshot replay out.kvb --from old.kvb --archive archive", 3, "not of the same past")
        self.assertIn("1 keys at revision 3", self.sh("kvctl snapshot replay out.kvb --from old.kvb --archive archive/before-*"))

    def test_an_archive_that_goes_away_stops_no_write(self):
        self.operate(1, 'archive-dir = "archive"')
        self.eventually("rm -r archive")
        wait_for(lambda: self.sh("kvctl put k v") and self.metric("n1", "archive_entries_lost_total") > 0, self.logs)
        wait_for(lambda: "the archive loses entries" in self.log("n1"), self.logs)
        self.assertIn("archive-gap", self.attempt("kvctl doctor").stdout.decode())
