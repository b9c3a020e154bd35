"""The undo of actions, from the preview to the closing line. The objects are JSON, and no API server runs."""
import json
import time

from undo.objects_test import RESTORE, ObjectsCase, definition, owned_by, stored

TERMINATING = {"deletionTimestamp": "2026-03-10T12:00:00Z"}


def written_by(manager, **metadata):
    return {"managedFields": [{"manager": manager, "time": time.strftime("%FT%TZ", time.gmtime())}], **metadata}


class ActionsCase(ObjectsCase):
    def rows(self, flags=""):
        return json.loads(self.sh(f"kvctl changes --by action -w json {flags}"))

    def undo(self, row, flags=""):
        return f"kvctl revert --action {row['revision']} --yes {flags}"

    def delete(self, *keys):
        self.sh("".join(f"kvctl del /registry/{key};" for key in keys))

    def closing_line(self, command):
        return self.sh(f"{command} 2>&1 || true").splitlines()[-1]


class Actions(ActionsCase):
    def test_a_deleted_owner_comes_back_with_its_namespace_and_what_that_owns(self):
        objects = {"example.com/tenants/acme": stored("Tenant", "acme", "example.com/v1"), "namespaces/shop": stored("Namespace", "shop", metadata=owned_by("Tenant", "acme")),
                   "pods/shop/a": stored("Pod", "a"), "validatingwebhookconfigurations/hook": stored("Webhook", "hook", metadata=owned_by("Namespace", "shop"))}
        self.store(objects)
        for undo in (lambda: self.undo(self.rows()[-1]), lambda: "kvctl revert --object tenant/acme --yes"):
            self.delete(*objects)
            self.compact()
            self.says(undo(), 0, "Restores 1 Namespace, 1 Pod, 1 Tenant, 1 Webhook.")
        self.delete(*list(objects)[1:])
        self.says(RESTORE, 0, "Restores 1 Namespace, 1 Pod, 1 Webhook.")

    def test_an_orphaned_namespace_gets_only_its_owner_back(self):
        self.store({"example.com/tenants/acme": stored("Tenant", "acme", "example.com/v1"), "namespaces/shop": stored("Namespace", "shop", metadata=owned_by("Tenant", "acme")),
                    "secrets/shop/a": stored("Secret", "a")})
        self.delete("example.com/tenants/acme")
        self.store({"namespaces/shop": stored("Namespace", "shop")})
        self.delete("secrets/shop/a")
        self.says("kvctl revert --object tenant/acme --yes", 0, "Restores 1 Tenant. Changes 1 Namespace.")
        # The garbage collector would delete the namespace, if that named its owner any earlier.
        [owners_return] = self.revisions("example.com/tenants/")
        self.assertNotIn("ownerReferences", self.sh(f"kvctl get /registry/namespaces/shop --rev {owners_return}"))
        self.assertIn("ownerReferences", self.value("namespaces/shop"))

    def test_the_older_flags_name_the_rest_of_the_action(self):
        self.create_namespace({"secrets/shop/a": stored("Secret", "a"), "clusterroles/b": stored("ClusterRole", "b")})
        before = self.revision()
        self.sh("kvctl del --prefix /registry/")
        self.assertRegex(self.closing_line(f"{RESTORE} --all-changes --rev {before}"), rf"^Left out.* action {before + 1}, deleted ClusterRole clusterroles/b\.$")
        self.sh(f"kvctl revert --action {before + 1} --yes")
        self.store({"secrets/shop/c": stored("Secret", "c")})
        self.delete("secrets/shop/c")
        time.sleep(1)  # The pause of a person between two commands.
        self.delete_namespace()
        self.assertRegex(self.closing_line(RESTORE), r"^Left out.*deleted Secret secrets/shop/c\.$")
        self.sh(self.sh(f"{RESTORE} 2>&1").split("To undo that too: ")[1].splitlines()[0] + " --yes")
        self.assertIn("Secret", self.value("secrets/shop/c"))

    def test_an_apply_is_undone_as_far_as_is_safe_and_other_work_stays(self):
        def apply(version, **objects):
            self.store({"deployments/shop/web": stored("Deployment", "web", "apps/v1", written_by("kubectl"), spec={"image": version}), **objects})

        apply("good")
        apply("bad", **{"networkpolicies/shop/deny": stored("NetworkPolicy", "deny", metadata=written_by("kubectl")),
                        "persistentvolumeclaims/shop/new": stored("PersistentVolumeClaim", "new", metadata=written_by("kubectl", finalizers=["protection"]))})
        self.store({"configmaps/shop/work": stored("ConfigMap", "work", metadata=written_by("terraform"))})
        _, mistake, work = self.rows()
        self.assertEqual([(each["object"], each["action"]) for each in json.loads(self.sh("kvctl changes -w json"))], [("deployments/shop/web", mistake["revision"])])
        self.says(self.undo(mistake, "--dry-run"), 0, f"? {work['revision']} created ConfigMap configmaps/shop/work by terraform")
        self.says(self.undo(mistake), 6, "Left out: 1 key whose objects kvctl cannot revert safely: /registry/persistentvolumeclaims/shop/new.\n")
        self.assertEqual(("good" in self.value("deployments/shop/web"), self.value("networkpolicies/shop/deny"), len(self.revisions("configmaps/"))), (True, "", 1))
        self.sh(f"kvctl revert --action {mistake['revision']},{work['revision']} --yes --skip-conflicts")
        self.assertEqual(self.revisions("configmaps/"), [])
        self.says("kvctl revert --action 99999", 4, "'kvctl changes' lists the actions")

    def test_the_rest_of_an_apply_in_another_namespace_is_named(self):
        for key in ("configmaps/shop/a", "secrets/ops/b"):
            self.put(f"/registry/{key}", stored("Object", key, metadata=written_by("kubectl")), node="m1")
        first, second = self.rows()
        self.assertIn(f"Left out, since it was not asked for: action {second['revision']},", self.closing_line(self.undo(first)))

    def test_a_stateful_set_grows_again_with_the_claims_that_it_has_deleted(self):
        claims = {f"persistentvolumeclaims/shop/data-{pod}": pod for pod in ("db-0", "db-1", "other-0")}
        self.create_namespace({key: stored("PersistentVolumeClaim", key) for key in claims})
        for replicas in (2, 0):
            self.store({"statefulsets/shop/db": stored("StatefulSet", "db", "apps/v1", spec={"replicas": replicas})})
        scaled = self.revision()
        self.store({key: stored("PersistentVolumeClaim", key, metadata=owned_by("Pod", pod)) for key, pod in claims.items() if pod != "db-1"})
        self.delete(*claims)
        self.compact()
        self.says(f"kvctl revert --action {scaled} --yes", 0, "Restores 1 PersistentVolumeClaim. Changes 1 StatefulSet.")
        self.assertEqual(self.value("persistentvolumeclaims/shop/data-db-0").count("ownerReferences"), 0)

    def test_the_advice_for_a_replaced_object_works(self):
        self.create_namespace({"deployments/shop/web": stored("Deployment", "old", "apps/v1", spec={"image": "good"})})
        self.delete("deployments/shop/web")
        deletion = self.revision()
        self.store({"deployments/shop/web": stored("Deployment", "new", "apps/v1", spec={"image": "bad"})})
        self.says(f"kvctl revert --action {deletion} --yes", 6, "delete the new one with kubectl, and revert again")
        both = f"kvctl revert --action {deletion},{deletion + 1} --yes"
        self.says(both, 6, "Delete it with kubectl, and revert again")
        self.delete("deployments/shop/web")
        self.sh(both)
        self.assertIn("good", self.value("deployments/shop/web"))

    def test_what_the_api_server_creates_again_is_no_conflict(self):
        def own_service(uid):
            return {"services/specs/default/kubernetes": stored("Service", uid, metadata=written_by("kube-apiserver"))}

        self.store({**own_service("old"), "services/specs/default/web": stored("Service", "web"), "namespaces/default": stored("Namespace", "default")})
        self.sh("kvctl del --prefix /registry/services/")
        deletion = self.revision()
        self.store(own_service("new"))
        self.says(f"kvctl revert --action {deletion} --yes", 0, "Restores 1 Service.")

    def test_each_of_two_actions_gets_its_own_dependents_back(self):
        self.create_namespace({"configmaps/shop/a": stored("ConfigMap", "a"), "example.com/carts/shop/c": stored("Cart", "c", "example.com/v1")})
        self.delete("configmaps/shop/a")
        first = self.revision()
        self.store({"secrets/shop/later": stored("Secret", "later", metadata=owned_by("Cart", "c")), "configmaps/shop/a": stored("ConfigMap", "a")})
        self.delete("example.com/carts/shop/c", "secrets/shop/later")
        self.says(f"kvctl revert --action {first},{self.revision() - 1} --yes", 0, "Restores 1 Cart, 1 Secret.")

    def test_objects_are_named_as_kubectl_names_them(self):
        objects = {"services/specs/shop/web": stored("Service", "web"), "services/specs/other/web": stored("Service", "other"),
                   "example.com/carts/shop/first": stored("Cart", "first", "example.com/v1")}
        self.store(objects)
        self.delete(*objects)
        self.compact()
        for name, key in (("svc/shop/web", "services/specs/shop/web"), ("Service/other/web", "services/specs/other/web"), ("cart/first", "example.com/carts/shop/first"),
                          ("carts.example.com/shop/first", "example.com/carts/shop/first")):
            self.assertIn(key, self.sh(f"kvctl revert --object {name} --dry-run"))
        for name, nearest in (("svc/web", "services/specs/other/web or services/specs/shop/web"), ("carts/shop/frist", "example.com/carts/shop/first"),
                              ("deploy/shop/web", "services/specs/shop/web")):
            self.assertRegex(self.closing_line(f"kvctl revert --object {name}"), rf"Did you mean {nearest}\?$")

    def test_the_advised_revision_is_before_all_terminations(self):
        self.store({"secrets/shop/a": stored("Secret", "a"), "secrets/shop/b": stored("Secret", "b")})
        intact = self.revision()
        for step, name in enumerate("baab"):
            self.store({f"secrets/shop/{name}": stored("Secret", name, metadata=TERMINATING, step=step)})
        self.delete("secrets/shop/a", "secrets/shop/b")
        self.says(f"kvctl revert --prefix /registry/ --rev {intact + 4} --dry-run", 0, f"go back to revision {intact}\n")

    def test_a_definition_comes_back_with_what_its_resources_own(self):
        objects = {**definition("v1"), "example.com/carts/shop/a": stored("Cart", "cart", "example.com/v1"),
                   "secrets/shop/a": stored("Secret", "a", metadata=owned_by("Cart", "cart"))}
        self.store(objects)
        self.delete(*objects)
        self.says("kvctl revert --crd carts.example.com --yes", 0, "1 Secret")

    def test_an_owned_namespace_that_still_terminates_gets_its_contents_back(self):
        owned = owned_by("Tenant", "acme")
        self.store({"example.com/tenants/acme": stored("Tenant", "acme", "example.com/v1"), "namespaces/shop": stored("Namespace", "shop", metadata=owned),
                    "secrets/shop/a": stored("Secret", "a")})
        self.delete("example.com/tenants/acme")
        self.store({"namespaces/shop": stored("Namespace", "shop", metadata=owned | TERMINATING)})
        self.delete("secrets/shop/a")
        self.says("kvctl revert --object tenant/acme --yes --include-live", 0, "Restores 1 Namespace, 1 Secret, 1 Tenant.")

    def test_a_creation_and_its_deletion_leave_nothing_to_undo(self):
        self.store({"configmaps/shop/a": stored("ConfigMap", "old")})
        created = self.revision()
        self.delete("configmaps/shop/a")
        self.store({"configmaps/shop/a": stored("ConfigMap", "new")})
        self.assertEqual(self.sh(f"kvctl revert --action {created},{created + 1} --yes"), "Nothing to revert\n")

    def test_an_object_that_was_changed_before_its_namespace_was_deleted_comes_back_unchanged(self):
        self.create_namespace({"secrets/shop/a": stored("Secret", "a", data={"v": "good"})})
        self.store({"secrets/shop/a": stored("Secret", "a", data={"v": "bad"})})
        changed = self.revision()
        self.delete_namespace("secrets")
        self.sh(f"kvctl revert --action {changed},{changed + 1} --yes")
        self.assertIn("good", self.value("secrets/shop/a"))

    def test_each_of_several_deletions_gets_its_dependents_back(self):
        objects = {"example.com/carts/shop/a": stored("Cart", "a", "example.com/v1"), "secrets/shop/of-a": stored("Secret", "of-a", metadata=owned_by("Cart", "a")),
                   "example.com/carts/shop/b": stored("Cart", "b", "example.com/v1")}
        self.create_namespace(objects)
        self.delete(*objects)
        self.says(f"kvctl revert --action {self.revision() - 2},{self.revision()} --yes", 0, "Restores 2 Carts, 1 Secret.")

    def test_a_skipped_folder_matters_only_to_its_namespace(self):
        self.restart(["m1"], "--disk-history-skip=/registry/secrets/shop/,/registry/secrets/other/")
        self.create_namespace({})
        self.delete_namespace()
        self.assertIn('begin with "/registry/secrets/shop/" (disk-history-skip)', self.closing_line(RESTORE))

    def test_a_controller_manager_without_a_lease_may_be_running(self):
        self.create_namespace({})
        self.store({"namespaces/shop": stored("Namespace", "shop", metadata=TERMINATING)})
        self.says(RESTORE, 6, "a controller manager may go on deleting")

    def test_the_undo_of_a_creation_spares_an_equal_successor(self):
        self.store({"configmaps/shop/a": stored("ConfigMap", "old")})
        created = self.revision()
        self.delete("configmaps/shop/a")
        self.store({"configmaps/shop/a": stored("ConfigMap", "new")})
        self.says(f"kvctl revert --action {created} --yes", 6, "nothing was written")

    def test_the_closing_line_does_not_miss_what_a_controller_has_replaced(self):
        def root_certificate(uid):
            return {"configmaps/shop/kube-root-ca.crt": stored("ConfigMap", uid, metadata={"name": "kube-root-ca.crt"})}

        self.create_namespace(root_certificate("old"))
        self.delete_namespace("configmaps")
        self.store(root_certificate("new"))
        self.assertRegex(self.closing_line(RESTORE), "^Reverted 1 key")

    def test_an_action_takes_no_other_selection(self):
        for flag in ("--rev 2", "--at 1s", "--from backup", "--namespace shop"):
            self.says(f"kvctl revert --action 2 {flag}", 128, "--action cannot be used with")

    def test_a_rotated_key_of_kms_is_noticed(self):
        def encrypted(key_id):
            return f"k8s:enc:kms:v2:vault:\n\x04data\x12\x02{key_id}"

        self.create_namespace({"secrets/shop/login": encrypted("v1")})
        self.delete_namespace("secrets")
        self.store({"secrets/other/new": encrypted("v2")})
        self.says(RESTORE, 6, "encrypted with kms:v2:vault:v1, which no present object")
        self.store({"secrets/other/old": encrypted("v1")})
        self.sh(RESTORE)

    def test_a_controller_manager_runs_as_long_as_its_lease_changes(self):
        def renew(renewed):
            self.store({"leases/kube-system/kube-controller-manager":
                        stored("Lease", "lease", "coordination.k8s.io/v1", spec={"holderIdentity": "cp1", "leaseDurationSeconds": 3, "renewTime": renewed})})

        self.create_namespace({})
        self.store({"namespaces/shop": stored("Namespace", "shop", metadata=TERMINATING)})
        renew("2001-01-01T00:00:00.000000Z")
        self.says(RESTORE, 6, "the controller manager cp1 goes on deleting")
        before_renewal = time.monotonic()
        renew("2101-01-01T00:00:00.000000Z")
        self.eventually(RESTORE)
        self.assertGreater(time.monotonic() - before_renewal, 3, "the Lease lasts for its duration")

    def test_objects_that_the_history_skips_are_named(self):
        self.restart(["m1"], "--disk-history-skip=/registry/secrets/,/registry/events/")
        self.create_namespace({"secrets/shop/login": stored("Secret", "login")})
        self.delete_namespace("secrets")
        self.assertRegex(self.closing_line(RESTORE), r'^Not as before: objects may be missing.* begin with "/registry/secrets/" \(disk-history-skip\)\.$')
        self.says(self.undo(next(row for row in self.rows() if row["change"] == "deleted")), 6, "Not as before")
