"""kvlab's page in headless Chromium, as a person uses it. Needs chromium, chromium-driver and python3-selenium."""
import os
import shutil
import tempfile

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from lab import wait_for

DESKTOP, PHONE = (1280, 800), (390, 844)

# A place at which a click meets the element, and not one that lies above it. A line is tried along its length.
PLACE_TO_CLICK = """
const element = arguments[0], wire = element.querySelector('.wire');
element.scrollIntoView({block: 'nearest'});
const box = (wire ? element.ownerSVGElement : element.querySelector('.disc, .body') ?? element).getBoundingClientRect();
const places = wire ? [.5, .4, .6, .3, .7, .45, .55].map(share => wire.getPointAtLength(share * wire.getTotalLength()))
                    : [{x: box.width / 2, y: box.height / 2}];
return places.map(({x, y}) => [box.x + x, box.y + y]).find(place => element.contains(document.elementFromPoint(...place)));
"""


class Browser:
    def __init__(self):
        self.directory = tempfile.TemporaryDirectory(prefix="kvbus-browser-")
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for flag in ("headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
                     "disable-component-update", "disable-sync", "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                     f"user-data-dir={self.directory.name}/profile", *(["no-sandbox"] if os.geteuid() == 0 else [])):
            options.add_argument(f"--{flag}")
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        self.driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": self.directory.name})
        self.look_like()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.driver.quit()
        self.directory.cleanup()

    def look_like(self, size=DESKTOP, theme="light", motion="no-preference"):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": size == PHONE})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [
            {"name": "prefers-color-scheme", "value": theme}, {"name": "prefers-reduced-motion", "value": motion}]})

    def open(self, url):
        self.driver.get("about:blank")
        self.driver.get(url)
        self.settle()

    def settle(self):
        wait_for("the page", lambda: self.js("return document.body.ariaBusy") == "false", seconds=90)

    def js(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def find(self, selector):
        return self.driver.find_element(By.CSS_SELECTOR, selector)

    def texts(self, selector):
        return self.js("return [...document.querySelectorAll(arguments[0])].map(each => each.textContent)", selector)

    def button(self, name):
        return self.driver.find_element(By.XPATH, f"//*[@id='acts']//button[starts-with(., '{name}')]")

    def click(self, element):
        place = self.js(PLACE_TO_CLICK, element)
        assert place, f"something lies above {element.get_attribute('outerHTML')[:100]}"
        for kind in ("mousePressed", "mouseReleased"):
            self.driver.execute_cdp_cmd("Input.dispatchMouseEvent",
                                        {"type": kind, "x": place[0], "y": place[1], "button": "left", "clickCount": 1})

    def press(self, *keys):
        ActionChains(self.driver, duration=0).send_keys(*keys).perform()

    def tab_and_enter(self, element):
        for _ in range(100):
            if self.js("return document.activeElement === arguments[0]", element):
                return self.press(Keys.ENTER)
            self.press(Keys.TAB)
        raise AssertionError(f"Tab does not reach {element.get_attribute('outerHTML')[:100]}")

    def complaints(self):
        """Of the console, since the last call."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] in ("SEVERE", "WARNING")]
