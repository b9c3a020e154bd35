"""A kube-apiserver and a controller manager on one kvbus-etcd member, with an object of each kind."""
from pathlib import Path

from etcd_deployments.fixture import DeploymentCase
from etcd_member.kubernetes import apiserver_command, kubernetes_program


class ControlPlaneCase(DeploymentCase):
    def setUp(self):
        programs = ":".join(str(kubernetes_program(name).parent) for name in ("kubectl", "kube-apiserver"))  # before the network is cut off
        super().setUp()
        self.env |= {"PATH": f"{programs}:{self.env['PATH']}", "KUBECONFIG": str(self.dir / "kubeconfig"),
                     "KVCTL_ENDPOINTS": f"ipc://{self.dir}/data/kvbus.run/root"}
        self.background("member", "etcd --data-dir data")
        self.sh("""kubectl config set-cluster test --server https://127.0.0.1:6443 --certificate-authority ca.crt
                   kubectl config set-credentials test --token token
                   kubectl config set-context test --cluster test --user test --namespace shop; kubectl config use-context test""")
        self.background("apiserver", f"{apiserver_command(self, 'http://127.0.0.1:2379', 'tls')} --etcd-compaction-interval 0 "
                        "--bind-address 127.0.0.1 --advertise-address 10.0.0.254 --authorization-mode RBAC")
        self.eventually("curl -fsS --cacert ca.crt https://127.0.0.1:6443/readyz")
        self.background("controllers", "kube-controller-manager --kubeconfig kubeconfig --secure-port 0 --flex-volume-plugin-dir plugins")
        request = self.sh("openssl req -new -key tls.key -subj /CN=user | base64 -w0")
        (self.dir / "objects.yaml").write_text(Path(__file__).with_name("objects.yaml").read_text().replace("SIGNING_REQUEST", request))
        self.eventually("kubectl apply --validate=false -f objects.yaml")  # The custom resource has to wait for its definition.
        for resource in ("pods", "replicasets", "controllerrevisions", "events", "endpointslices"):
            self.eventually(f"kvctl get --prefix /registry/{resource}/shop/ --keys-only | grep .")
