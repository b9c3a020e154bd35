"""Three members run from kubeadm's manifests and certificates, each on an emulated host. There is no kubelet."""
import json
import os
import re
import socket
import unittest

import yaml

from etcd_api.fixture import EtcdCase
from etcd_member.fixture import KVBUS_ETCD, READY
from etcd_member.kubernetes import apiserver_command, kubernetes_program
from harness.certificates import issue_authority, issue_host
from harness.cluster import PATIENCE, wait_for
from security.namespaces import Namespaces, can_make_namespaces

HOSTS = (1, 2, 3)
PROBES = ("startupProbe", "livenessProbe", "readinessProbe")


@unittest.skipUnless(os.geteuid() == 0 and can_make_namespaces(), "emulated hosts need root and network namespaces")
class KubeadmCase(EtcdCase):
    service_range = "10.96.0.0/24"

    def setUp(self):
        super().setUp()
        self.needs_etcd()
        self.kubeadm = kubernetes_program("kubeadm")  # Its package also has kube-apiserver.
        self.network = self.enterContext(Namespaces(len(HOSTS)))
        (self.dir / "bin").mkdir()
        (self.dir / "bin/etcd").symlink_to(KVBUS_ETCD)
        self.env["PATH"] = f"{self.dir}/bin:{self.env['PATH']}"
        self.containers = {}

    def on(self, host, command):
        return " ".join([*self.network.on(host), command])

    def ctl(self, host, command, client="cp1/pki/apiserver-etcd-client"):
        return (f"etcdctl --endpoints https://10.0.0.{host}:2379 --cacert cp1/pki/etcd/ca.crt --cert {client}.crt --key {client}.key "
                f"--dial-timeout 5s {command}")

    def prepare(self, host):
        """Runs kubeadm's phases, and returns the container of the manifest."""
        home = self.dir / f"cp{host}"
        (home / "pki/etcd").mkdir(parents=True)
        version = self.sh(f"{self.kubeadm} version -o short").strip()
        (home / "kubeadm.yml").write_text(yaml.safe_dump_all([
            {"apiVersion": "kubeadm.k8s.io/v1beta4", "kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": f"10.0.0.{host}"},
             "nodeRegistration": {"name": f"cp{host}", "criSocket": f"unix://{home}/no-runtime"}},
            {"apiVersion": "kubeadm.k8s.io/v1beta4", "kind": "ClusterConfiguration", "kubernetesVersion": version,
             "certificatesDir": f"{home}/pki", "etcd": {"local": {"dataDir": f"{home}/data"}}}]))
        if host > 1:
            self.sh(f"cp cp1/pki/etcd/ca.* {home}/pki/etcd")
        phases = [f"certs {name}" for name in ("etcd-ca", "etcd-server", "etcd-peer", "etcd-healthcheck-client", "apiserver-etcd-client")]
        # kubeadm always writes the manifest below /etc/kubernetes.
        script = (f"mkdir {home}/upper {home}/work; mount -t overlay overlay -o lowerdir=/etc,upperdir={home}/upper,workdir={home}/work /etc;" +
                  "".join(f"{self.kubeadm} init phase {phase} --config {home}/kubeadm.yml;" for phase in (*phases, "etcd local")))
        self.sh(self.on(host, f"unshare --mount sh -ec '{script}'"))
        return yaml.safe_load((home / "upper/kubernetes/manifests/etcd.yaml").read_text())["spec"]["containers"][0]

    def start_pod(self, host, wait=True):
        self.spawn(f"cp{host}", [*self.network.on(host), *self.containers[host]["command"]], READY * wait, is_member=True)

    def passes(self, host, probe):
        container = self.containers[host]
        get = container[probe]["httpGet"]
        port = next((each["containerPort"] for each in container.get("ports", ()) if each["name"] == get["port"]), get["port"])
        return self.attempt(self.on(host, f"curl -fs '{get['scheme']}://{get['host']}:{port}{get['path']}'")).returncode == 0

    def join(self, host):
        """As `kubeadm join` does: add a learner, put the members of the reply into the manifest, start it, and promote it."""
        added = json.loads(self.sh(self.ctl(1, f"member add cp{host} --learner --peer-urls https://10.0.0.{host}:2380 -w json")))
        members = ",".join(f"{member.get('name', f'cp{host}')}={member['peerURLs'][0]}" for member in added["members"])
        command = self.containers[host]["command"]
        command[:] = [*(word for word in command if not word.startswith("--initial-cluster=")),
                      f"--initial-cluster={members}", "--initial-cluster-state=existing"]
        self.start_pod(host, wait=False)
        self.eventually(self.ctl(1, f"member promote {added['member']['ID']:x}"))

    def start_members(self):
        self.containers = {host: self.prepare(host) for host in HOSTS}
        print(" ".join(self.containers[1]["command"]))
        self.start_pod(1)
        self.join(2)
        self.join(3)
        wait_for(lambda: all(self.passes(host, probe) for host in HOSTS for probe in PROBES), self.logs)

    def start_apiserver(self, host=None):
        """On that host, or else beside the test. Returns a curl command that lacks only the path."""
        address = f"10.0.0.{host or 254}"
        issue_host(self, "api", hosts=f"IP:{address}")
        command = apiserver_command(self, ",".join(f"https://10.0.0.{each}:2379" for each in HOSTS), "api", self.service_range)
        self.background("apiserver", f"{self.on(host, command) if host else command} "
                        "--etcd-cafile cp1/pki/etcd/ca.crt --etcd-certfile cp1/pki/apiserver-etcd-client.crt "
                        f"--etcd-keyfile cp1/pki/apiserver-etcd-client.key --bind-address {address} --advertise-address {address}")
        api = f"curl -fs --cacert ca.crt -H 'Authorization: Bearer token' -H 'Content-Type: application/json' https://{address}:6443"
        self.eventually(f"{api}/readyz && {api}/api/v1/namespaces/default")
        return api


class Kubeadm(KubeadmCase):
    def test_three_members_serve_kubernetes_and_no_stranger(self):
        self.start_members()
        members = json.loads(self.sh(self.ctl(3, "member list -w json")))["members"]
        self.assertEqual([(member["name"], member["peerURLs"], member["clientURLs"], member.get("isLearner")) for member in members],
                         [(f"cp{host}", [f"https://10.0.0.{host}:2380"], [f"https://10.0.0.{host}:2379"], None) for host in HOSTS])
        self.keep_strangers_out()
        self.serve_an_apiserver()

    def keep_strangers_out(self):
        issue_authority(self, "ca", common_name="etcd-ca")
        issue_host(self, "foreign", hosts="IP:10.0.0.254", common_name="kube-apiserver-etcd-client")
        for host in HOSTS:
            self.assertEqual(sorted(re.findall(r"(\S+:\d+) ", self.sh(self.on(host, "ss -Hltun")))),
                             [f"10.0.0.{host}:2379", f"10.0.0.{host}:2380", "127.0.0.1:2379", "127.0.0.1:2381"])
            self.assertNotEqual(self.attempt(self.ctl(host, "--command-timeout 1s member list", client="foreign")).returncode, 0)
            for port in (2379, 2380):
                for certificate in ("", "-cert foreign.crt -key foreign.key"):
                    done = self.attempt(f"openssl s_client -quiet -connect 10.0.0.{host}:{port} {certificate}", b"kvbus joiner\n")
                    self.assertEqual((done.stdout, b"alert" in done.stderr), (b"", True), done)
                with socket.create_connection((f"10.0.0.{host}", port), PATIENCE) as plain:
                    plain.sendall(b"\xff" + bytes(8) + b"\x7f\x03\x01NULL")  # ZeroMQ's greeting
                    self.assertIn(plain.recv(1), (b"", b"\x15"))  # nothing, or a TLS alert
            self.assertIn("Not Found", self.sh(self.on(host, "curl -s 127.0.0.1:2381/v3/kv/range -d '{\"key\":\"YQ==\"}'")))

    def serve_an_apiserver(self):
        api = self.start_apiserver()
        maps = f"{api}/api/v1/namespaces/default/configmaps"
        for host in HOSTS:
            self.kill(f"cp{host}")
            self.eventually(f"""{maps} -d '{{"metadata":{{"name":"without-{host}"}}}}' || {maps}/without-{host}""")
            self.start_pod(host)
        self.assertEqual([item["metadata"]["name"] for item in json.loads(self.sh(maps))["items"]], [f"without-{host}" for host in HOSTS])
