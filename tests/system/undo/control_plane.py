"""Three members under kube-apiserver and the controller manager, on emulated hosts.

kubectl, kvctl, CoreDNS and the browser run on another host, with kubeadm's client certificate for etcd.
"""
import json
import re
import socket
import struct
import time

from etcd_member.kubeadm_test import HOSTS, KubeadmCase
from etcd_member.kubernetes import conda_program, kubernetes_program
from harness.certificates import issue_authority
from harness.cluster import wait_for
from manual.pages import SOURCE

COMPACTION_SECONDS = 300  # kube-apiserver's default
DEFINITION = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "carts.example.com"},
              "spec": {"group": "example.com", "scope": "Namespaced", "names": {"plural": "carts", "kind": "Cart"},
                       "versions": [{"name": "v1", "served": True, "storage": True, "subresources": {"status": {}},
                                     "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}


def manuals_command(start):
    return re.search(rf"(?m)^ *\$ ({start}.*)$", (SOURCE / "deploy/UNDO.md").read_text(encoding="utf-8"))[1]


def manifest(api_version, kind, name, **fields):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **fields.pop("metadata", {})}, **fields}


class ControlPlaneCase(KubeadmCase):
    controller_flags = ""

    @classmethod
    def setUpClass(cls):
        """The emulated hosts have no way out, so the programs are fetched first."""
        super().setUpClass()
        cls.helm = conda_program("helm", "kubernetes-helm")
        kubernetes_program("kubectl")
        conda_program("coredns")

    def setUp(self):
        super().setUp()
        self.manager = kubernetes_program("kube-controller-manager")
        (self.dir / "bin/kubectl").symlink_to(kubernetes_program("kubectl"))
        (self.dir / "bin/helm").symlink_to(self.helm)
        self.start_members()
        issue_authority(self, "ca")
        self.start_apiserver(1)
        self.env["KUBECONFIG"] = str(self.dir / "kubeconfig")
        self.sh("kubectl config set-cluster test --server https://10.0.0.1:6443 --certificate-authority ca.crt; "
                "kubectl config set-credentials admin --token token; "
                "kubectl config set-context test --cluster test --user admin; kubectl config use-context test")
        self.kubectl("create", [DEFINITION])
        self.start_controllers()
        self.sh("mkdir pki pki/etcd; cp cp1/pki/apiserver-etcd-client.* pki; cp cp1/pki/etcd/ca.crt pki/etcd")
        self.env |= dict(setting.split("=") for setting in manuals_command("export").split()[1:])

    def start_controllers(self):
        self.background("controllers", self.on(1, f"{self.manager} --kubeconfig kubeconfig --secure-port 0 --kube-api-qps 500 --kube-api-burst 500 "
                                                  f"--root-ca-file ca.crt --service-account-private-key-file api.key {self.controller_flags}"))

    def start_scheduler(self):
        self.background("scheduler", self.on(1, f"{kubernetes_program('kube-scheduler')} --kubeconfig kubeconfig --secure-port 0"))

    def kubectl(self, command, objects):
        self.sh(f"kubectl {command} -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}).encode())

    def get(self, what):
        return json.loads(self.sh(f"kubectl get {what} -o json"))

    def objects(self, namespace, kinds):
        return {f"{item['kind']}/{item['metadata']['name']}": item for item in self.get(f"-n {namespace} {kinds}")["items"]}

    def actions(self, flags=""):
        return json.loads(self.sh(f"kvctl changes --by action -w json {flags}"))

    def compact(self, by_apiserver=False):
        """Leaves the latest revision to the API server's watches, as its own compaction does."""
        revision = self.revision()
        if by_apiserver:
            deadline = time.monotonic() + 3 * COMPACTION_SECONDS
            while b"compacted" not in self.attempt(f"etcdctl --endpoints https://10.0.0.1:2379 get none --rev {revision}").stderr:
                self.assertLess(time.monotonic(), deadline)
                time.sleep(5)
        else:
            wait_for(lambda: self.revision() > revision + 3, self.logs)
            self.sh(f"kvctl compact {revision + 1}")

    def restart_members(self):
        for host in HOSTS:
            self.stop(f"cp{host}")
            self.start_pod(host)

    def leadership(self):
        spec = self.get("-n kube-system lease kube-controller-manager")["spec"]
        return spec["holderIdentity"], spec["leaseTransitions"]

    def start_dns(self):
        self.dns_port = self.reserve_member_ports("dns", 1)
        (self.dir / "Corefile").write_text(f".:{self.dns_port} {{\n bind 127.0.0.1\n kubernetes cluster.local {{\n kubeconfig kubeconfig test\n }}\n}}\n")
        self.background("dns", f"{conda_program('coredns')} -conf Corefile")
        wait_for(lambda: self.resolve("kubernetes.default"), self.logs)

    def resolve(self, service):
        """Returns the address, or None."""
        name = b"".join(bytes([len(label)]) + label for label in f"{service}.svc.cluster.local.".encode().split(b"."))
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(1)
            client.sendto(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + name + struct.pack(">2H", 1, 1), ("127.0.0.1", self.dns_port))
            try:
                reply = client.recv(512)
            except TimeoutError:
                return None
        return socket.inet_ntoa(reply[-4:]) if struct.unpack_from(">H", reply, 6)[0] else None
