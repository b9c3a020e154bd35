"""Each exception and boundary of the checks that precede an undo of Kubernetes objects. No API server runs."""
from undo.actions_test import TERMINATING, ActionsCase
from undo.objects_test import DEFINITION, definition, owned_by, stored

LEASE = "leases/kube-system/kube-controller-manager"
ENCRYPTED = "k8s:enc:aescbc:v1:key1:data"


def volume(uid, **spec):
    return stored("PersistentVolume", uid, spec=spec)


def dependent(uid, *owners, **metadata):
    return stored("Cart", uid, metadata={"ownerReferences": [{"kind": "Cart", "name": owner, "uid": owner} for owner in owners], **metadata})


class ChecksCase(ActionsCase):
    def preview(self, wanted, present, flags=""):
        """Returns the preview of a revert of everything from the objects `present` to `wanted`. Equal objects are not written again."""
        def replace(old, new):
            lines = [f"del /registry/{key}" for key in old.keys() - new.keys()]
            if lines:
                self.sh("kvctl txn", ("\n" + "\n".join(lines) + "\n\n\n").encode())
            if changed := dict(new.items() - old.items()):
                self.store(changed)

        self.sh("kvctl del --prefix /registry/")
        namespace = {"namespaces/shop": stored("Namespace", "shop")}
        replace({}, namespace | wanted)
        before = self.revision()
        replace(namespace | wanted, namespace | present)
        return self.sh(f"kvctl revert --prefix /registry/ --rev {before} --dry-run {flags} 2>&1 || true")

    def check(self, text, *, appears=(), is_absent=()):
        """Each case has the arguments of `preview`."""
        for case in appears:
            self.assertRegex(self.preview(*case), text, case)
        for case in is_absent:
            said = self.preview(*case)
            self.assertRegex(said, "Restores|Changes|Deletes", case)
            self.assertNotRegex(said, text, case)


class Encryption(ChecksCase):
    def test_a_key_is_proven_only_by_a_present_object_of_the_same_resource(self):
        old, other_key = {"secrets/shop/a": ENCRYPTED}, {"secrets/ops/a": "k8s:enc:aescbc:v1:key2:data"}
        self.check("it is encrypted with aescbc:v1:key1",
                   appears=[(old, {}), (old | {"configmaps/shop/a": ENCRYPTED}, {"configmaps/shop/a": ENCRYPTED})],
                   is_absent=[(old | other_key, other_key, "--trust-keys"), (old | other_key | {"secrets/zoo/a": ENCRYPTED}, other_key | {"secrets/zoo/a": ENCRYPTED})])

    def test_a_plain_object_needs_one_plain_neighbour_or_no_encrypted_one(self):
        plain, mixed = {"secrets/shop/a": stored("Secret", "a")}, {"secrets/ops/a": ENCRYPTED, "secrets/ops/b": stored("Secret", "b")}
        self.check("it is not encrypted", is_absent=[(plain, {}), (plain | mixed, mixed)])


class Versions(ChecksCase):
    def test_the_definition_counts_as_it_will_be(self):
        cart, encrypted = {"example.com/carts/shop/a": stored("Cart", "a", "example.com/v1")}, {DEFINITION: ENCRYPTED}
        self.check("it is stored as", appears=[(definition("v2") | cart, {})],
                   is_absent=[(definition("v1") | cart, {}), (definition("v1") | cart, definition("v1")), (cart, {}), (encrypted | cart, encrypted),
                              (definition("v2") | {"example.com/carts/shop/a": ENCRYPTED}, definition("v2"), "--trust-keys")])


class Volumes(ChecksCase):
    def test_the_data_of_a_removed_volume_may_be_gone(self):
        def disk(policy, **metadata):
            return {"persistentvolumes/disk": stored("PersistentVolume", "disk", metadata=metadata, spec={"persistentVolumeReclaimPolicy": policy})}

        self.check("has the reclaim policy Delete", appears=[(disk("Delete"), {})],
                   is_absent=[(disk("Retain"), {}), (disk("Delete"), disk("Delete", **TERMINATING))])

    def test_a_claim_is_warned_of_only_for_what_has_become_of_its_volume(self):
        def claim(**metadata):
            return {"persistentvolumeclaims/shop/a": stored("PersistentVolumeClaim", "a", metadata=metadata, spec={"volumeName": "disk"})}

        unbound, encrypted = {"persistentvolumes/disk": volume("disk")}, {"persistentvolumes/disk": ENCRYPTED}
        deleting = {"persistentvolumes/disk": volume("disk", claimRef={"uid": "a"}, persistentVolumeReclaimPolicy="Delete")}
        self.check('the volume "', appears=[(claim(), {}), (claim() | deleting, deleting)],
                   is_absent=[(claim() | unbound, {}), (claim() | unbound, unbound), (claim() | encrypted, encrypted), (claim() | deleting, claim(**TERMINATING) | deleting),
                              ({"persistentvolumeclaims/shop/a": stored("PersistentVolumeClaim", "a")}, {})])

    def test_a_disk_may_stay_shared_but_not_go_to_a_second_volume(self):
        def on_disk(name, driver="d"):
            return {f"persistentvolumes/{name}": volume(name, csi={"driver": driver, "volumeHandle": "h"})}

        self.check("has the disk", is_absent=[(on_disk("a") | on_disk("b"), on_disk("b")), (on_disk("a") | on_disk("b"), {}), (on_disk("a"), on_disk("b"))])
        for driver, status in (("other", 0), ("d", 6)):
            self.preview(on_disk("a"), on_disk("b", driver))
            self.says("kvctl revert --object pv/a --dry-run --raw", status, "has the disk d/h" if status else "Restores 1 PersistentVolume")


class Allocations(ChecksCase):
    def test_raw_objects_keep_what_they_had(self):
        def holders(name):
            return {f"minions/{name}": stored("Node", name, spec={"podCIDRs": ["held"]}), f"pods/shop/{name}": stored("Pod", f"pod-{name}", status={"podIPs": ["held"]})}

        for flags, is_kept in (("", False), ("--raw", True)):
            self.preview(holders("old"), holders("new"))
            self.sh(f"for key in minions/old pods/shop/old; do kvctl revert --object $key --yes --skip-conflicts {flags}; done")
            self.assertEqual([("uid" in self.value(key), "held" in self.value(key)) for key in holders("old")], [(True, is_kept)] * 2)

    def test_an_undecoded_holder_is_named(self):
        service, encrypted = {"services/specs/shop/a": stored("Service", "a")}, {"services/specs/shop/b": ENCRYPTED}
        self.check("some objects of services/specs cannot be decoded", appears=[(service | encrypted, encrypted, "--trust-keys"), (encrypted, {}, "--trust-keys")],
                   is_absent=[(service, {}), (encrypted | {"secrets/shop/a": stored("Secret", "a")}, encrypted)])


class Namespaces(ChecksCase):
    def test_only_a_missing_object_needs_its_namespace(self):
        def secret(value):
            return {"secrets/other/a": stored("Secret", "a", data=value)}

        space, encrypted = {"namespaces/other": stored("Namespace", "other")}, {"namespaces/other": ENCRYPTED}
        self.check("is deleted or terminating", appears=[(secret(1), {})],
                   is_absent=[(secret(1), secret(2)), (secret(1) | space, {}), (secret(1) | encrypted, encrypted), ({"clusterroles/a": stored("ClusterRole", "a")}, {})])

    def test_a_running_controller_manager_matters_only_for_objects_that_come_back(self):
        def lease(holder):
            return {LEASE: stored("Lease", "lease", "coordination.k8s.io/v1", spec={"holderIdentity": holder, "leaseDurationSeconds": 3600})}

        def secret(value, **metadata):
            return {"secrets/shop/a": stored("Secret", "a", metadata=metadata, data=value)}

        self.check("the controller manager cp1 runs", appears=[(secret(1) | lease("cp1"), lease("cp1")), (secret(1) | lease("cp1"), secret(1, **TERMINATING) | lease("cp1"))])
        labelled = {"namespaces/shop": stored("Namespace", "shop", metadata={"labels": {"a": "b"}})}
        self.check("controller manager", is_absent=[(secret(1) | lease("cp1"), secret(2) | lease("cp1")), (secret(1) | lease(""), lease("")), (secret(1), labelled)])
        self.preview(lease(""), lease("") | {"namespaces/shop": stored("Namespace", "shop", metadata=TERMINATING)})
        self.says("kvctl revert --namespace shop --dry-run", 0, "Restores 1 Namespace")


class Owners(ChecksCase):
    def test_one_owner_that_may_exist_is_enough(self):
        one, owner, encrypted = {"carts/shop/a": dependent("a", "gone", "owner")}, {"carts/shop/owner": stored("Cart", "owner")}, {"boxes/shop/owner": ENCRYPTED}
        namesake, changed = {"carts/shop/owner": stored("Cart", "other")}, {"carts/shop/a": dependent("a", "gone", "owner", labels={"a": "b"})}
        self.check("its owner, the Cart",
                   appears=[(one, {}), (one | namesake, namesake), (one, {"carts/shop/a": dependent("a")}), (one, {"carts/shop/a": dependent("a", "gone", "owner", **TERMINATING)})],
                   is_absent=[(one | owner, owner), (one | owner, {}), (one | encrypted, encrypted), (one | encrypted, {}, "--trust-keys"), (one, changed), (one, {}, "--raw")])

    def test_the_dependents_of_an_ownerless_object_are_ownerless_unless_it_exists(self):
        chain = {"carts/shop/a": dependent("a", "gone"), "boxes/shop/b": dependent("b", "a")}
        self.check('its owner, the Cart "a"', appears=[(chain, {})], is_absent=[(chain, {"carts/shop/a": dependent("a")})])

    def test_an_adoption_counts_through_any_chain_of_owners(self):
        adopted, deleted = "adopted the older", "Deletes 1 Cart."
        for key, flags, expected in (("carts/shop/new", "", adopted), ("tenants/new", "", adopted), ("carts/other/new", "", deleted), ("carts/shop/new", "--raw", deleted)):
            self.preview({"carts/shop/old": dependent("old")}, {"carts/shop/old": dependent("old"), key: stored("Cart", "new")})
            created = self.revision()
            self.store({"boxes/shop/between": dependent("between", "new")})
            self.store({"carts/shop/old": dependent("old", "between")})
            self.assertIn(expected, self.sh(f"kvctl revert /registry/{key} --rev {created - 1} --dry-run {flags} 2>&1 || true"), (key, flags))

    def test_a_dependent_that_is_newer_or_is_deleted_too_is_no_adoption(self):
        self.create_namespace({})
        before = self.revision()
        self.store({"carts/shop/first": dependent("first")})
        self.store({"carts/shop/owner": stored("Cart", "owner")})
        self.store({"carts/shop/first": dependent("first", "owner")})
        self.says(f"kvctl revert --prefix /registry/ --rev {before} --dry-run", 0, "Deletes 2 Carts")
        self.delete("carts/shop/first")
        self.store({"carts/shop/first": dependent("first", "owner")})
        self.says(f"kvctl revert /registry/carts/shop/owner --rev {before} --dry-run", 0, "Deletes 1 Cart")


class Dependents(ActionsCase):
    def restored_with(self, key):
        return self.sh(f"kvctl revert --object {key} --dry-run 2>&1 || true")

    def test_nodes_and_custom_resources_outside_namespaces_may_own_pods(self):
        for key in ("minions/owner", "example.com/tenants/owner"):
            objects = {key: stored("Owner", key), "pods/shop/a": stored("Pod", "a", metadata=owned_by("Owner", key))}
            self.create_namespace(objects)
            self.delete(*objects)
            self.assertIn("Restores 1 Owner, 1 Pod.", self.restored_with(key))

    def test_a_cluster_role_may_own_objects_of_users(self):
        objects = {"clusterroles/a": stored("ClusterRole", "role"), "secrets/shop/a": stored("Secret", "a", metadata=owned_by("ClusterRole", "role"))}
        self.create_namespace(objects)
        self.delete(*objects)
        self.assertIn("Restores 1 ClusterRole, 1 Secret.", self.restored_with("clusterroles/a"))

    def test_an_owned_namespace_that_was_created_again_or_revived_gets_its_contents_back(self):
        owned = {"namespaces/shop": stored("Namespace", "shop", metadata=owned_by("Tenant", "acme"))}
        for interruption in (lambda: self.delete("namespaces/shop"), lambda: self.store({"namespaces/shop": stored("Namespace", "shop", metadata=TERMINATING)})):
            self.store({"example.com/tenants/acme": stored("Tenant", "acme"), **owned, "secrets/shop/a": stored("Secret", "a")})
            self.delete("example.com/tenants/acme")
            interruption()
            self.delete("secrets/shop/a")
            self.store(owned)
            self.assertIn("Restores 1 Secret, 1 Tenant.", self.restored_with("tenant/acme"))

    def test_a_claim_comes_back_only_if_its_own_pod_has_taken_it_along_since(self):
        def claim(name, *owner):
            return {f"persistentvolumeclaims/shop/data-db-{name}": stored("PersistentVolumeClaim", name, metadata=owner and owned_by(*owner))}

        self.create_namespace(claim("3", "Pod", "db-3"))
        for replicas in (4, 0):
            self.store({**claim("0"), **claim("1"), **claim("2"), **claim("3"), "statefulsets/shop/db": stored("StatefulSet", "db", "apps/v1", spec={"replicas": replicas})})
        scaled = self.revision()
        given = claim("0", "Pod", "db-0") | claim("1", "Pod", "backup") | claim("2", "Job", "db-2")
        self.store(given)
        self.delete(*given, *claim("3"))
        self.says(f"kvctl revert --action {scaled} --dry-run", 0, "Restores 1 PersistentVolumeClaim. Changes 1 StatefulSet.")

    def test_the_start_of_an_encrypted_namespaces_deletion_is_not_guessed(self):
        self.store({"namespaces/shop": ENCRYPTED, "namespaces/other": ENCRYPTED})
        intact = self.revision()
        self.delete("namespaces/shop")
        self.says("kvctl revert --namespace shop --dry-run", 3, "the start of its deletion is unknown")
        self.says(f"kvctl revert --namespace shop --rev {intact} --dry-run", 0, "Restores 1 Namespace.")
