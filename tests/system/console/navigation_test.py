"""Links, Back, finding changes on a busy cluster, and the actions on a folder."""
from pathlib import Path

from console.page import PageCase
from harness.cluster import wait_for


class Navigation(PageCase):
    def setUp(self):
        super().setUp()
        self.found_cluster(1)
        self.open_page()

    def test_a_link_survives_a_reload_and_back_returns(self):
        key, driver = b"app/a &rev=1#%41\xff", self.page.driver
        self.store({key: b"old"})
        self.store({key: b"new", b"app/b": b"other"})
        self.choose("app/", "a &", "b")
        self.enter("typed")
        driver.back()
        self.confirm("Cancel")
        self.assertEqual((self.field(), self.page.js("return location.hash")), ("typed", "#key=app/b"))
        driver.back()
        self.confirm("Discard")
        self.assertEqual(self.field(), "new")
        self.click("History")
        self.click("Value before", "a")
        self.shows("#facts", "version 1")
        driver.refresh()
        self.shows("#facts", "version 1")
        link = driver.current_url
        driver.switch_to.new_window("tab")
        self.page.open(link)
        self.assertEqual((self.field(), self.text("#name")), ("old", "app/a &rev=1#%41\\xff"))
        self.click("Back to now")
        self.choose("b")
        self.click("Delete")
        driver.back()
        self.shows("#name", "app/a")
        self.assertFalse(self.page.find("#dialog").is_displayed())

    def test_old_changes_are_found_without_paging(self):
        self.sh("kvctl put config one; kvctl put config two; kvctl put pods/shop/web lost; kvctl del pods/shop/web")
        self.store({b"z/%d" % number: b"" for number in range(200_000)})
        self.choose("config")
        self.click("History")
        self.assertEqual(self.page.texts("#changes b")[:1], ["Revision 3"])
        self.enter("shop", "#search")
        self.click("Search the deleted keys", "a")
        self.shows("#changes", "pods/shop/web")
        self.page.driver.refresh()
        self.shows("#changes", "pods/shop/web")
        self.assertEqual(self.page.texts("#changes summary"), ["deletedpods/shop/web"])

    def test_export_and_delete_a_folder(self):
        self.store({b"app/a": "ä".encode(), b"app/b/\xff": b"\0\xff", b"apple": b"stays"})
        self.sh("kvctl lease grant 3600 --id 7; kvctl put app/held v --lease 7")
        before, file = self.stored(), Path(self.page.directory.name, "app-5.jsonl")
        self.choose("app/")
        self.click("Export")
        wait_for(lambda: file.exists() and file.stat().st_size, lambda: self.text("#notice"))
        self.click("Delete folder")
        self.shows("#dialog", "Some have a lease")
        self.screenshots("delete-folder")
        self.confirm("Delete 3 keys")
        self.assertEqual(list(self.stored()), [b"apple"])
        self.sh("kvctl import", file.read_bytes())
        self.assertEqual(self.stored(), before)
