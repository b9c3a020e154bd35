"""What kvctl checks before it writes Kubernetes objects, and how it takes them from backups. The objects are JSON, and no API server runs."""
import json
import os
import signal
import time

from harness.cluster import wait_for
from undo.fixture import HistoryCase

DEFINITION = "apiextensions.k8s.io/customresourcedefinitions/carts.example.com"
RESTORE = "kvctl revert --namespace shop --yes"


def stored(kind, uid, version="v1", metadata=None, **fields):
    return json.dumps({"apiVersion": version, "kind": kind, "metadata": {"uid": uid, **(metadata or {})}, **fields})


def owned_by(kind, uid):
    return {"ownerReferences": [{"kind": kind, "name": uid, "uid": uid, "controller": True}]}


def definition(*versions):
    return {DEFINITION: stored("CustomResourceDefinition", "carts", "apiextensions.k8s.io/v1beta1", spec={"versions": [{"name": each} for each in versions]},
                               status={"storedVersions": versions})}


class ObjectsCase(HistoryCase):
    def setUp(self):
        super().setUp()
        self.bootstrap(["m1"])
        self.use("m1")

    def store(self, objects):
        self.sh("kvctl import", "".join(json.dumps({"key_text": f"/registry/{key}", "value_text": value}) + "\n" for key, value in objects.items()).encode())

    def create_namespace(self, objects, uid="shop"):
        self.store({"namespaces/shop": stored("Namespace", uid), **objects})

    def delete_namespace(self, *resources):
        self.store({"namespaces/shop": stored("Namespace", "shop", metadata={"deletionTimestamp": "2026-03-10T12:00:00Z"})})
        self.sh("".join(f"kvctl del --prefix /registry/{resource}/shop/;" for resource in resources) + "kvctl del /registry/namespaces/shop")
        self.compact()

    def value(self, key):
        return self.sh(f"kvctl get /registry/{key} --print-value-only").strip()

    def revisions(self, prefix):
        return [kv["mod_revision"] for kv in json.loads(self.sh(f"kvctl get --prefix /registry/{prefix} --keys-only -w json")).get("kvs", [])]


class Objects(ObjectsCase):
    def test_a_secret_with_a_retired_key_is_refused(self):
        self.create_namespace({"secrets/shop/login": "k8s:enc:aescbc:v1:key1:old"})
        self.delete_namespace("secrets")
        self.store({"secrets/other/login": "k8s:enc:aescbc:v1:key2:new"})
        self.says(RESTORE, 6, "encrypted with aescbc:v1:key1, which no present object of secrets uses")
        self.assertEqual(self.value("namespaces/shop"), "")
        self.sh(f"{RESTORE} --skip-conflicts")
        self.assertEqual((self.value("secrets/shop/login"), len(self.revisions("namespaces/shop"))), ("", 1))
        self.store({"secrets/other/earlier": "k8s:enc:aescbc:v1:key1:other"})
        self.sh(RESTORE)
        self.assertEqual(self.value("secrets/shop/login"), "k8s:enc:aescbc:v1:key1:old")

    def test_a_plain_secret_among_encrypted_ones_is_refused(self):
        self.create_namespace({"secrets/shop/login": stored("Secret", "login")})
        self.delete_namespace("secrets")
        self.store({"secrets/other/login": "k8s:enc:aescbc:v1:key1:new"})
        self.says(RESTORE, 6, "it is not encrypted, unlike all present objects of secrets")

    def test_no_object_is_left_in_a_version_that_its_definition_lacks(self):
        self.create_namespace({**definition("v1"), "example.com/carts/shop/first": stored("Cart", "first", "example.com/v1")})
        self.store(definition("v1", "v2"))
        self.says(f"kvctl revert /registry/{DEFINITION} --only {self.revision()} --yes", 6, "a version that the old definition lacks")
        self.delete_namespace("example.com/carts")
        self.store(definition("v2"))
        self.says(RESTORE, 6, "it is stored as example.com/v1")

    def test_an_object_that_has_adopted_an_older_one_is_not_deleted(self):
        self.create_namespace({"persistentvolumeclaims/shop/data": stored("PersistentVolumeClaim", "data")})
        before = self.revision()
        self.store({"statefulsets/shop/db": stored("StatefulSet", "db", "apps/v1"), "configmaps/shop/new": stored("ConfigMap", "new")})
        self.store({"persistentvolumeclaims/shop/data": stored("PersistentVolumeClaim", "data", metadata=owned_by("StatefulSet", "db"))})
        self.says(f"{RESTORE} --all-changes --rev {before}", 0, 'adopted the older "/registry/persistentvolumeclaims/shop/data"')
        self.assertEqual((len(self.revisions("statefulsets/")), self.revisions("configmaps/")), (1, []))
        self.says(f"kvctl revert --namespace mistyped --all-changes --rev {before}", 4, 'there is no namespace "mistyped"')

    def test_an_object_whose_owner_is_gone_is_not_restored(self):
        self.create_namespace({"example.com/carts/shop/cart": stored("Cart", "cart", "example.com/v1"),
                               "secrets/shop/login": stored("Secret", "login", metadata=owned_by("Cart", "cart"))})
        restore = "kvctl revert --object secrets/shop/login --yes"
        self.sh(f"kvctl del /registry/secrets/shop/login; {restore}; kvctl del /registry/example.com/carts/shop/cart; kvctl del /registry/secrets/shop/login")
        self.says(restore, 6, 'its owner, the Cart "cart", is gone')

    def test_data_is_back_before_its_owner_and_belongs_to_it_afterwards(self):
        claim, token = "persistentvolumeclaims/shop/data", {"annotations": {"kubernetes.io/service-account.uid": "account"}}
        self.create_namespace({"a.example.com/databases/shop/db": stored("Database", "db", "a.example.com/v1"),
                               claim: stored("PersistentVolumeClaim", "data", metadata=owned_by("Database", "db")),
                               "serviceaccounts/shop/default": stored("ServiceAccount", "account", metadata={"name": "default"}, imagePullSecrets=[{"name": "registry"}]),
                               "secrets/shop/token": stored("Secret", "token", metadata=token)})
        self.delete_namespace("a.example.com/databases", "persistentvolumeclaims", "secrets", "serviceaccounts")
        first = self.revision() + 1
        self.sh(RESTORE)
        writes = self.sh(f"kvctl history --prefix /registry/ --rev {first} -w simple").splitlines()
        self.assertEqual([(line.split("/")[2], "ownerReferences" in line) for line in writes],
                         [("serviceaccounts", False), ("namespaces", False), ("persistentvolumeclaims", False), ("secrets", False), ("a.example.com", False),
                          ("persistentvolumeclaims", True)])
        self.store({claim: stored("PersistentVolumeClaim", "data")})  # as after an interruption
        self.sh(RESTORE)
        self.assertIn("ownerReferences", self.value(claim))

        self.sh("kvctl del /registry/serviceaccounts/shop/default; kvctl del /registry/secrets/shop/token")
        self.store({"serviceaccounts/shop/default": stored("ServiceAccount", "new", metadata={"name": "default"})})
        self.assertIn("Reverted 2 keys", self.sh("kvctl revert --object serviceaccounts/shop/default --yes"))
        self.assertIn("registry", self.value("serviceaccounts/shop/default"))

    def test_a_renamed_service_gives_its_port_back_first(self):
        service = {"spec": {"ports": [{"nodePort": 30080}]}}
        self.create_namespace({"services/specs/shop/old": stored("Service", "old", **service)})
        before = self.revision()
        self.sh("kvctl del /registry/services/specs/shop/old")
        self.store({"services/specs/shop/renamed": stored("Service", "renamed", **service)})
        self.sh(f"{RESTORE} --all-changes --rev {before}")
        self.assertEqual(self.revisions("services/"), [self.revision()])

    def test_the_list_of_changes_has_a_deleted_node_but_not_its_updates(self):
        self.store({"minions/worker": stored("Node", "worker")})
        self.store({"minions/worker": stored("Node", "worker", spec={"podCIDR": "10.1.0.0/24"})})
        self.sh("kvctl del /registry/minions/worker")
        self.compact()
        self.assertEqual([(each["change"], each["object"]) for each in json.loads(self.sh("kvctl changes -w json"))], [("deleted", "minions/worker")])

    def test_a_lost_volume_and_a_taken_address_are_named(self):
        service = {"spec": {"clusterIP": "10.96.0.7"}}
        self.create_namespace({"persistentvolumeclaims/shop/data": stored("PersistentVolumeClaim", "claim", spec={"volumeName": "disk"}),
                               "services/specs/shop/web": stored("Service", "web", **service)})
        self.delete_namespace("persistentvolumeclaims", "services/specs")
        self.store({"services/specs/other/later": stored("Service", "later", **service)})
        self.says(RESTORE, 6, '"/registry/services/specs/other/later" has the address 10.96.0.7')
        self.says(f"{RESTORE} --skip-conflicts", 0, 'the volume "disk" of "/registry/persistentvolumeclaims/shop/data" is gone')
        self.assertEqual(self.value("services/specs/shop/web"), "")

    def test_a_namespace_or_volume_that_is_gone_or_going_is_named(self):
        def preview(objects):
            self.store(objects)
            return self.sh("kvctl revert --object pvc/shop/data --dry-run 2>&1 || true")

        def volume(claim="claim", policy="Retain", **metadata):
            return {"persistentvolumes/disk": stored("PersistentVolume", "disk", metadata=metadata, spec={"claimRef": {"uid": claim}, "persistentVolumeReclaimPolicy": policy})}

        terminating = {"deletionTimestamp": "2026-03-10T12:00:00Z"}
        self.store({"persistentvolumeclaims/shop/data": stored("PersistentVolumeClaim", "claim", spec={"volumeName": "disk"})})
        self.sh("kvctl del /registry/persistentvolumeclaims/shop/data")
        self.assertIn('the namespace "shop" is deleted or terminating', preview(volume()))
        self.assertNotRegex(preview({"namespaces/shop": stored("Namespace", "shop")}), 'the namespace "shop"|the volume "disk"')
        for objects, caveat in ((volume(**terminating), "is being deleted"), (volume(claim="other"), "belongs to another claim now"),
                                (volume(policy="Delete"), "is released with the reclaim policy Delete"),
                                ({"namespaces/shop": stored("Namespace", "shop", metadata=terminating)}, 'the namespace "shop" is deleted or terminating')):
            self.assertIn(caveat, preview(objects))

    def test_an_interrupted_restore_goes_on_with_a_revision_for_each_object(self):
        count = 1500
        self.create_namespace({f"configmaps/shop/c{number}": stored("ConfigMap", f"c{number}") for number in range(count)})
        self.delete_namespace("configmaps")
        watch = self.watch({"create_request": {"key": "AA==", "range_end": "AA=="}}, node="m1")
        next(watch)
        restore = self.background("restore", RESTORE)
        next(watch)
        restore.send_signal(signal.SIGKILL)
        wait_for(lambda: restore.poll() is not None, self.logs)
        self.sh(RESTORE)
        [namespace], objects = self.revisions("namespaces/shop"), self.revisions("configmaps/shop/")
        self.assertEqual(sorted(objects), list(range(namespace + 1, namespace + 1 + count)))

    def test_a_revert_of_everything_leaves_a_lease_to_its_holder(self):
        def lease(holder):
            return {"leases/kube-system/kube-controller-manager": stored("Lease", "lease", "coordination.k8s.io/v1", spec={"holderIdentity": holder})}

        self.store({**lease("former"), "configmaps/shop/a": stored("ConfigMap", "a", data={"v": "old"})})
        before = self.revision()
        self.store({**lease("present"), "configmaps/shop/a": stored("ConfigMap", "a", data={"v": "new"})})
        self.says(f"kvctl revert --prefix /registry/ --rev {before} --yes", 0, "1 key of Leases")
        self.assertIn("present", self.value("leases/kube-system/kube-controller-manager"))
        self.assertIn("old", self.value("configmaps/shop/a"))

    def test_an_unknown_deletion_tells_how_far_the_history_reaches(self):
        self.create_namespace({})
        self.compact()
        self.says(RESTORE, 4, "--from FILE. The history on disk begins at 20")

    def test_a_backup_gives_the_namespace_as_it_was_then(self):
        self.create_namespace({"configmaps/shop/a": stored("ConfigMap", "first")}, uid="first")
        self.sh("kvctl del /registry/configmaps/shop/a; kvctl del /registry/namespaces/shop")
        self.create_namespace({"configmaps/shop/a": stored("ConfigMap", "second")})
        self.sh("kvctl snapshot save nightly.kvb")
        self.delete_namespace("configmaps")
        self.sh(f"{RESTORE} --from <(cat nightly.kvb)")
        self.assertIn("second", self.value("configmaps/shop/a"))

    def test_a_converted_snapshot_is_as_old_as_its_file(self):
        self.sh("kvctl put a old")
        self.ctl("m1", "snapshot save old.db")
        os.utime(self.dir / "old.db", (time.time() - 3.5 * 86400,) * 2)
        self.sh("kvctl put a new; kvctl snapshot convert old.db old.kvb")
        self.assertRegex(self.sh("kvctl revert a --from old.kvb --dry-run 2>&1"), r"^~.*\n.*in a snapshot of etcd, taken no later than .*\(3d12h ago")

    def test_no_preview_shows_a_secret_unasked(self):
        def secrets(password):
            return {"secrets/shop/json": stored("Secret", "json", data={"pw": password}),
                    "secrets/shop/yaml": f"apiVersion: v1\ndata:\n  pw: {password}\nkind: Secret\nmetadata:\n  uid: yaml\n"}

        self.store(secrets("hunter1"))
        revert = f"kvctl revert --prefix /registry/ --rev {self.revision()}"
        self.store(secrets("hunter2"))
        for flags in ("--dry-run", "--dry-run -w json --text", ""):
            said = self.sh(f"{revert} {flags} 2>&1 | cat || true")
            self.assertEqual(("shop/json" in said, "shop/yaml" in said, "hunter" in said), (True, True, False), said)
        self.assertIn("hunter1", self.sh(f"{revert} --dry-run --show-secrets"))
