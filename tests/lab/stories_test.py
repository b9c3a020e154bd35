"""Each lesson and each broken rule can be told, and the page gets what the simulator did."""
import re
import tempfile
import unittest

from lab import BROKEN, LESSONS, ROOT, Lab, run, sentences_of, sentences_of_trace


class Stories(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = cls.enterClassContext(Lab())

    def play(self, story):
        return self.lab.json("/run", story)

    def test_lessons_are_told_and_the_checker_finds_nothing(self):
        self.assertEqual(len(LESSONS), 9)
        for lesson in LESSONS:
            with self.subTest(lesson.stem):
                told = self.play(lesson.read_text())
                self.assertEqual(told["finding"], "")
                self.assertEqual(len(told["steps"]), lesson.read_text().count("\nsay "))
                self.assertNotIn("$", str(told["steps"]))

    def test_a_broken_rule_does_its_damage_and_none_when_it_holds(self):
        self.assertGreaterEqual(len(BROKEN), 25)
        for broken in BROKEN:
            with self.subTest(broken.stem):
                story = broken.read_text()
                told = self.play(story)
                self.assertEqual(told["mutant"], broken.stem)
                self.assertIn(re.search(r"^fails (.*)", story, re.M)[1], told["finding"])
                self.assertEqual(len(told["steps"]), story.count("\nsay "))
                self.assertEqual(self.play(told["story"] + "mutant none\nprecautions 1\n")["finding"], "")

    def test_a_saved_story_is_replayed_by_kvsim_with_the_same_sentences(self):
        for story in LESSONS + BROKEN:
            with self.subTest(story.stem):
                told = self.play(story.read_text())
                traced = run("kvsim", "--replay", "-", "--trace", text=told["story"])
                self.assertEqual(traced.returncode, 0, traced.stderr)
                self.assertEqual(sentences_of_trace(traced.stdout), sentences_of(told))
                self.assertEqual(self.play(told["story"]), told)

    def test_watching_changes_nothing(self):
        for story in LESSONS:
            with self.subTest(story.stem):
                told = self.play(story.read_text())
                self.assertIn(f"traces {told['trace']}", run("kvsim", "--replay", "-", text=told["story"]).stdout)

    def test_a_failure_that_kvsim_prints_is_opened(self):
        with tempfile.NamedTemporaryFile("w") as plan:
            plan.write(run("kvsim", "--seed", "1", "--plan").stdout)
            plan.flush()
            with Lab("--replay", plan.name, "--mutant", "append-ack-before-sync") as lab:
                self.assertEqual(lab.json("/contents")[0]["kind"], "replay")
                self.assertIn("is not durable", lab.json("/replay", "")["finding"])

    def test_of_a_long_run_the_end_is_shown(self):
        told = self.play("nodes 5\nheartbeat_us 1000\nelection_us 20000\nthink_us 1000000\nduration_us 6000000\n")
        self.assertGreater(told["begin"], 0)
        self.assertEqual(told["end"], 6_000_000)
        self.assertLess(len(told["events"]), 60_100)
        self.assertEqual([event[3].get("role") for event in told["events"][:5]].count("leader"), 1)

    def test_every_bug_has_its_rule_and_its_line_of_code(self):
        rules = self.lab.json("/rules")
        self.assertGreaterEqual(len(rules), 59)
        for rule in rules:
            with self.subTest(rule["name"]):
                self.assertTrue(rule["topic"] and rule["bug"] and rule["rule"])
                line = (ROOT / rule["file"]).read_text().split("\n")[int(rule["line"]) - 1]
                self.assertIn(f"mutated(Mutant::{rule['name'].replace('-', '_')})", line)
                self.assertEqual(rule["code"].split("\n")[4], line)

    def test_a_search_tells_how_far_it_is_and_gives_a_story(self):
        status, story = self.lab.ask("/hunt", "no-no-op-on-election")
        self.assertEqual(status, 200)
        self.assertRegex(story, r"(?m)^# found after \d+ runs")
        self.assertIn("an entry of its own term", self.play(story)["finding"])
        self.assertEqual(self.play(story + "mutant none\n")["finding"], "")

    def test_the_example_of_the_manual_is_told(self):
        manual = (ROOT / "tools/kvlab/STORIES.md").read_text()
        self.assertEqual(len(self.play(re.search(r"```\n(title .*?)```", manual, re.S)[1])["steps"]), 2)


if __name__ == "__main__":
    unittest.main()
