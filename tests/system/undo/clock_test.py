"""The history expires at its age. A wrong clock destroys no history, and makes --at choose no wrong revision."""
import time
from datetime import datetime, timezone

from harness.clock import CLOCK, clock_variable, set_clock
from harness.cluster import wait_for
from undo.fixture import THREE, HistoryCase

DAY_SECONDS = 86_400


class ClockCase(HistoryCase):
    def run_member(self, name, *flags, wait=True):
        return super().run_member(name, *flags, wait=wait, prefix=["env", f"LD_PRELOAD={CLOCK}", clock_variable(self)])


class WrongClock(ClockCase):
    def test_by_default_a_change_stays_for_a_week(self):
        self.bootstrap(["m1"])
        self.use("m1")
        self.sh("kvctl put a precious; kvctl del a; kvctl get a --at 1ms")
        self.compact()

        def value_after(seconds):
            """Old files are removed before a block is stored, and a read by time waits for that block."""
            set_clock(self, "m1", seconds)
            self.attempt("kvctl put tick tock; kvctl get tick --at 1ms")
            return self.attempt("kvctl get a --rev 2 --print-value-only").stdout
        self.assertEqual(value_after(7 * DAY_SECONDS - 600), b"precious\n")
        self.assertNotIn("beyond its age", self.log("m1"))
        wait_for(lambda: not value_after(7 * DAY_SECONDS), self.logs)
        self.says("kvctl get a --rev 2", 4, "in no member's history on disk")

    def test_a_jump_of_a_year_expires_nothing(self):
        self.bootstrap(["m1"])
        self.use("m1")
        self.sh("kvctl put a precious; kvctl del a; kvctl get a --at 1ms")
        self.compact()
        set_clock(self, "m1", 365 * DAY_SECONDS)
        self.wait_for_log("m1", "in case the clock is wrong")
        set_clock(self, "m1", 0)
        self.assertEqual(self.sh("kvctl get a --rev 2 --print-value-only"), "precious\n")

    def test_a_clock_that_was_behind_misleads_nobody(self):
        self.check_clock_that_was_behind(THREE)

    def test_the_only_clock_was_behind(self):
        self.check_clock_that_was_behind(["m1"])

    def check_clock_that_was_behind(self, names):
        self.bootstrap(names)
        self.use("m1")
        set_clock(self, names[-1], -600)
        self.sh("kvctl put config/a good")
        time.sleep(1.2)  # The next whole second is after that write.
        before = datetime.now(timezone.utc).strftime("%FT%TZ")
        time.sleep(3)  # Members may differ by two seconds without disagreeing.
        self.sh("kvctl put config/a bad")
        self.ctl(names[-1], "get none")
        set_clock(self, names[-1], 0)
        self.sh("kvctl put other later")
        self.compact()
        self.restart(names)  # Only the times on disk remain.
        read = self.attempt(f"kvctl get config/a --at {before} --print-value-only")
        self.assertTrue(read.stdout == b"good\n" or (read.returncode == 4 and b"clock" in read.stderr), read)
