"""Each action of the console, as root and as a user with one prefix, and through a kill -9 of the leader."""
import random

from selenium.webdriver.common.keys import Keys

from console.fixture import ConsoleCase, start_console
from console.page import ConsolePage

CONFIG = b'{"colour":"%s","replicas":3,"id":18446744073709551615,"regions":["eu","us"]}'
MARKUP = b"<img src=x onerror=document.title='run'></textarea><script>document.title='run'</script>&amp;"


class Actions:
    flags = ""

    def setUp(self):
        super().setUp()
        self.found_cluster(3)
        self.store({b"app/config.json": CONFIG % b"red", b"app/db/host": b"db1", b"app/db/port": b"5432", b"other/secret": b"hidden"})
        self.page = ConsolePage(self, self.flags)
        self.page.shows("#changes", "app/db/port")
        self.assertEqual((self.page.text("#notice"), "other/" in self.page.text("#changes")), ("", not self.flags))

    def fail_over(self):
        leader = self.leader()
        self.kill(leader)
        return leader

    def value(self, key):
        return self.stored(key).get(key.encode(), [None])[0]

    def test_browse_create_edit_and_delete(self):
        self.assertEqual("other/" in self.page.text("#tree"), not self.flags)
        self.page.choose("app/", "config.json")
        self.page.shows("#tree", "2 keys · ")
        self.page.click_text("JSON")
        self.assertIn('\n  "id": 18446744073709551615,\n', self.page.field())
        self.page.screenshots("value")
        self.page.click_text("Save")
        self.page.enter("{oops")
        self.page.click_text("Save")
        self.page.shows("#notice", "not valid JSON")
        self.page.enter("{}")
        self.page.click_text("Hex")
        self.assertEqual(self.page.field(), "7b 7d")
        self.page.enter("00 ff")
        self.fail_over()
        self.page.click_text("Save")
        self.assertEqual(self.value("app/config.json"), b"\0\xff")

        self.page.click_text("New key")
        self.page.press(Keys.END, "nöte", Keys.ENTER)
        self.page.shows("#facts", "Saving creates it")
        self.page.enter("first")
        self.page.click_text("Save")
        self.assertEqual(self.value("app/nöte"), b"first")
        self.sh("kvctl put app/nöte live; kvctl put app/arrived v")
        self.page.shows("#tree", "arrived")
        self.page.shows("#facts", "version 2")
        self.assertEqual(self.page.field(), "live")
        self.page.click_text("Delete")
        self.page.confirm("Delete")
        self.assertIsNone(self.value("app/nöte"))
        self.page.enter("O", "#search")
        self.page.shows("#tree-note", "found")
        self.assertEqual(self.page.texts("#tree .label"), ["app/config.json", "app/db/host", "app/db/port", *["other/secret"][bool(self.flags):]])

    def test_an_unchanged_save_keeps_each_byte(self):
        values = {MARKUP.replace(b"/", b""): MARKUP, b"control\0\x1b\n": b"\0\x07\x1b[2J", b"invalid\xff\xc3": b"\xff\xed\xa0\x80", b"crlf": b"a\r\nb\r\n",
                  b"mixed": b"\na\r\nb\rc", b"bom": b"\xef\xbb\xbf{ }", b"json": b'{"a":1.0,"a":1e999}', "bidi\u202e".encode(): "😀".encode(), b"empty": b"",
                  b"large text": b"a line of text.\n" * (3 << 15), b"large bytes": random.Random(1).randbytes(3 << 19)}
        values = {b"app/odd/" + key: value for key, value in values.items()}
        self.store(values)
        self.page.choose("app/", "odd/")
        for _ in values:
            self.page.js("document.querySelector('#tree').focus()")
            self.page.press(Keys.DOWN, Keys.ENTER)
            self.page.settle()
            for label in ("Hex", "JSON", "Save"):
                self.page.click_text(label)
        self.assertTrue(self.stored("app/odd/") == {key: (value, 2) for key, value in values.items()})
        self.page.choose("<img")
        self.page.click_text("History")
        self.assertEqual((self.page.texts("img"), self.page.driver.title[:5]), ([], "kvbus"))

    def test_a_conflict_shows_both_versions(self):
        self.page.choose("app/", "db/", "host")
        for choice, result in (("Cancel", "theirs"), ("Take theirs", "theirs"), ("Write mine", "mine")):
            self.page.enter("mine")
            self.sh("kvctl put app/db/host theirs")
            self.page.click_text("Save")
            self.assertEqual(self.page.texts("#dialog .version"), ["theirs", "mine"])
            self.page.screenshots("conflict")
            self.page.confirm(choice)
            self.assertEqual((self.value("app/db/host"), self.page.field()), (result.encode(), "mine" if choice == "Cancel" else result))

    def test_history_slider_and_revert(self):
        before = {key: value for key, (value, _) in self.stored().items()}
        self.sh("kvctl del --prefix app/db/; kvctl put app/new mistake")
        self.store({b"app/config.json": CONFIG % b"green"})
        self.page.choose("app/")
        self.page.shows("#changes del", '"colour": "red"')
        self.page.shows("#changes ins", '"colour": "green"')
        self.page.screenshots("history")
        self.fail_over()
        self.page.js("document.querySelector('#slider').focus()")
        self.page.press(*[Keys.LEFT] * 3)
        self.page.shows("#tree", "db/")
        self.page.click_text("Revert to revision")
        self.page.shows("#dialog", "Revert 4 keys")
        self.page.screenshots("revert")
        self.sh("kvctl put app/late theirs")
        self.page.confirm("Revert")
        self.page.shows("#notice", '"app/late" was written')
        self.page.click_text("Revert to revision")
        self.page.confirm("Revert 5 keys")
        self.assertEqual({key: value for key, (value, _) in self.stored().items()}, before)
        self.page.choose("config.json")
        self.page.click_text("History")
        self.page.click_text("Revert to before")
        self.page.confirm("Revert 1 key")
        self.assertEqual(self.value("app/config.json"), CONFIG % b"green")

    def test_undo_shows_conflicts_and_spares_a_lock(self):
        lease = self.sh("kvctl lease grant 600").split()[1]
        self.sh("kvctl txn", f"\ndel app/db/host\nput app/db/port bad\nput app/lock held --lease {lease}\n\n\n".encode())
        self.sh("kvctl put app/db/port later")
        self.page.choose("app/")
        self.page.click_text("Undo only this", "#changes li:nth-child(2) button")
        for text in ("s ago)", "1 key with later changes", "1 key with a live lease"):
            self.page.shows("#dialog", text)
        self.page.screenshots("undo")
        self.page.confirm("Revert 1 key")
        self.assertEqual([self.value(f"app/{key}") for key in ("db/host", "db/port", "lock")], [b"db1", b"later", b"held"])
        self.page.click_text("Undo only this", "#changes li:nth-child(3) button")
        self.page.click_text("Include live keys")
        self.page.confirm("Revert 1 key")
        self.assertIsNone(self.value("app/lock"))

    def test_leases_locks_and_members(self):
        for name in ("holder", "waiter"):
            self.background(name, f"kvctl elect app/leader {name}")
            self.eventually(f"kvctl get --prefix app/leader/ | grep {name}")
        self.sh("kvctl put other/leased v --lease $(kvctl lease grant 600 | cut -d' ' -f2)")
        self.page.click_text("Leases")
        self.page.shows("#table", "app/leader/")
        self.assertEqual("other/leased" in self.page.text("#table"), not self.flags)
        self.page.screenshots("leases")
        self.page.click_text("Locks")
        self.page.shows("[data-title=Holder]", "holder")
        self.page.shows("[data-title=Queue]", "waiter")
        self.page.screenshots("locks")
        self.page.click_text("Load")
        self.page.shows("[data-title='Queued calls']", "0")
        self.sh("kvctl put app/load v")
        self.page.shows("#table", "Root sees here" if self.flags else "app/")
        self.page.screenshots("load")
        self.page.click_text("Members")
        self.page.shows("[data-title=Lag]", "0 entries")
        leader = self.fail_over()
        self.page.shows("[data-title=Role]", "unreachable")
        self.page.shows("[data-title=Role]", "leader")
        self.page.shows(".findings", leader)
        self.page.screenshots("members")
        self.stop("holder")
        self.page.click_text("Locks")
        self.page.shows("[data-title=Holder]", "waiter")


class AsAUser(Actions, ConsoleCase):
    flags = "--keys alice.key"

    def test_a_folder_has_the_history_of_its_readable_parts(self):
        self.sh("kvctl role grant-permission app read shared; kvctl put shared v; kvctl put unshared v; kvctl put app/last v")
        self.page.shows("#changes", "app/last")
        self.assertEqual(self.page.texts("#changes summary")[:3], ["createdapp/last", "createdshared", "createdapp/db/port"])

    def test_a_refused_save_keeps_the_text(self):
        self.page.choose("app/", "config.json")
        self.page.enter("typed")
        self.sh("kvctl role grant-permission app read app/ --prefix")
        self.page.click_text("Save")
        self.page.confirm("Save anyway")
        self.page.shows("#notice", "alice")
        self.assertEqual(self.page.field(), "typed")


class AsRoot(Actions, ConsoleCase):
    def test_by_keyboard_alone(self):
        self.page.press("/", "db/port")
        self.page.shows("#tree-note", "1 key found")
        self.page.press(Keys.DOWN, Keys.ENTER)
        self.page.shows("#facts", "version 1")
        self.page.tab_and_enter(self.page.find("#editor"))
        self.page.tab_and_enter(self.page.find("#save"))
        self.page.shows("#facts", "version 2")
        self.page.tab_and_enter(self.page.find("#theme"))
        self.assertEqual(self.page.js("return document.documentElement.dataset.theme"), "dark")
        hosts = self.page.js("return performance.getEntriesByType('resource').map(each => new URL(each.name).host)")
        self.assertEqual(set(hosts), {self.page.js("return location.host")})

    def test_read_only_offers_no_change(self):
        self.page.open(start_console(self, "--read-only"))
        self.page.choose("app/", "config.json")
        self.assertEqual(self.page.js("return [...document.querySelectorAll('.writes')].filter(each => each.offsetParent).length"), 0)
        self.page.enter("typed")
        self.assertEqual(self.page.field().encode(), CONFIG % b"red")
