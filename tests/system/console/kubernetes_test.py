"""A deleted namespace comes back under a real kube-apiserver and controller manager, as deploy/KUBERNETES.md says.

The control plane runs on emulated hosts. kubectl, kvctl and the browser run on another one, with kubeadm's client certificate for etcd.
"""
import json
import re

from console.page import PageCase
from etcd_member.kubeadm_test import KubeadmCase
from etcd_member.kubernetes import kubernetes_program
from harness.cluster import wait_for
from manual.pages import SOURCE, sections_of

KINDS = "deployments,replicasets,pods,services,configmaps,secrets,serviceaccounts,carts"
DEFINITION = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "carts.example.com"},
              "spec": {"group": "example.com", "scope": "Namespaced", "names": {"plural": "carts", "kind": "Cart"},
                       "versions": [{"name": "v1", "served": True, "storage": True,
                                     "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}
CART = {"apiVersion": "example.com/v1", "kind": "Cart", "metadata": {"name": "first"}, "spec": {"items": 3}}


def manuals_command(start):
    return re.search(rf"(?m)^ +\$ ({start}.*)$", sections_of(SOURCE / "deploy/KUBERNETES.md")["restore-a-deleted-namespace"])[1]


def without_owned(objects):
    return {name: each for name, each in objects.items() if "ownerReferences" not in each["metadata"]}


class DeletedNamespace(KubeadmCase, PageCase):
    def setUp(self):
        super().setUp()
        self.manager = kubernetes_program("kube-controller-manager")
        (self.dir / "bin/kubectl").symlink_to(kubernetes_program("kubectl"))
        self.start_members()
        self.issue_authority("ca")
        self.start_apiserver(1)
        self.env["KUBECONFIG"] = str(self.dir / "kubeconfig")
        self.sh("kubectl config set-cluster test --server https://10.0.0.1:6443 --certificate-authority ca.crt; "
                "kubectl config set-credentials admin --token token; "
                "kubectl config set-context test --cluster test --user admin; kubectl config use-context test")
        self.sh("kubectl create -f -", json.dumps(DEFINITION).encode())
        self.start_controllers()
        self.sh("mkdir pki pki/etcd; cp cp1/pki/apiserver-etcd-client.* pki; cp cp1/pki/etcd/ca.crt pki/etcd")
        self.env |= dict(setting.split("=") for setting in manuals_command("export").split()[1:])
        for namespace in ("shop", "shop2"):
            self.fill(namespace)

    def start_controllers(self):
        self.background("controllers", self.on(1, f"{self.manager} --kubeconfig kubeconfig --secure-port 0 --leader-elect=false "
                                                  "--root-ca-file ca.crt --service-account-private-key-file api.key"))

    def fill(self, namespace):
        self.sh(f"kubectl create namespace {namespace}")
        for what in ("deployment web --image web.invalid/web --replicas 2", "deployment db --image web.invalid/db", "service clusterip web --tcp 80",
                     "configmap settings --from-literal colour=red", "secret generic login --from-literal password=hunter2"):
            self.sh(f"kubectl -n {namespace} create {what}")
        self.eventually(f"echo '{json.dumps(CART)}' | kubectl -n {namespace} create -f -")
        self.await_pods(namespace, 3)

    def objects(self, namespace):
        items = [*json.loads(self.sh(f"kubectl -n {namespace} get {KINDS} -o json"))["items"], json.loads(self.sh(f"kubectl get namespace {namespace} -o json"))]
        for item in items:
            del item["metadata"]["resourceVersion"]
        return {f"{item['kind']}/{item['metadata']['name']}": item for item in items}

    def await_pods(self, namespace, count):
        def is_settled():
            objects = self.objects(namespace)
            return ("ConfigMap/kube-root-ca.crt" in objects and sum(name.startswith("Pod/") for name in objects) == count and
                    all((each["status"].get("observedGeneration"), each["status"].get("replicas")) == (each["metadata"]["generation"], each["spec"]["replicas"])
                        for each in objects.values() if each["kind"] in ("Deployment", "ReplicaSet")))
        wait_for(is_settled, lambda: self.sh(f"kubectl -n {namespace} get {KINDS}") + self.logs())

    def await_garbage_collector(self):
        orphan = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {
            "name": "orphan", "ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "none", "uid": "none"}]}}
        self.sh("kubectl -n shop create -f -", json.dumps(orphan).encode())
        self.sh("kubectl -n shop wait --for delete configmap/orphan --timeout 60s")

    def assert_controllers_work(self, replicas):
        self.sh(f"kubectl -n shop scale deployment web --replicas {replicas}")
        self.await_pods("shop", replicas + 1)

    def test_it_comes_back(self):
        self.restore_in_the_console()
        self.restore_after_a_compaction_with_running_controllers()

    def restore_in_the_console(self):
        before = self.objects("shop")
        self.sh("kubectl delete namespace shop --wait=false; kubectl -n shop2 delete configmap settings; kubectl -n shop2 create configmap shop")
        self.sh("kubectl wait --for delete namespace/shop --timeout 60s")
        self.stop("controllers")
        self.open_page()
        self.choose("/", "registry/", "namespaces/")
        self.shows("#changes", "deleted/registry/namespaces/shop")
        self.screenshots("deleted-namespace")
        self.click("Restore namespace")
        self.shows("#dialog", "/registry/example.com/carts/shop/first")
        self.screenshots("restore-namespace")
        self.sh("kubectl -n shop2 label cart first changed=meanwhile")
        others = self.objects("shop2")
        self.confirm("Revert")
        self.shows("#notice", "Reverted")
        self.start_controllers()
        self.await_garbage_collector()
        self.assertEqual(self.objects("shop"), before)
        self.assertEqual(self.objects("shop2"), others)
        self.eventually(f"kubectl get ipaddress {before['Service/web']['spec']['clusterIP']}")
        self.assert_controllers_work(3)

    def restore_after_a_compaction_with_running_controllers(self):
        """The garbage collector may now replace owned objects, which changes their owners' status."""
        def lasting_parts():
            return {name: each | {"status": None} for name, each in without_owned(self.objects("shop")).items()}

        before, revert = lasting_parts(), manuals_command("kvctl revert")
        self.sh("etcdctl --endpoints $KVCTL_ENDPOINTS snapshot save earlier.db; kvctl snapshot convert earlier.db earlier.kvb")
        self.sh("kubectl delete namespace shop")
        self.sh(manuals_command("kvctl snapshot"))
        self.sh("kvctl compact $(kvctl get none -w json | jq .header.revision)")
        self.says(revert.partition(" --from")[0], 4, "--from FILE")
        self.assertIn("Deployment shop/web", self.sh(f"{revert.replace('rescue', 'earlier')} --dry-run"))
        said = self.sh(f"{revert} --dry-run 2>&1; {revert} --yes 2>&1")
        self.assertIn("Secret shop/login", said)
        self.assertNotRegex(said, "hunter2|Warning")
        self.await_garbage_collector()
        self.await_pods("shop", 4)
        self.assertEqual(lasting_parts(), before)
        self.assert_controllers_work(1)
