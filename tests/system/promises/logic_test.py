"""The pure parts of the promise test: the draw of choices, and the audits of observations."""
import math
import unittest
from collections import Counter

from promises.audits import every_member_serves, no_write_is_on_one_disk_without_a_failure, writers_wait_before_they_are_refused
from promises.choices import SIZES, Plan, possible_pairs
from promises.observations import LogSample, Observations, Period
from promises.rounds import TABLES


class Draw(unittest.TestCase):
    plans = [Plan(seed, TABLES, has_older=True) for seed in range(400)]

    def test_a_seed_repeats_its_choices_also_when_the_tables_grow(self):
        def added():
            pass
        for plan in self.plans:
            grown = Plan(plan.seed, [[added], *TABLES], has_older=True)
            self.assertEqual([label for label in grown.labels if label != "added"], plan.labels)

    def test_each_choice_is_left_out_of_half_of_the_rounds(self):
        counts = Counter(label for plan in self.plans for label in plan.labels)
        for label in ("learner", "small disk", "import", "rolling restart", "night shutdown"):
            self.assertAlmostEqual(counts[label], 200, delta=40, msg=label)

    def test_the_rounds_cover_exactly_the_possible_pairs(self):
        possible = possible_pairs(TABLES, has_older=True)
        self.assertEqual(set().union(*(plan.pairs for plan in self.plans)), possible)
        self.assertLessEqual({(size, "faults") for size in SIZES}, possible)
        self.assertNotIn(("1 member", "rollback"), possible)
        self.assertNotIn(("3 members", "older member"), possible_pairs(TABLES, has_older=False))


def observed(measured_until=1000, **fields):
    """Something fails from 100 s to 200 s."""
    return Observations(0.05, measured_until, whole=[Period(0, 100), Period(200, math.inf)], **fields)


def log_samples(start, second_durable):
    return [LogSample(Period(start, start + 0.1), 7, [7, 3, 0]), LogSample(Period(start + 3, start + 3.1), 20, [20, second_durable, 0])]


class Audits(unittest.TestCase):
    def check(self, audit, text, violations, exemptions):
        for fields in violations:
            with self.subTest(fields), self.assertRaisesRegex(AssertionError, text):
                audit(observed(**fields))
        for fields in exemptions:
            with self.subTest(fields):
                audit(observed(**fields))

    def test_a_stand_in_needs_a_failure_or_a_stall_just_before_it(self):
        calm = dict(stand_ins=[(50, "n1")])
        self.check(no_write_is_on_one_disk_without_a_failure, "nothing had failed",
                   [calm, dict(stand_ins=[(201, "n1")]), *(calm | dict(stalls=[stall]) for stall in (Period(49, 49.1), Period(40, 45), Period(51, 55)))],
                   [dict(stand_ins=[(150, "n1")]), calm | dict(stalls=[Period(49, 49.2)]), calm | dict(measured_until=49)])

    def test_a_committed_entry_reaches_a_second_disk_unless_an_alarm_says_otherwise(self):
        behind = dict(log_samples=log_samples(250, 6))
        self.check(no_write_is_on_one_disk_without_a_failure, "stayed on one disk",
                   [behind, behind | dict(stand_ins=[(150, "n1")])],
                   [dict(log_samples=log_samples(250, 7)), dict(log_samples=log_samples(98, 6)), behind | dict(stalls=[Period(251, 252)]),
                    behind | dict(stand_ins=[(240, "n1")], stalls=[Period(239, 240)])])

    def test_only_failures_and_stalls_lengthen_the_wait_for_a_read(self):
        late = dict(unserved={("n2", 10): 20})
        self.check(every_member_serves, "n2 served no read",
                   [late, dict(unserved={("n2", 150): 210}), late | dict(stalls=[Period(11, 13)] * 2 + [Period(30, 40)])],
                   [dict(unserved={("n2", 10): 16}), dict(unserved={("n2", 95): 205}), late | dict(stalls=[Period(11, 13), Period(14, 16)])])


class Refusals(unittest.TestCase):
    def test_only_an_early_refusal_without_a_failure_is_a_violation(self):
        writers_wait_before_they_are_refused(observed(refused=[("m1", Period(10, 16)), ("m1", Period(150, 151))]))
        with self.assertRaisesRegex(AssertionError, "m1 refused a write after 2.0 s"):
            writers_wait_before_they_are_refused(observed(refused=[("m1", Period(10, 12))]))
