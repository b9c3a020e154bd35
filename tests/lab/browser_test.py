#!/usr/bin/python3
"""The page in headless Chromium. With KVBUS_TEST_SCREENSHOTS=DIR it leaves a picture of each lesson there."""
import base64
import itertools
import os
import pathlib
import re
import unittest
import zlib

from browser import DESKTOP, PHONE, Browser, Keys
from lab import BROKEN, LESSONS, Lab, LiveCluster, run, sentences_of_trace, wait_for

# The cluster is idle at 2 s, unless the story of a row has done something before. Page.setUpClass finds a seed with
# which node 3 leads.
CLUSTER = "slow-motion\nnodes 3\nspares 1\nduration_us 2500000\n"
HELD = "act 1500000 hold 3>1 append\nact 1500000 put x 1\n"
UNDER_WAY = "act 1900000 stall-disk 3\nact 1900000 hold 3>1 append\nact 1900000 put x 1 at=3\nact 1999000 release 3>1\n"
MESSAGE = ".message[aria-label*='append from node 3 to node 1']"
ACTS = [  # what went before, what is chosen, the button, and a sentence that follows
    ("", "#node-3", "Switch off", "Node 3 loses power"),
    ("act 1500000 crash 1\n", "#node-1", "Switch on", "Node 1 starts again"),
    ("", "#node-1", "Stop the process", "Node 1 stands still"),
    ("act 1500000 pause 1\n", "#node-1", "Let it run on", "Node 1 runs on"),
    ("", "#node-2", "Pull the cable", "Messages get lost between node 2 and all others"),
    ("act 1500000 cut 2-*\n", "#node-2", "Plug in", "Messages pass again between node 2 and all others"),
    ("", "#node-1", "Cut the power", "Node 1 will lose power in the middle of a write"),
    ("", "#node-1", "Write x", "Node 3 commits x = 1"),
    ("", "#node-1", "Read x", "Client 2 asks node 1: x?"),
    ("", "#node-1", "Read any value", "Client 2 asks node 1: x? any value"),
    ("", "#node-1", "Slow it down", "The disk of node 1 is slow"),
    ("", "#node-1", "Make it hang", "The disk of node 1 finishes no write any more"),
    ("", "#node-1", "Fill it", "The disk of node 1 is out of room"),
    ("act 1500000 fill-disk 1\n", "#node-1", "Repair it", "The disk of node 1 works again"),
    ("", "#node-1", "Fail its next write", "The disk of node 1 will fail to finish its next write"),
    ("", "#node-1", "Wipe it", "The disk of node 1 is lost for good"),
    ("", "#node-1", "Make it the leader", "Node 1 leads term 2"),
    ("", "#node-1", "Remove it", "Node 1 leaves the cluster for good"),
    ("", "#node-4", "Add it", "Node 3 commits voters 1 2 3 4"),
    ("", "#node-4", "Add it without a vote", "Node 3 commits voters 1 2 3, learner 4"),
    ("act 1000000 learn 4\n", "#node-4", "Put it in place of node 1", "Node 3 commits voters 2 3 4"),
    ("", "#link-1-2", "Cut", "Messages get lost between node 1 and node 2"),
    ("act 1500000 cut 1-2\n", "#link-1-2", "Connect", "Messages pass again between node 1 and node 2"),
    ("", "#link-1-2", "Cut this way", "Messages get lost from node 1 to node 2"),
    ("act 1500000 cut 1>2\n", "#link-1-2", "Connect this way", "Messages pass again from node 1 to node 2"),
    ("", "#link-1-2", "Lose the next", "The next message from node 1 to node 2 will be lost"),
    ("", "#link-1-2", "Repeat the next", "The next message from node 1 to node 2 will be delivered twice"),
    ("", "#link-1-2", "Hold back the next", "The next message from node 1 to node 2 will be held back"),
    (HELD, "#link-1-3", "Let go what is held", "What was held back from node 3 to node 1 goes on"),
    (HELD, MESSAGE, "Let it go on", "What was held back from node 3 to node 1 goes on"),
    (UNDER_WAY, MESSAGE, "Lose it", "A message is lost on its way"),
    ("", "#client-1", "Write", "Node 3 commits x = hello"),
    ("", "#client-2", "Read", "Client 2 hears: no such key"),
    ("", "#client-1", "Add 1", "Client 1 hears: done, now 1"),
    ("", "#client-1", "Delete", "Node 3 commits delete x"),
]

COUNT_FRAMES = """
const done = arguments[0], begin = performance.now();
let frames = 0, last;
const count = clock => {
  const shown = document.getElementById('picture').innerHTML;
  frames += shown !== last;
  last = shown;
  clock - begin < 3000 ? requestAnimationFrame(count) : done(1000 * frames / (clock - begin));
};
requestAnimationFrame(count);
"""


def place_of(story):
    return "story=" + base64.urlsafe_b64encode(zlib.compress(story.encode())).decode().rstrip("=")


class Page(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = cls.enterClassContext(Lab())
        cls.browser = cls.enterClassContext(Browser())
        told = cls.lab.json("/run", CLUSTER + "----\nwait within 900 3 role=leader term=1\n")
        cls.cluster = CLUSTER + re.search(r"(?m)^seed \d+\n", told["story"])[0]

    def tearDown(self):
        self.browser.look_like()
        self.assertEqual(self.browser.complaints(), [])

    def open(self, place):
        self.browser.open(f"{self.lab.url}#{place}")

    def sentences(self):
        return self.browser.texts("#sentence-list .text")

    def text(self, selector):
        return self.browser.texts(selector)[0]

    def step(self):
        return self.text("#step-list [aria-current] .title")

    def try_each_act(self, use):
        self.open("lesson=1")
        for before, chosen, name, sentence in ACTS:
            with self.subTest(name):
                self.browser.js("history.pushState(null, '', arguments[0]); dispatchEvent(new Event('popstate'))",
                                f"#{place_of(self.cluster + before)}&t=2")
                self.browser.settle()
                self.assertNotIn(sentence, self.sentences())
                self.browser.js("document.getElementById('help').focus()")
                use(self.browser.find(chosen))
                use(self.browser.button(name))
                self.browser.settle()
                self.assertIn(sentence, self.sentences())

    def test_each_act_works_by_mouse(self):
        self.try_each_act(self.browser.click)

    def test_each_act_works_by_keyboard(self):
        self.try_each_act(self.browser.tab_and_enter)

    def test_an_act_works_on_a_phone_and_back_undoes_it(self):
        self.browser.look_like(PHONE)
        self.open("lesson=0")
        before, clock = self.sentences(), self.text("#clock")
        self.browser.click(self.browser.find(".node.leader"))
        self.browser.click(self.browser.button("Switch off"))
        self.browser.settle()
        self.assertRegex("\n".join(self.sentences()), "leads term 2")
        self.browser.driver.back()
        wait_for("the run before the act", lambda: self.sentences() == before)
        self.assertEqual(self.text("#clock"), clock)

    def test_it_draws_30_frames_a_second_with_five_nodes(self):
        self.open(place_of("slow-motion\nnodes 5\ncalls 1\nthink_us 100000\nduration_us 10000000\n") + "&t=2")
        self.browser.press(" ")
        rate = self.browser.driver.execute_async_script(COUNT_FRAMES)
        print(f"{rate:.0f} frames a second")
        self.assertGreaterEqual(rate, 30)

    def test_keys_and_slider_move_through_time(self):
        self.open("lesson=1")
        self.browser.press("+", "+", " ")
        wait_for("the stop at the next step", lambda: "waited long enough" in self.step())
        self.assertEqual(self.browser.find("#play").get_attribute("aria-label"), "Play")
        picture = self.browser.find("#picture").get_attribute("innerHTML")
        self.browser.press(Keys.END)
        self.assertEqual(self.step(), "The next one takes over")
        self.browser.click(self.browser.find("#slider"))
        self.assertNotEqual(self.step(), "The next one takes over")
        self.browser.click(self.browser.find("#step-list li:nth-child(2) .title"))
        self.assertEqual(self.browser.find("#picture").get_attribute("innerHTML").count("<g "), picture.count("<g "))
        self.browser.press("3")
        wait_for("lesson 3", lambda: self.text("h1") == "A leader cut off")

    def test_without_motion_it_goes_from_event_to_event(self):
        self.browser.look_like(motion="reduce")
        self.open("lesson=3")
        begin = self.text("#clock")
        self.browser.press("+", "+", " ")
        clock = wait_for("the next event", lambda: (now := self.text("#clock")) != begin and now)
        self.assertIn(clock.removesuffix(" s"), self.browser.texts("#sentence-list time"))

    def test_the_page_shows_the_sentences_of_kvsim(self):
        for story in LESSONS + BROKEN:
            with self.subTest(story.stem):
                self.open(f"{'lesson' if story in LESSONS else 'bug'}={story.stem}")
                traced = sentences_of_trace(run("kvsim", "--replay", story, "--trace").stdout)
                self.assertEqual(self.sentences(), [text for _, text, _ in traced])
                self.browser.press(Keys.END)

    def test_a_bug_is_searched_for_and_shown_with_its_rule_and_code(self):
        self.open("lesson=1")
        self.browser.press("b")
        self.browser.click(self.browser.find("#bug-sessions-missing-from-snapshot"))
        self.browser.settle()
        self.assertRegex(self.sentences()[-1], "^The checker finds")
        self.assertLessEqual(len(self.sentences()), 40)
        self.browser.click(self.browser.find("#tab-rule"))
        self.assertIn("Mutant::sessions_missing_from_snapshot", self.text("#rule mark"))
        self.browser.click(self.browser.find("#rule-on"))
        self.browser.settle()
        self.assertNotIn("The checker", "".join(self.sentences()))

    def test_a_run_is_shared_as_a_file_and_as_a_link(self):
        self.open("lesson=0")
        self.browser.click(self.browser.find("#node-1"))
        self.browser.click(self.browser.button("Pull the cable"))
        self.browser.settle()
        sentences, link = self.sentences(), self.browser.driver.current_url
        self.browser.press("s")
        self.browser.click(self.browser.find("#save-file"))
        saved = pathlib.Path(self.browser.directory.name, "free-play.story")
        wait_for("the file", saved.exists)
        self.assertEqual([text for _, text, _ in sentences_of_trace(run("kvsim", "--replay", saved, "--trace").stdout)], sentences)
        self.browser.open(link)
        self.assertEqual(self.sentences(), sentences)
        self.open("lesson=2")
        self.browser.find("#file").send_keys(str(saved))
        wait_for("the run of the file", lambda: self.sentences() == sentences)

    def test_what_is_wrong_is_told_and_what_was_typed_stays(self):
        self.open(place_of(CLUSTER)[:-9])
        self.assertIn("This link is damaged", self.text("#notice p"))
        self.open("lesson=1")
        self.browser.press("s")
        self.browser.find("#story-text").send_keys("do crsh 1")
        self.browser.click(self.browser.find("#play-text"))
        self.assertIn("did you mean 'crash'", wait_for("the refusal", lambda: self.text("#editor-error")))
        self.assertIn("do crsh 1", self.browser.find("#story-text").get_property("value"))
        self.assertEqual([line for line in self.browser.complaints() if "status of 422" not in line], [])

    def test_a_story_is_text_and_never_markup(self):
        markup = "<img/src=x><b>"
        self.open(place_of(f"title {markup}\n{CLUSTER}act 1000000 put <b> <b>\nstep 2000000 {markup}\n| {markup}\n"))
        self.assertEqual([self.text("h1"), self.step()], [markup, markup])
        self.assertIn("1<b> = <b>", self.browser.texts("#log-table td"))

    def test_each_of_the_ten_questions_leads_to_a_step(self):
        self.open("lesson=0")
        steps = set()
        for number in range(1, 11):
            self.browser.press("?")
            self.browser.click(self.browser.find(f"#questions button:nth-child({number})"))
            self.browser.settle()
            steps.add(self.step())
        self.assertEqual(len(steps), 10)

    def test_each_lesson_fits_a_phone_and_a_desktop_light_and_dark(self):
        directory = os.environ.get("KVBUS_TEST_SCREENSHOTS")
        for lesson, size, theme in itertools.product(LESSONS, (DESKTOP, PHONE), ("light", "dark")):
            with self.subTest(lesson.stem, size=size, theme=theme):
                self.browser.look_like(size, theme)
                self.open(f"lesson={lesson.stem}&step={3 if theme == 'light' else 5}")
                self.assertEqual(self.browser.js("return document.documentElement.scrollWidth"), size[0])
                unnamed = "return [...document.querySelectorAll('button, [role=button], select')]" \
                          ".filter(each => !each.ariaLabel && !each.textContent.trim() && each.checkVisibility()).length"
                self.assertEqual(self.browser.js(unnamed), 0)
                if directory:
                    self.browser.driver.save_screenshot(f"{directory}/{lesson.stem}-{size[0]}-{theme}.png")

    def test_a_live_cluster_is_followed(self):
        with LiveCluster() as cluster, Lab("--live", ",".join(cluster.endpoints)) as lab:
            def leader():
                return self.browser.texts(".node.leader .number")

            self.browser.open(lab.url)
            first = wait_for("a leader", leader)
            cluster.put("a")
            cluster.kill(f"n{first[0]}")
            wait_for("another leader", lambda: leader() not in ([], first))
            self.assertTrue(any(re.fullmatch(r"Node \d leads term \d+", sentence) for sentence in self.sentences()))
            if directory := os.environ.get("KVBUS_TEST_SCREENSHOTS"):
                self.browser.driver.save_screenshot(f"{directory}/live.png")
            self.browser.driver.get("about:blank")


if __name__ == "__main__":
    unittest.main()
