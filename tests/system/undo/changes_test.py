"""The rows of `kvctl changes`, and its search."""
import json
import re
import time
from urllib.request import ProxyHandler, Request, build_opener

from console.fixture import start_console
from etcd_api.fixture import b64
from harness.clock import set_clock
from undo.actions_test import TERMINATING, ActionsCase, written_by
from undo.clock_test import ClockCase
from undo.objects_test import owned_by, stored


class Changes(ActionsCase):
    def test_a_deletion_is_found_behind_a_busy_object(self):
        self.create_namespace({"secrets/shop/login": stored("Secret", "login")})
        self.delete_namespace("secrets")
        for probe in range(1500):
            self.put("/registry/configmaps/ops/status", stored("ConfigMap", "status", metadata=written_by("autoscaler"), data={"probe": probe}), node="m1")
        self.compact()
        self.assertEqual([(row["change"], row["object"], row["details"]) for row in self.rows()[1:]],
                         [("deleted", "namespaces/shop", ""), ("created", "configmaps/ops/status", ""), ("changed", "configmaps/ops/status", "1499 times")])
        for search, details in (("--name login", "with Secret login"), ("--kind secret", ""), ("--namespace shop", "")):
            self.assertEqual([(row["object"], row["details"]) for row in self.rows(search) if row["change"] == "deleted"], [("namespaces/shop", details)], search)
        self.assertEqual(len(self.rows("--name status --repeats --limit 0")), 1500)
        self.assertEqual(self.rows("--kind deploy"), [])

    def test_a_deletion_and_a_new_creation_are_two_actions(self):
        self.store({"configmaps/shop/a": stored("ConfigMap", "old")})
        self.delete("configmaps/shop/a")
        self.store({"configmaps/shop/a": stored("ConfigMap", "new", metadata=written_by("kubectl-create"))})
        self.assertEqual([row["change"] for row in self.rows()], ["created", "deleted", "created"])

    def test_helm_takes_no_secret_of_another_namespace_along(self):
        self.store({"secrets/ops/sh.helm.release.v1.app.v1": stored("Secret", "record", metadata=written_by("helm", labels={"status": "pending-install"}))})
        self.store({"secrets/shop/login": "k8s:enc:aescbc:v1:key1:data"})
        self.assertEqual([row["object"] for row in self.rows()], ["ops/app", "secrets/shop/login"])

    def test_the_deletion_of_an_owned_namespace_is_listed(self):
        self.store({"namespaces/shop": stored("Namespace", "shop", metadata=owned_by("Tenant", "acme"))})
        self.delete("namespaces/shop")
        self.assertEqual([(row["change"], row["object"]) for row in self.rows()], [("deleted", "namespaces/shop")])

    def test_a_write_of_the_status_is_no_action(self):
        for ready in (0, 1):
            self.store({"example.com/carts/shop/a": stored("Cart", "a", "example.com/v1", status={"ready": ready})})
        self.assertEqual([row["change"] for row in self.rows()], ["created"])

    def test_a_late_deletion_belongs_to_its_terminating_namespace(self):
        self.create_namespace({"secrets/shop/login": stored("Secret", "login", metadata=written_by("kube-controller-manager"))})
        self.store({"namespaces/shop": stored("Namespace", "shop", metadata=TERMINATING)})
        for tick in range(100):  # more than the first step of a search
            self.put("tick", str(tick), node="m1")
        time.sleep(5.5)  # longer than the pause of a teardown
        self.delete("secrets/shop/login")
        self.assertEqual([row["object"] for row in self.rows("--name login") if row["change"] == "deleted"], ["namespaces/shop"])

    def test_a_namespace_is_matched_exactly(self):
        self.store({"secrets/shop-test/shop": stored("Secret", "a")})
        self.assertEqual(self.rows("--namespace shop"), [])

    def test_the_list_ends_at_a_time(self):
        self.store({"secrets/shop/early": stored("Secret", "early", metadata=written_by("one"))})
        time.sleep(1.3)  # The time given below has whole seconds.
        until = time.strftime("%FT%TZ", time.gmtime())
        time.sleep(0.3)  # The history has times to 0.1 s.
        self.store({"secrets/shop/late": stored("Secret", "late", metadata=written_by("other"))})
        self.assertEqual([row["object"] for row in self.rows(f"--until {until}")], ["secrets/shop/early"])


class Pages(ClockCase, ActionsCase):
    def test_each_match_of_a_search_is_on_exactly_one_page_of_the_console(self):
        count = 55  # A page has 50 actions.
        for number in range(count):
            set_clock(self, "m1", 100 * (number - count))
            self.put(f"/registry/secrets/shop/match{number}", stored("Secret", f"match{number}"), node="m1")
        self.compact()
        self.restart(["m1"])  # Only the times on disk remain.
        origin, token = start_console(self).split("/#")
        pages, last = [], self.revision()
        while last:
            body = f"{token}\n{json.dumps({'name': b64('match'), 'last': last})}".encode()
            with build_opener(ProxyHandler({})).open(Request(f"{origin}/api/changes", body, {"Origin": origin})) as reply:
                page = json.load(reply)
            pages.append(page["changes"])
            last = page.get("next")
        self.assertGreater(len(pages), 1)
        self.assertEqual(sum(map(len, pages)), count)


class Neighbours(ClockCase, ActionsCase):
    def test_they_are_of_the_same_seconds_or_deletions_of_the_last_minute_in_the_same_namespace(self):
        deletions = {-300: "shop/long-before", -45: "shop/teardown", -35: "other/elsewhere", 0: "shop/own", 100: "shop/later"}
        creations = {-25: "shop/created", -4: "other/just-before"}
        set_clock(self, "m1", -1000)
        self.store({f"secrets/{key}": stored("Secret", key) for key in deletions.values()})
        revisions, began = {}, time.monotonic()
        for seconds, key in sorted((deletions | creations).items()):
            set_clock(self, "m1", seconds - int(time.monotonic() - began))
            if seconds in deletions:
                self.delete(f"secrets/{key}")
            else:
                self.store({f"secrets/{key}": stored("Secret", key, metadata=written_by(key))})
            revisions[key] = self.revision()
        self.compact()
        self.restart(["m1"])  # Only the times on disk remain.
        preview = self.sh(f"kvctl revert --action {revisions['shop/own']} --dry-run 2>&1")
        self.assertEqual(re.findall(r"\? \d+ \w+ Secret secrets/(\S+)", preview), ["shop/teardown", "other/just-before"], preview)
