"""Whole runs of kubeadm init, join, upgrade and reset in two guest kernels, with the image kvbus-etcd in place of etcd's."""
import json
import time

import yaml

from etcd_api.fixture import EtcdCase
from etcd_deployments.kubelet_guest import CRI_SOCKET, Guest, GuestRoot, image_name, install
from etcd_member.kubernetes import kubernetes_program

REPOSITORY, FIRST_TAG, NEXT_TAG = "localhost/kvbus", "3.6.0-kvbus", "3.6.0-kvbus.2"
TOKEN, CERTIFICATE_KEY = "abcdef.0123456789abcdef", "ab" * 32
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
PKI = "/etc/kubernetes/pki/etcd"
ETCD_CURL = f"curl -fsS --cacert {PKI}/ca.crt --cert {PKI}/healthcheck-client.crt --key {PKI}/healthcheck-client.key https://127.0.0.1:2379"

# What kubeadm's drop-in for systemd does. At its normal priority, an emulated kubelet would starve the pods.
KUBELET_SERVICE = """renice 10 $$
while sleep 2; do
    [ -f /var/lib/kubelet/config.yaml ] || continue
    . /var/lib/kubelet/kubeadm-flags.env
    kubelet --housekeeping-interval 10m --bootstrap-kubeconfig /etc/kubernetes/bootstrap-kubelet.conf --kubeconfig /etc/kubernetes/kubelet.conf \\
        --config /var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS
done
"""
KUBELET = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "cgroupDriver": "cgroupfs",
           "makeIPTablesUtilChains": False, "localStorageCapacityIsolation": False}

# The guests have no systemd, no pod network and no DNS.
IGNORED_CHECKS = ["SystemVerification", "FileContent--proc-sys-net-ipv4-ip_forward", "CreateJob", "ControlPlaneNodesReady",
                  "CoreDNSUnsupportedPlugins", "CoreDNSMigration"]

# An emulated processor is too slow for the default timing. These settings give Kubernetes' programs more time and less work.
TIMEOUTS = dict.fromkeys(("controlPlaneComponentHealthCheck", "kubeletHealthCheck", "kubernetesAPICall", "etcdAPICall", "tlsBootstrap",
                          "discovery", "upgradeManifests"), "12m")
PATCHES = {"directory": "/patches"}
YIELDS_PROCESSOR = {"livenessProbe": None, "readinessProbe": None, "startupProbe": None, "resources": {"requests": {"cpu": "10m"}}}
SLOW_ELECTIONS = {"leader-elect-lease-duration": "600s", "leader-elect-renew-deadline": "500s", "leader-elect-retry-period": "60s"}
CONTROLLERS = {"controllers": "bootstrapsigner,csrapproving,csrsigning,clusterrole-aggregation"}


def document(kind, **fields):
    return {"apiVersion": "kubeadm.k8s.io/v1beta4", "kind": kind, **fields}


def extra_arguments(arguments):
    return {"extraArgs": [{"name": name, "value": value} for name, value in arguments.items()]}


def registration(guest):
    return {"name": guest.name, "criSocket": CRI_SOCKET, "imagePullPolicy": "Never", "ignorePreflightErrors": IGNORED_CHECKS,
            "kubeletExtraArgs": [{"name": "node-ip", "value": guest.address}]}


class KubeadmRuns(EtcdCase):
    def setUp(self):
        super().setUp()
        self.version = self.sh(f"{kubernetes_program('kubeadm')} version -o short").strip()
        self.maps = []
        root = GuestRoot(self)
        (root.path / "patches").mkdir()
        root.add_kvbus_image(image_name(REPOSITORY, FIRST_TAG))
        for name in ("kube-apiserver", "kube-controller-manager", "kube-scheduler"):
            root.add_image(f"localhost/{name}:{self.version}", kubernetes_program(name), name)
            (root.path / f"patches/{name}.yaml").write_text(yaml.safe_dump({"spec": {"containers": [{"name": name, **YIELDS_PROCESSOR}]}}))
        for name in ("kubeadm", "kubelet", "kubectl"):
            install(kubernetes_program(name), root.path)
        (root.path / "kubelet.service").write_text(KUBELET_SERVICE)
        self.first, self.second = self.guests = Guest(self, 1), Guest(self, 2)
        for guest in self.guests:
            guest.boot(root)
            guest.sh(f"ctr -n k8s.io images tag {image_name(REPOSITORY, FIRST_TAG)} {image_name(REPOSITORY, NEXT_TAG)}")
            guest.background("kubelet", "sh /kubelet.service")

    def init_configuration(self, tag):
        first = self.first
        return [document("InitConfiguration", localAPIEndpoint={"advertiseAddress": first.address}, nodeRegistration=registration(first),
                         bootstrapTokens=[{"token": TOKEN}], certificateKey=CERTIFICATE_KEY, timeouts=TIMEOUTS, patches=PATCHES),
                document("ClusterConfiguration", kubernetesVersion=self.version, imageRepository="localhost",
                         controlPlaneEndpoint=f"{first.address}:6443", dns={"disabled": True}, proxy={"disabled": True},
                         controllerManager=extra_arguments(SLOW_ELECTIONS | CONTROLLERS), scheduler=extra_arguments(SLOW_ELECTIONS),
                         etcd={"local": {"imageRepository": REPOSITORY, "imageTag": tag}}),
                KUBELET]

    def join_configuration(self):
        token = {"token": TOKEN, "apiServerEndpoint": f"{self.first.address}:6443", "unsafeSkipCAVerification": True}
        return [document("JoinConfiguration", discovery={"bootstrapToken": token}, nodeRegistration=registration(self.second),
                         timeouts=TIMEOUTS, patches=PATCHES,
                         controlPlane={"localAPIEndpoint": {"advertiseAddress": self.second.address}, "certificateKey": CERTIFICATE_KEY})]

    def upgrade_configuration(self):
        options = {"imagePullPolicy": "Never", "ignorePreflightErrors": IGNORED_CHECKS, "certificateRenewal": False, "patches": PATCHES}
        return [document("UpgradeConfiguration", apply={**options, "kubernetesVersion": self.version, "forceUpgrade": True},
                         node=options, timeouts=TIMEOUTS)]

    def kubeadm(self, guest, command, configuration):
        guest.write("/kubeadm.yml", yaml.safe_dump_all(configuration))
        began = time.monotonic()
        output = guest.sh(f"kubeadm {command} --config /kubeadm.yml")
        print(f"{guest.name}: kubeadm {command}: after {time.monotonic() - began:.0f} s", flush=True)
        return output

    def expect_members(self, *guests):
        members = json.loads(self.first.sh(f"{ETCD_CURL}/v3/cluster/member/list -d {{}}"))["members"]
        self.assertCountEqual([(each["name"], each.get("isLearner", False)) for each in members], [(guest.name, False) for guest in guests])

    def expect_image(self, guest, tag):
        """No container of the member may have been restarted."""
        pod = json.loads(self.first.sh(f"{KUBECTL} -n kube-system get pod etcd-{guest.name} -o json"))
        self.assertEqual(pod["spec"]["containers"][0]["image"], image_name(REPOSITORY, tag))
        self.assertEqual(guest.sh("ls /var/log/pods/*_etcd-*/etcd | grep log | sort -u"), "0.log\n", guest.logs())
        guest.sh("test -d /var/lib/etcd/member/kvbus")

    def add_map(self, name, *guests):
        """Writes at the last guest's API server, whose member is that guest's, and reads at each."""
        self.maps.append(name)
        guests[-1].sh(f"{KUBECTL} --server https://{guests[-1].address}:6443 create configmap {name}")
        for guest in guests:
            guest.sh(f"{KUBECTL} --server https://{guest.address}:6443 get configmap {' '.join(self.maps)}")

    def test_init_join_upgrade_and_reset(self):
        first, second = self.guests
        self.kubeadm(first, "init --upload-certs", self.init_configuration(FIRST_TAG))
        self.add_map("founded", first)

        self.kubeadm(second, "join", self.join_configuration())
        self.expect_members(first, second)
        second.eventually("the API server", f"{KUBECTL} --server https://{second.address}:6443 get --raw /readyz")
        self.add_map("joined", first, second)

        self.kubeadm(first, "init phase upload-config kubeadm", self.init_configuration(NEXT_TAG))
        for guest, command in ((first, "upgrade apply"), (second, "upgrade node")):
            self.assertIn('Component "etcd" upgraded successfully', self.kubeadm(guest, command, self.upgrade_configuration()))
            self.expect_image(guest, NEXT_TAG)
        self.expect_members(first, second)
        self.add_map("upgraded", second, first)

        self.kubeadm(second, "reset", [document("ResetConfiguration", force=True, criSocket=CRI_SOCKET, timeouts=TIMEOUTS)])
        self.expect_members(first)
        self.add_map("reset", first)
