"""A real kube-apiserver starts on a member of 512 MiB whose history is at its quota."""
import json

from etcd_deployments.fixture import DeploymentCase
from etcd_member.kubernetes import apiserver_command, kubernetes_program
from large_replies.fixture import PODS, BudgetCase
from memory.etcd_load import Load, start

POD_COUNT, POD_BYTES, PODS_PER_TXN = 15_000, 10_000, 100
CURL = "curl -fsS --cacert ca.crt -H 'Authorization: Bearer token' https://127.0.0.1:6443"


def field(number, payload):
    size, length = len(payload), b""
    while size > 127:
        size, length = size >> 7, length + bytes([size & 127 | 128])
    return bytes([number << 3 | 2]) + length + bytes([size]) + payload


def stored_pod(number):
    """In Kubernetes' protobuf envelope. An annotation makes up the size."""
    name = b"web-%05d" % number
    metadata = field(1, name) + field(3, b"default") + field(12, field(1, b"filler") + field(2, b"x" * POD_BYTES))
    return dict(key=PODS + b"default/" + name, value=b"k8s\0" + field(1, field(1, b"v1") + field(2, b"Pod")) + field(2, field(1, metadata)))


class FullHistory(DeploymentCase, BudgetCase):
    needs_reference = False

    def setUp(self):
        kubernetes_program("kube-apiserver")  # before the network is cut off
        super().setUp()

    def test_kube_apiserver_lists_15000_pods(self):
        self.budget, self.env["KVD_MEMORY_BUDGET"] = 512, "512MiB"
        self.spawn("m1", ["etcd", "--data-dir=data", "--listen-metrics-urls=http://127.0.0.1:2381"], "ready to serve")
        self.ports["m1"] = 2379
        self.load = Load("127.0.0.1", 2379)
        self.addCleanup(self.load.client.channel.close)
        for first in range(0, POD_COUNT, PODS_PER_TXN):
            start(self.load.client, "Txn", success=[dict(request_put=stored_pod(first + each)) for each in range(PODS_PER_TXN)]).result()
        self.fill_history()
        self.background("apiserver", f"{apiserver_command(self, 'http://127.0.0.1:2379', 'tls')} --bind-address 127.0.0.1 "
                        "--advertise-address 10.0.0.254 --authorization-mode RBAC")
        self.eventually(f"{CURL}/readyz")
        self.eventually(f"{CURL}/api/v1/pods?resourceVersion=0 -o pods.json")  # Only its cache answers this request.
        self.assertEqual(len(json.loads((self.dir / "pods.json").read_text())["items"]), POD_COUNT)
        self.assert_within_budget()
