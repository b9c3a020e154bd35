"""Each action of the console, as root and as a user with one prefix, and through a kill -9 of the leader."""
import random

from selenium.webdriver.common.keys import Keys

from console.page import PageCase

CONFIG = b'{"colour":"%s","replicas":3,"id":18446744073709551615,"regions":["eu","us"]}'
MARKUP = b"<img src=x onerror=document.title='run'></textarea><script>document.title='run'</script>&amp;"


class Actions:
    flags = ""

    def setUp(self):
        super().setUp()
        self.found_cluster(3)
        self.store({b"app/config.json": CONFIG % b"red", b"app/db/host": b"db1", b"app/db/port": b"5432", b"other/secret": b"hidden"})
        self.open_page(self.flags)
        self.shows("#changes", "app/db/port")
        self.assertEqual((self.text("#notice"), "other/" in self.text("#changes")), ("", not self.flags))

    def fail_over(self):
        leader = self.leader()
        self.kill(leader)
        return leader

    def value(self, key):
        return self.stored(key).get(key.encode(), [None])[0]

    def test_browse_create_edit_and_delete(self):
        self.assertEqual("other/" in self.text("#tree"), not self.flags)
        self.choose("app/", "config.json")
        self.shows("#tree", "2 keys · ")
        self.click("JSON")
        self.assertIn('\n  "id": 18446744073709551615,\n', self.field())
        self.screenshots("value")
        self.click("Save")
        self.enter("{oops")
        self.click("Save")
        self.shows("#notice", "not valid JSON")
        self.enter("{}")
        self.click("Hex")
        self.assertEqual(self.field(), "7b 7d")
        self.enter("00 ff")
        self.fail_over()
        self.click("Save")
        self.assertEqual(self.value("app/config.json"), b"\0\xff")

        self.click("New key")
        self.page.press(Keys.END, "nöte", Keys.ENTER)
        self.shows("#facts", "Saving creates it")
        self.enter("first")
        self.click("Save")
        self.assertEqual(self.value("app/nöte"), b"first")
        self.sh("kvctl put app/nöte live; kvctl put app/arrived v")
        self.shows("#tree", "arrived")
        self.shows("#facts", "version 2")
        self.assertEqual(self.field(), "live")
        self.click("Delete")
        self.confirm("Delete")
        self.assertIsNone(self.value("app/nöte"))
        self.enter("O", "#search")
        self.shows("#tree-note", "found")
        self.assertEqual(self.page.texts("#tree .label"), ["app/config.json", "app/db/host", "app/db/port", *["other/secret"][bool(self.flags):]])

    def test_an_unchanged_save_keeps_each_byte(self):
        values = {MARKUP.replace(b"/", b""): MARKUP, b"control\0\x1b\n": b"\0\x07\x1b[2J", b"invalid\xff\xc3": b"\xff\xed\xa0\x80", b"crlf": b"a\r\nb\r\n",
                  b"mixed": b"\na\r\nb\rc", b"bom": b"\xef\xbb\xbf{ }", b"json": b'{"a":1.0,"a":1e999}', "bidi\u202e".encode(): "😀".encode(), b"empty": b"",
                  b"large text": b"a line of text.\n" * (3 << 15), b"large bytes": random.Random(1).randbytes(3 << 19)}
        values = {b"app/odd/" + key: value for key, value in values.items()}
        self.store(values)
        self.choose("app/", "odd/")
        for _ in values:
            self.page.js("document.querySelector('#tree').focus()")
            self.page.press(Keys.DOWN, Keys.ENTER)
            self.page.settle()
            for label in ("Hex", "JSON", "Save"):
                self.click(label)
        self.assertTrue(self.stored("app/odd/") == {key: (value, 2) for key, value in values.items()})
        self.choose("<img")
        self.click("History")
        self.assertEqual((self.page.texts("img"), self.page.driver.title[:5]), ([], "kvbus"))

    def test_a_conflict_shows_both_versions(self):
        self.choose("app/", "db/", "host")
        for choice, result in (("Cancel", "theirs"), ("Take theirs", "theirs"), ("Write mine", "mine")):
            self.enter("mine")
            self.sh("kvctl put app/db/host theirs")
            self.click("Save")
            self.assertEqual(self.page.texts("#dialog .version"), ["theirs", "mine"])
            self.screenshots("conflict")
            self.confirm(choice)
            self.assertEqual((self.value("app/db/host"), self.field()), (result.encode(), "mine" if choice == "Cancel" else result))

    def test_history_slider_and_revert(self):
        before = {key: value for key, (value, _) in self.stored().items()}
        self.sh("kvctl del --prefix app/db/; kvctl put app/new mistake")
        self.store({b"app/config.json": CONFIG % b"green"})
        self.choose("app/")
        self.shows("#changes del", '"colour": "red"')
        self.shows("#changes ins", '"colour": "green"')
        self.screenshots("history")
        self.fail_over()
        self.page.js("document.querySelector('#slider').focus()")
        self.page.press(*[Keys.LEFT] * 3)
        self.shows("#tree", "db/")
        self.click("Revert to revision")
        self.shows("#dialog", "Revert 4 keys")
        self.screenshots("revert")
        self.sh("kvctl put app/late theirs")
        self.confirm("Revert")
        self.shows("#notice", '"app/late" was written')
        self.click("Revert to revision")
        self.confirm("Revert 5 keys")
        self.assertEqual({key: value for key, (value, _) in self.stored().items()}, before)
        self.choose("config.json")
        self.click("History")
        self.click("Revert to before")
        self.confirm("Revert 1 key")
        self.assertEqual(self.value("app/config.json"), CONFIG % b"green")

    def test_undo_shows_conflicts_and_spares_a_lock(self):
        lease = self.sh("kvctl lease grant 600").split()[1]
        self.sh("kvctl txn", f"\ndel app/db/host\nput app/db/port bad\nput app/lock held --lease {lease}\n\n\n".encode())
        self.sh("kvctl put app/db/port later")
        self.choose("app/")
        self.click("Undo only this", "#changes li:nth-child(2) button")
        for text in ("s ago)", "1 key with later changes", "1 key with a live lease"):
            self.shows("#dialog", text)
        self.screenshots("undo")
        self.confirm("Revert 1 key")
        self.assertEqual([self.value(f"app/{key}") for key in ("db/host", "db/port", "lock")], [b"db1", b"later", b"held"])
        self.click("Undo only this", "#changes li:nth-child(3) button")
        self.click("Include live keys")
        self.confirm("Revert 1 key")
        self.assertIsNone(self.value("app/lock"))

    def test_leases_locks_and_members(self):
        for name in ("holder", "waiter"):
            self.background(name, f"kvctl elect app/leader {name}")
            self.eventually(f"kvctl get --prefix app/leader/ | grep {name}")
        self.sh("kvctl put other/leased v --lease $(kvctl lease grant 600 | cut -d' ' -f2)")
        self.click("Leases")
        self.shows("#table", "app/leader/")
        self.assertEqual("other/leased" in self.text("#table"), not self.flags)
        self.screenshots("leases")
        self.click("Locks")
        self.shows("[data-title=Holder]", "holder")
        self.shows("[data-title=Queue]", "waiter")
        self.screenshots("locks")
        self.click("Members")
        self.shows("[data-title=Lag]", "0 entries")
        leader = self.fail_over()
        self.shows("[data-title=Role]", "unreachable")
        self.shows("[data-title=Role]", "leader")
        self.shows(".findings", leader)
        self.screenshots("members")
        self.stop("holder")
        self.click("Locks")
        self.shows("[data-title=Holder]", "waiter")


class AsAUser(Actions, PageCase):
    flags = "--keys alice.key"

    def test_a_folder_has_the_history_of_its_readable_parts(self):
        self.sh("kvctl role grant-permission app read shared; kvctl put shared v; kvctl put unshared v; kvctl put app/last v")
        self.shows("#changes", "app/last")
        self.assertEqual(self.page.texts("#changes summary")[:3], ["createdapp/last", "createdshared", "createdapp/db/port"])

    def test_a_refused_save_keeps_the_text(self):
        self.choose("app/", "config.json")
        self.enter("typed")
        self.sh("kvctl role grant-permission app read app/ --prefix")
        self.click("Save")
        self.confirm("Save anyway")
        self.shows("#notice", "alice")
        self.assertEqual(self.field(), "typed")


class AsRoot(Actions, PageCase):
    def test_by_keyboard_alone(self):
        self.page.press("/", "db/port")
        self.shows("#tree-note", "1 key found")
        self.page.press(Keys.DOWN, Keys.ENTER)
        self.shows("#facts", "version 1")
        self.page.tab_and_enter(self.page.find("#editor"))
        self.page.tab_and_enter(self.page.find("#save"))
        self.shows("#facts", "version 2")
        self.page.tab_and_enter(self.page.find("#theme"))
        self.assertEqual(self.page.js("return document.documentElement.dataset.theme"), "dark")
        hosts = self.page.js("return performance.getEntriesByType('resource').map(each => new URL(each.name).host)")
        self.assertEqual(set(hosts), {self.page.js("return location.host")})

    def test_read_only_offers_no_change(self):
        self.page.open(self.start_console("--read-only"))
        self.choose("app/", "config.json")
        self.assertEqual(self.page.js("return [...document.querySelectorAll('.writes')].filter(each => each.offsetParent).length"), 0)
        self.enter("typed")
        self.assertEqual(self.field().encode(), CONFIG % b"red")
