"""The whole promise: after the undo of a row of `kvctl changes`, each object is as it was, or the output has named it.

The mistakes are random, amid busy objects and other people's work. KVBUS_TEST_MISTAKES sets their number, and KVBUS_TEST_SEED their seed.
By default, each sort of mistake is made once.
"""
import json
import os
import random
import ssl
import threading
import time
import urllib.request
from collections import Counter
from contextlib import suppress

from harness.cluster import wait_for
from undo import company
from undo.company import RELEASES, SHOPS, TENANT_NAMESPACES
from undo.control_plane import ControlPlaneCase, manifest, manuals_command

MISTAKES, SEED = int(os.environ.get("KVBUS_TEST_MISTAKES", 0)), int(os.environ.get("KVBUS_TEST_SEED", 1))
SERVERS_ANNOTATIONS = ("deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation")
BUSY_NAMESPACES = ("kube-system", *SHOPS, "ops")
TEARDOWN_PAUSE_SECONDS = 5  # deploy/UNDO.md


def without_servers_fields(item):
    metadata = {field: value for field, value in item["metadata"].items() if field not in ("resourceVersion", "generation", "managedFields")}
    metadata["annotations"] = {name: value for name, value in metadata.get("annotations", {}).items() if name not in SERVERS_ANNOTATIONS}
    if metadata["name"] == "kube-root-ca.crt":  # The controller manager creates a deleted one again, and the undo leaves that alone.
        del metadata["uid"], metadata["creationTimestamp"]
    return {**item, "metadata": metadata, "status": item.get("status", {}).get("phase")}


def differences(expected, actual):
    return {name: (expected.get(name), actual.get(name)) for name in expected.keys() | actual.keys() if expected.get(name) != actual.get(name)}


class BusyObjects(threading.Thread):
    """As the cluster autoscaler does, it keeps writing a ConfigMap, here one in each of several namespaces."""

    def __init__(self, ca_file):
        super().__init__()
        self.context, self.is_stopped = ssl.create_default_context(cafile=ca_file), threading.Event()
        self.context.verify_flags &= ~ssl.VERIFY_X509_STRICT

    def run(self):
        while not self.is_stopped.wait(0.1):
            namespace = random.choice(BUSY_NAMESPACES)
            request = urllib.request.Request(f"https://10.0.0.1:6443/api/v1/namespaces/{namespace}/configmaps/busy?fieldManager=autoscaler", method="PATCH",
                                             data=json.dumps({"data": {"probe": str(time.time())}}).encode(),
                                             headers={"Authorization": "Bearer token", "Content-Type": "application/merge-patch+json"})
            with suppress(OSError):  # A mistake has deleted the object.
                urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.context)).open(request, timeout=10).close()


class Mistakes(ControlPlaneCase):
    controller_flags = "--controllers=*,-node-lifecycle-controller --pvclaimbinder-sync-period=1s"

    def setUp(self):
        super().setUp()
        self.dice = random.Random(SEED)
        self.start_scheduler()
        company.build(self)
        self.sh("kubectl wait pvc -A --all --for jsonpath={.status.phase}=Bound")
        self.sh("".join(f"kubectl -n {namespace} create configmap busy --from-literal probe=0;" for namespace in BUSY_NAMESPACES))
        busy = BusyObjects(self.dir / "ca.crt")
        busy.start()
        self.addCleanup(busy.join)
        self.addCleanup(busy.is_stopped.set)

    def state(self):
        """Controllers name their Pods at random, so those count by image."""
        items = self.get(f"-A {company.KINDS}")["items"]
        for kind in company.CUSTOM_KINDS:
            if (done := self.attempt(f"kubectl get --raw /apis/example.com/v1/{kind}")).returncode == 0:
                items += json.loads(done.stdout)["items"]
        state = Counter()
        for item in items:
            metadata = item["metadata"]
            if item["kind"] == "Pod":
                state["Pod", metadata["namespace"], item["spec"]["containers"][0]["image"], item["spec"].get("nodeName")] += 1
            else:
                state[item["kind"], metadata.get("namespace"), metadata["name"]] = metadata["uid"] if metadata["name"] == "busy" else without_servers_fields(item)
        return dict(state)

    def settled_state(self):
        def is_settled():
            states.append(self.state())
            terminating = [each for each in states[-1].values() if isinstance(each, dict) and "deletionTimestamp" in each["metadata"]]
            time.sleep(0.5)  # Settled means that nothing changes for this long.
            return len(states) > 1 and states[-1] == states[-2] and not terminating

        states = []
        wait_for(is_settled, lambda: str(differences(*states[-2:])))
        return states[-1]

    def some_shop(self):
        return self.dice.choice(SHOPS)

    def some_release(self):
        return self.dice.choice(list(RELEASES.items()))

    def mistake_delete_namespaces(self):
        self.sh(f"kubectl delete namespace {' '.join(self.dice.sample([*SHOPS, *TENANT_NAMESPACES, *RELEASES.values()], self.dice.randint(1, 2)))}")

    def mistake_delete_the_tenant(self):
        self.sh(f"kubectl delete tenant acme --cascade={self.dice.choice(['background', 'foreground', 'orphan'])}")

    def mistake_delete_a_definition(self):
        self.sh(f"kubectl delete crd {self.dice.choice(company.CUSTOM_KINDS)}.example.com")

    def mistake_delete_a_workload(self):
        what = self.dice.choice(["deployment/web", "statefulset/db", "daemonset/agent", "cart/first", "cronjob/report"])
        self.sh(f"kubectl -n {self.some_shop()} delete {what} --cascade={self.dice.choice(['background', 'foreground', 'orphan'])}")

    def mistake_delete_all_of_some_kinds(self):
        kinds = self.dice.sample(["deploy", "svc", "secret", "cm", "pvc", "rolebinding", "netpol", "sa", "quota"], self.dice.randint(1, 3))
        self.sh(f"kubectl -n {self.some_shop()} delete {','.join(kinds)} --all")

    def mistake_delete_manifests(self):
        namespace = self.some_shop()
        self.kubectl(f"-n {namespace} delete", company.shop(namespace)[self.dice.randrange(15):])

    def mistake_tear_down_a_namespace(self):
        namespace = self.some_shop()
        self.kubectl(f"-n {namespace} delete", company.shop(namespace))
        self.sh(f"sleep {self.dice.randint(0, 2)}; kubectl delete namespace {namespace}")

    def mistake_uninstall_a_release(self):
        release, namespace = self.some_release()
        self.sh(f"helm uninstall {release} -n {namespace} {self.dice.choice(['', '--keep-history', f'; kubectl delete namespace {namespace}'])}")

    def mistake_upgrade_a_release(self):
        release, namespace = self.some_release()
        self.sh(f"helm upgrade {release} ./{release}-2 -n {namespace}")

    def mistake_install_a_release(self):
        self.sh("helm install surplus ./surplus-1 -n ops")

    def mistake_apply_bad_manifests(self):
        namespace = self.some_shop()
        objects = [*company.shop(namespace, 2), company.deny_all(), company.binding("ClusterRoleBinding", "admin", "ClusterRole", "cluster-admin", namespace)]
        self.kubectl(f"-n {namespace} apply", self.dice.sample(objects, self.dice.randint(5, len(objects))))

    def mistake_change_one_object(self):
        command = self.dice.choice(["scale deployment web --replicas 0", "set image deployment/web main=registry.invalid/web:bad", "label cart first tier=wrong",
                                    "create quota none --hard pods=0", """patch service web -p '{"spec":{"selector":{"app":"none"}}}'"""])
        self.sh(f"kubectl -n {self.some_shop()} {command}")

    def rare_mistake_apply_a_claim(self):
        """A claim has a finalizer, so its deletion is left to kubectl."""
        claim = manifest("v1", "PersistentVolumeClaim", "surplus", spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})
        self.kubectl(f"-n {self.some_shop()} apply", [claim, company.deny_all()])

    def work_elsewhere(self, number):
        self.kubectl("-n other apply", [manifest("v1", "ConfigMap", "work", data={"round": str(number)}), manifest("v1", "Secret", f"work{number}")])
        self.sh(f"kubectl -n other delete secret work{number - 1} --ignore-not-found")

    def undo_one_mistake(self, number, make_mistake):
        """Returns whether nothing was left out."""
        self.sh(f"kubectl -n {self.some_shop()} annotate configmap settings round={number} --overwrite")
        expected, before = self.settled_state(), self.revision()
        make_mistake()
        after = self.revision()
        time.sleep(1)  # Without a pause, nothing tells two users of kubectl apart.
        self.work_elsewhere(number)
        broken = self.settled_state()
        expected = {name: each for name, each in expected.items() if name[1] != "other"} | {name: each for name, each in broken.items() if name[1] == "other"}
        self.assertTrue(differences(expected, broken))
        if self.dice.random() < 0.3:
            self.compact()

        rows = [row for row in self.actions("--limit 20") if before < row["revision"] <= after and row["manager"] != "autoscaler"]
        self.assertTrue(rows, self.sh("kvctl changes"))
        done = self.attempt(manuals_command("kvctl revert --action").replace("4711", f"{rows[-1]['revision']} --yes"))
        said = (done.stdout + done.stderr).decode()
        closing_line = done.stderr.decode().splitlines()[-1]
        is_complete = not closing_line.startswith(("Left out", "Not as before"))
        print(f"{number}: {make_mistake.__name__}: {len(rows)} row, {list(rows[-1].values())[2:]}, {done.stdout.decode().splitlines()[-1:]}", closing_line * (not is_complete), flush=True)
        self.assertIn(done.returncode, (0,) if is_complete else (0, 6), said)
        self.assertNotIn("configmaps/kube-system/busy", done.stdout.decode())

        def unnamed():
            return {name: each for name, each in differences(expected, self.state()).items() if is_complete or f"/{name[2]}" not in closing_line}

        wait_for(lambda: not unnamed(), lambda: f"{unnamed()}\n{rows}\n{said}")
        self.settled_state()
        self.assertEqual(unnamed(), {}, said)
        if "surplus" in self.sh("kubectl delete pvc -A --field-selector metadata.name=surplus"):
            time.sleep(TEARDOWN_PAUSE_SECONDS)  # Otherwise this deletion is part of a teardown that follows.
        return is_complete

    def test_each_mistake_is_undone_by_its_row(self):
        self.assertGreaterEqual(len({name[0] for name in self.settled_state()}), 25)
        common = [getattr(self, name) for name in dir(self) if name.startswith("mistake_")]
        mistakes = self.dice.choices([*common, self.rare_mistake_apply_a_claim], [3] * len(common) + [1], k=MISTAKES) or [*common, self.rare_mistake_apply_a_claim]
        complete = sum(self.undo_one_mistake(number, mistake) for number, mistake in enumerate(mistakes, 1))
        print(f"{len(mistakes)} of {len(mistakes)} mistakes undone, {complete} with nothing left out")
        self.assertGreaterEqual(complete, 0.9 * len(mistakes))
        self.assertEqual({(each["name"], each["status"], each["revision"]) for each in json.loads(self.sh("helm list -A -o json"))},
                         {(release, "deployed", "1") for release in RELEASES})
