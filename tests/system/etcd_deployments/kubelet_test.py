"""containerd and a real kubelet run the image kvbus-etcd from kubeadm's manifest, in a guest kernel. Needs root."""
import base64
import json
import os
import shlex
import subprocess
import unittest

import yaml

from etcd_api.fixture import EtcdCase
from etcd_deployments.kubelet_guest import CRI_SOCKET, SOURCE, Guest, GuestRoot, image_name, install
from etcd_member.kubernetes import kubernetes_program
from harness.cluster import BUILD

ETCD, KVBUS = ("localhost/etcd", "3.5.30-0"), ("localhost/kvbus", "3.6.0-kvbus")  # kubeadm chooses flags by the tag
ADDRESS = "10.0.0.1"
LIMIT_MIB = 192
PKI = "/etc/kubernetes/pki"
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
API = f"curl -fsS --cacert {PKI}/ca.crt --cert /admin.pem -H 'Content-Type: application/json' https://{ADDRESS}:6443"
MAPS = f"{API}/api/v1/namespaces/default/configmaps"
ETCD_CURL = f"curl -sS --cacert {PKI}/etcd/ca.crt --cert {PKI}/apiserver-etcd-client.crt --key {PKI}/apiserver-etcd-client.key"

KUBELET = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "staticPodPath": os.path.dirname(MANIFEST),
           "containerRuntimeEndpoint": CRI_SOCKET, "cgroupDriver": "cgroupfs", "enableServer": False,
           "address": "127.0.0.1", "readOnlyPort": 10255, "makeIPTablesUtilChains": False, "localStorageCapacityIsolation": False,
           "authentication": {"webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"}}


def container_of(pod):
    return pod["spec"]["containers"][0]


@unittest.skipUnless(os.geteuid() == 0, "kubeadm's --rootfs needs root")
class Kubelet(EtcdCase):
    def kubeadm(self, image, *phases):
        """Returns etcd's manifest, with a memory limit."""
        kubeadm, root = kubernetes_program("kubeadm"), self.root.path
        (root / "kubeadm.yml").write_text(yaml.safe_dump_all([
            {"apiVersion": "kubeadm.k8s.io/v1beta4", "kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": ADDRESS},
             "nodeRegistration": {"name": "cp1", "criSocket": CRI_SOCKET}},
            {"apiVersion": "kubeadm.k8s.io/v1beta4", "kind": "ClusterConfiguration", "kubernetesVersion": self.sh(f"{kubeadm} version -o short").strip(),
             "etcd": {"local": {"imageRepository": image[0], "imageTag": image[1]}}}]))
        for phase in (*phases, "etcd local"):
            self.sh(f"unshare --net {kubeadm} --rootfs {root} init phase {phase} --config /kubeadm.yml")
        pod = self.take_manifest("etcd")
        container_of(pod)["resources"]["limits"] = {"memory": f"{LIMIT_MIB}Mi"}
        return pod

    def take_manifest(self, name):
        path = self.root.path / f"etc/kubernetes/manifests/{name}.yaml"
        pod = yaml.safe_load(path.read_text())
        path.unlink()
        return pod

    def setUp(self):
        super().setUp()
        self.guest = guest = Guest(self)
        self.root = root = GuestRoot(self)
        subprocess.run([SOURCE / "tools/comparison/fetch_reference_etcd", BUILD / "reference-etcd"], check=True)
        root.add_image(image_name(*ETCD), BUILD / "reference-etcd/usr/bin/etcd", "etcd")
        root.add_kvbus_image(image_name(*KVBUS))
        self.etcd_pod = self.kubeadm(ETCD, "certs all", "kubeconfig super-admin", "control-plane apiserver")
        self.kvbus_pod = self.kubeadm(KVBUS)
        self.apiserver = shlex.join(container_of(self.take_manifest("kube-apiserver"))["command"])
        admin = yaml.safe_load((root.path / "etc/kubernetes/super-admin.conf").read_text())["users"][0]["user"]
        (root.path / "admin.pem").write_bytes(b"".join(base64.b64decode(admin[f"client-{part}-data"]) for part in ("certificate", "key")))
        (root.path / "kubelet.yml").write_text(yaml.safe_dump(KUBELET))
        for name in ("kubelet", "kube-apiserver"):
            install(kubernetes_program(name), root.path)
        guest.boot(root)
        guest.background("events", "ctr -n k8s.io events")
        guest.background("kubelet", f"kubelet --config /kubelet.yml --node-ip {ADDRESS}")

    def container(self):
        """Returns the kubelet's status of the only container, or nothing."""
        status, text = self.guest.attempt("curl -fs 127.0.0.1:10255/pods")
        pods = json.loads(text)["items"] or [] if status == 0 else []
        return next((each for pod in pods for each in pod["status"].get("containerStatuses", ())), {})

    def apply(self, what, pod):
        """Returns the id of the new container, once its probes pass."""
        former = self.container().get("containerID")
        self.guest.write(MANIFEST, yaml.safe_dump(pod))
        found = self.guest.wait_for(what, lambda: (each := self.container()).get("ready") and each["containerID"] != former and each)
        self.assertEqual((found["image"], found["restartCount"]), (container_of(pod)["image"], 0), self.guest.logs())
        return found["containerID"].removeprefix("containerd://")

    def add_map(self, *names):
        """The last name is new, and the others must exist. A list comes from the API server's watch."""
        self.guest.eventually(f"the object {names[-1]}", f"""{MAPS} -d '{{"metadata":{{"name":"{names[-1]}"}}}}' || {MAPS}/{names[-1]}""")
        self.guest.wait_for("the list", lambda: [each["metadata"]["name"] for each in json.loads(
            self.guest.sh(f"{MAPS}?resourceVersion=0"))["items"]] == sorted(names))
        for name in names:
            self.guest.sh(f"{MAPS}/{name}")

    def test_etcd_is_replaced_and_the_member_restarts_and_keeps_its_limit(self):
        guest = self.guest
        self.apply("etcd's pod", self.etcd_pod)
        guest.background("apiserver", self.apiserver)
        guest.eventually("the API server", f"{API}/readyz")
        self.add_map("in-etcd")

        container_of(self.etcd_pod)["image"] = image_name(*KVBUS)
        first = self.apply("the pod with another image", self.etcd_pod)
        guest.sh("test -f /var/lib/etcd/member/etcd/snap/db; ln $(grep -l 'takes over from etcd' /var/log/pods/*/etcd/0.log) /first.log")
        self.add_map("in-etcd", "taken-over")

        container_of(self.kvbus_pod)["command"].append("--max-txn-ops=256")
        second = self.apply("the pod of a changed manifest", self.kvbus_pod)
        self.assertIn("exporting revision", guest.sh("cat /first.log"))
        self.assertNotIn("is no backup", guest.sh("cat /first.log"))
        ends = [json.loads(line[line.index("{"):]) for line in guest.sh("grep /tasks/exit /var/log/events.log").splitlines()]
        self.assertEqual([end.get("exit_status", 0) for end in ends if end["id"] == first], [0])
        self.add_map("in-etcd", "taken-over", "restarted")
        self.fill_memory(second)

    def fill_memory(self, container):
        guest = self.guest
        cgroup = guest.sh(f"find /sys/fs/cgroup -name {container}").strip()
        self.assertEqual(int(guest.sh(f"cat {cgroup}/memory.max")), LIMIT_MIB << 20)
        refusal = guest.sh(f"""head -c 1200000 /dev/urandom | base64 -w0 >/tmp/value
            for number in $(seq 1000 {1000 + LIMIT_MIB}); do
                {{ printf '{{"key":"%s","value":"' $number; cat /tmp/value; printf '"}}'; }} >/tmp/body
                {ETCD_CURL} --data-binary @/tmp/body https://127.0.0.1:2379/v3/kv/put | grep 'space exceeded' && break
            done""")
        self.assertIn("database space exceeded", refusal)
        print(guest.sh(f"cd {cgroup}; grep -H . memory.peak memory.events; grep -E '^(anon|file) ' memory.stat"))
        self.assertIn("oom_kill 0", guest.sh(f"cat {cgroup}/memory.events"))
        guest.sh(f"{MAPS}/restarted")
        self.assertEqual((self.container()["containerID"], self.container()["restartCount"]), (f"containerd://{container}", 0))
