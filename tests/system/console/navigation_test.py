"""Links, Back, finding changes on a busy cluster, and the actions on a folder."""
from pathlib import Path

from console.fixture import ConsoleCase
from console.page import ConsolePage
from harness.cluster import wait_for


class Navigation(ConsoleCase):
    def setUp(self):
        super().setUp()
        self.found_cluster(1)
        self.page = ConsolePage(self)

    def test_a_link_survives_a_reload_and_back_returns(self):
        key, driver = b"app/a &rev=1#%41\xff", self.page.driver
        self.store({key: b"old"})
        self.store({key: b"new", b"app/b": b"other"})
        self.page.choose("app/", "a &", "b")
        self.page.enter("typed")
        driver.back()
        self.page.confirm("Cancel")
        self.assertEqual((self.page.field(), self.page.js("return location.hash")), ("typed", "#key=app/b"))
        driver.back()
        self.page.confirm("Discard")
        self.assertEqual(self.page.field(), "new")
        self.page.click_text("History")
        self.page.click_text("Value before", "a")
        self.page.shows("#facts", "version 1")
        driver.refresh()
        self.page.shows("#facts", "version 1")
        link = driver.current_url
        driver.switch_to.new_window("tab")
        self.page.open(link)
        self.assertEqual((self.page.field(), self.page.text("#name")), ("old", "app/a &rev=1#%41\\xff"))
        self.page.click_text("Back to now")
        self.page.choose("b")
        self.page.click_text("Delete")
        driver.back()
        self.page.shows("#name", "app/a")
        self.assertFalse(self.page.find("#dialog").is_displayed())

    def test_old_changes_are_found_without_paging(self):
        self.sh("kvctl put config one; kvctl put config two; kvctl put pods/shop/web lost; kvctl del pods/shop/web")
        self.store({b"z/%d" % number: b"" for number in range(200_000)})
        self.page.choose("config")
        self.page.click_text("History")
        self.assertEqual(self.page.texts("#changes b")[:1], ["Revision 3"])
        self.page.enter("shop", "#search")
        self.page.click_text("Search the deleted keys", "a")
        self.page.shows("#changes", "pods/shop/web")
        self.page.driver.refresh()
        self.page.shows("#changes", "pods/shop/web")
        self.assertEqual(self.page.texts("#changes summary"), ["deletedpods/shop/web"])

    def test_export_and_delete_a_folder(self):
        self.store({b"app/a": "ä".encode(), b"app/b/\xff": b"\0\xff", b"apple": b"stays"})
        self.sh("kvctl lease grant 3600 --id 7; kvctl put app/held v --lease 7")
        before, file = self.stored(), Path(self.page.directory.name, "app-5.jsonl")
        self.page.choose("app/")
        self.page.click_text("Export")
        wait_for(lambda: file.exists() and file.stat().st_size, lambda: self.page.text("#notice"))
        self.page.click_text("Delete folder")
        self.page.shows("#dialog", "Some have a lease")
        self.page.screenshots("delete-folder")
        self.page.confirm("Delete 3 keys")
        self.assertEqual(list(self.stored()), [b"apple"])
        self.sh("kvctl import", file.read_bytes())
        self.assertEqual(self.stored(), before)
