"""The console's page in headless Chromium. KVBUS_TEST_SCREENSHOTS names a directory for screenshots."""
import os
import sys
from pathlib import Path

from console.fixture import ConsoleCase
from harness.cluster import wait_for

sys.path.append(str(Path(__file__).resolve().parents[2] / "lab"))
from browser import DESKTOP, PHONE, Browser  # noqa: E402

FIND = """return [...document.querySelectorAll(arguments[0])].find(each => each.textContent.startsWith(arguments[1]) && each.offsetParent)"""


class PageCase(ConsoleCase):
    def open_page(self, flags=""):
        self.page = self.enterContext(Browser())
        self.page.open(self.start_console(flags))

    def tearDown(self):
        self.assertEqual(self.page.complaints(), [])

    def text(self, selector):
        return "\n".join(self.page.texts(selector))

    def shows(self, selector, text):
        wait_for(lambda: text in self.text(selector), lambda: f"{text!r} in {self.text(selector)[:2000]!r}; {self.text('#notice, #outage')}")

    def click(self, text, selector="button"):
        wait_for(lambda: self.page.js(FIND, selector, text), lambda: f"{selector} {text!r} in {self.text('body')[:2000]}")
        self.page.click(self.page.js(FIND, selector, text))
        self.page.settle()

    def choose(self, *labels):
        for label in labels:
            self.click(label, "#tree .label")

    def confirm(self, label):
        self.click(label, "#dialog button")
        wait_for(lambda: not self.page.js("return document.querySelector('#dialog').open"), lambda: self.text("#dialog"))
        self.page.settle()

    def field(self):
        return self.page.js("return document.querySelector('#editor').value")

    def enter(self, text, selector="#editor"):
        self.page.js("const field = document.querySelector(arguments[0]); field.focus(); field.select()", selector)
        self.page.press(text)

    def screenshots(self, name):
        for size, device in ((PHONE, "phone"), (DESKTOP, "desktop")):
            for theme in ("dark", "light"):
                self.page.look_like(size, theme)
                self.assertLessEqual(self.page.js("return document.documentElement.scrollWidth"), size[0], name)
                if directory := os.environ.get("KVBUS_TEST_SCREENSHOTS"):
                    self.page.driver.save_screenshot(f"{directory}/console-{name}-{device}-{theme}.png")
