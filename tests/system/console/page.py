"""The console's page in headless Chromium. KVBUS_TEST_SCREENSHOTS names a directory for screenshots."""
import os
import sys
from pathlib import Path

from console.fixture import start_console
from harness.cluster import wait_for

sys.path.append(str(Path(__file__).resolve().parents[2] / "lab"))
from browser import DESKTOP, PHONE, Browser  # noqa: E402

FIND = """return [...document.querySelectorAll(arguments[0])].find(each => each.textContent.startsWith(arguments[1]) && each.offsetParent)"""


class ConsolePage(Browser):
    """Starts a console, and opens it. An error or a warning in the browser fails the test."""

    def __init__(self, case, flags=""):
        super().__init__()
        self.case = case
        case.enterContext(self)
        case.addCleanup(lambda: case.assertEqual(self.complaints(), []))
        self.open(start_console(case, flags))

    def text(self, selector):
        return "\n".join(self.texts(selector))

    def shows(self, selector, text):
        wait_for(lambda: text in self.text(selector), lambda: f"{text!r} in {self.text(selector)[:2000]!r}; {self.text('#notice, #outage')}")

    def click_text(self, text, selector="button"):
        wait_for(lambda: self.js(FIND, selector, text), lambda: f"{selector} {text!r} in {self.text('body')[:2000]}")
        self.click(self.js(FIND, selector, text))
        self.settle()

    def choose(self, *labels):
        for label in labels:
            self.click_text(label, "#tree .label")

    def confirm(self, label):
        self.click_text(label, "#dialog button")
        wait_for(lambda: not self.js("return document.querySelector('#dialog').open"), lambda: self.text("#dialog"))
        self.settle()

    def field(self):
        return self.js("return document.querySelector('#editor').value")

    def enter(self, text, selector="#editor"):
        self.js("const field = document.querySelector(arguments[0]); field.focus(); field.select()", selector)
        self.press(text)

    def screenshots(self, name):
        for size, device in ((PHONE, "phone"), (DESKTOP, "desktop")):
            for theme in ("dark", "light"):
                self.look_like(size, theme)
                self.case.assertLessEqual(self.js("return document.documentElement.scrollWidth"), size[0], name)
                if directory := os.environ.get("KVBUS_TEST_SCREENSHOTS"):
                    self.driver.save_screenshot(f"{directory}/console-{name}-{device}-{theme}.png")
