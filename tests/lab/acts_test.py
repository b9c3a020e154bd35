"""Random acts in the middle of the lessons. KVBUS_TEST_ACTS is their number, KVBUS_TEST_SEED their seed."""
import os
import random
import unittest

from lab import LESSONS, Lab, run, sentences_of, sentences_of_trace, with_act

ACTS = int(os.environ.get("KVBUS_TEST_ACTS", 150))
SEED = int(os.environ.get("KVBUS_TEST_SEED", 1))
ACTS_IN_A_ROW = 5

OF_NODES = ("crash crash-in-sync start pause resume slow-disk stall-disk fail-sync fill-disk repair-disk wipe "
            "add learn remove lead").split()
OF_LINKS = "cut connect lose repeat hold release".split()
CALLS = ["put x 7", "put y 8 lease=7", "incr n", "del x", "get x", "local-get x", "grant 7 2000", "keep-alive 7", "lease 7"]


def any_act(dice, recording, at):
    a, b = (dice.randint(1, recording["nodes"]) for _ in range(2))
    sent = [event[2] for event in recording["events"] if event[0] == "message" and event[1] <= at]
    return dice.choice([
        *(f"{verb} {a}" for verb in OF_NODES),
        *(f"{verb} {a}{dice.choice('->')}{dice.choice([b, '*'])}" for verb in OF_LINKS),
        *(f"{call} by={dice.randint(1, 2)}{dice.choice(['', f' at={a}'])}" for call in CALLS),
        f"replace {a} {b}", f"drop {max(sent, default=1)}"])


def before(at, recording):
    return [event for event in recording["events"] if event[1] < at]


class RandomActs(unittest.TestCase):
    def test_change_nothing_before_them_and_break_no_promise(self):
        dice = random.Random(SEED)
        with Lab() as lab:
            lessons = [lab.json("/run", lesson.read_text()) for lesson in LESSONS]
            with_effect = 0
            for number in range(ACTS):
                if number % ACTS_IN_A_ROW == 0:
                    old, at = dice.choice(lessons), 0
                at = dice.randint(at, min(old["end"], at + 2_000_000))
                story = with_act(old, at, any_act(dice, old, at))
                new = lab.json("/run", story)
                with self.subTest(number=number, acts=[line for line in story.split("\n") if line.startswith("act ")]):
                    self.assertEqual(new["finding"], "")
                    self.assertEqual(before(at, new), before(at, old))
                    # The last sentence before the act may have been shared with a node that came after it.
                    earlier = [sentence for sentence in old["sentences"] if sentence[0] < at][:-1]
                    self.assertEqual(new["sentences"][:len(earlier)], earlier)
                    traced = run("kvsim", "--replay", "-", "--trace", text=new["story"]).stdout
                    self.assertEqual(sentences_of_trace(traced), sentences_of(new))
                with_effect += any(sentence[0] == at for sentence in new["sentences"])
                old = new
        self.assertGreater(with_effect, ACTS / 2)
        print(f"{ACTS} acts, {with_effect} of them told at once")


if __name__ == "__main__":
    unittest.main()
