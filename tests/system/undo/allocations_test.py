"""An undo gives out no address, port, device or disk twice."""
import json

from decoding.samples import message
from etcd_api.fixture import b64
from undo.actions_test import ActionsCase
from undo.objects_test import stored


def port_allocation(first, last, ports):
    """The API server's record of the node ports in use."""
    bits = sum(1 << port - first for port in ports)
    bitmap = bits.to_bytes((bits.bit_length() + 7) // 8, "big")
    return b"k8s\0" + message(message(b"v1", b"RangeAllocation"), message(message(b""), f"{first}-{last}".encode(), bitmap))


class Allocations(ActionsCase):
    def test_one_plan_gives_an_address_out_once(self):
        self.create_namespace({})
        deletions = []
        for name in "ba":
            self.store({f"services/specs/shop/{name}": stored("Service", name, spec={"clusterIP": "10.96.0.7"})})
            self.delete(f"services/specs/shop/{name}")
            deletions.append(str(self.revision()))
        self.says(f"kvctl revert --action {','.join(deletions)} --yes", 6, 'shop/a": "/registry/services/specs/shop/b" has the address 10.96.0.7')

    def test_a_service_does_not_conflict_with_itself(self):
        for app in ("good", "bad"):
            self.store({"services/specs/shop/web": stored("Service", "web", spec={"clusterIP": "10.96.0.7", "selector": {"app": app}})})
        self.sh(f"kvctl revert --action {self.revision()} --yes")
        self.assertIn("good", self.value("services/specs/shop/web"))

    def test_an_older_service_may_have_taken_the_port(self):
        port = {"ports": [{"nodePort": 30080}]}
        self.store({"services/specs/shop/web": stored("Service", "web", spec=port), "services/specs/other/older": stored("Service", "older")})
        self.delete("services/specs/shop/web")
        self.store({"services/specs/other/older": stored("Service", "older", spec=port)})
        self.says("kvctl revert --object svc/shop/web --yes", 6, "has the node port 30080")

    def test_each_address_and_port_of_a_service_is_exclusive(self):
        for spec, holding in (({"clusterIP": "10.96.0.7"}, "address 10.96.0.7"), ({"clusterIPs": ["10.96.0.8", "fd00::8"]}, "address 10.96.0.8"),
                              ({"clusterIPs": ["None", "fd00::9"]}, "address fd00::9"), ({"ports": [{"port": 80}, {"nodePort": 30080}]}, "node port 30080"),
                              ({"healthCheckNodePort": 30081}, "node port 30081")):
            self.store({"services/specs/shop/web": stored("Service", "web", spec=spec)})
            self.delete("services/specs/shop/web")
            self.store({"services/specs/other/newer": stored("Service", "newer", spec=spec)})
            self.says("kvctl revert --object svc/shop/web --yes", 6, f"has the {holding}")

    def test_restored_node_ports_are_reserved_to_the_ends_of_their_range(self):
        key, first, last = "/registry/ranges/servicenodeports", 30000, 30019
        self.sh(f"kvctl put {key}", port_allocation(first, last, [30001]))
        ports = [{"nodePort": port} for port in (first - 1, first, last, last + 1)]
        self.store({"services/specs/shop/web": stored("Service", "web", spec={"ports": ports, "healthCheckNodePort": 30008})})
        self.delete("services/specs/shop/web")
        self.sh("kvctl revert --object svc/shop/web --yes")
        self.assertEqual(json.loads(self.sh(f"kvctl get {key} -w json"))["kvs"][0]["value"], b64(port_allocation(first, last, [first, 30001, 30008, last])))

    def test_headless_services_share_no_address(self):
        self.store({f"services/specs/shop/{name}": stored("Service", name, spec={"clusterIP": "None"}) for name in "ab"})
        self.delete("services/specs/shop/a")
        self.says("kvctl revert --object svc/shop/a --yes", 0, "Restores 1 Service.")

    def test_a_running_pod_keeps_its_address(self):
        for app in ("good", "bad"):
            self.store({"pods/shop/a": stored("Pod", "a", metadata={"labels": {"app": app}}, status={"podIP": "10.1.0.5"})})
        self.sh(f"kvctl revert /registry/pods/shop/a --only {self.revision()} --yes")
        self.assertRegex(self.value("pods/shop/a"), "good.*10.1.0.5")

    def test_nothing_exclusive_is_given_out_twice(self):
        def holders(name):
            device = {"allocation": {"devices": {"results": [{"driver": "gpu", "pool": "p", "device": "0"}]}}, "reservedFor": [{"uid": f"pod-{name}"}]}
            return {f"resourceclaims/shop/{name}": stored("ResourceClaim", f"claim-{name}", status=device),
                    f"pods/shop/{name}": stored("Pod", f"pod-{name}", spec={"nodeName": "held"}, status={"podIP": "10.1.0.5"}),
                    f"services/specs/shop/{name}": stored("Service", f"service-{name}", status={"loadBalancer": {"ingress": [{"ip": "held"}]}}),
                    f"minions/{name}": stored("Node", f"node-{name}", spec={"podCIDR": "held", "podCIDRs": ["held"]}),
                    f"persistentvolumes/{name}": stored("PersistentVolume", f"volume-{name}", spec={"csi": {"driver": "d", "volumeHandle": "held"}})}

        def restored(*taken_by):
            self.sh("kvctl del --prefix /registry/")
            deletion = self.revision()
            for name in taken_by:
                self.store(holders(name))
            self.sh(f"kvctl revert --action {deletion} --yes --skip-conflicts")
            return [self.value(key) for key in holders("old")]

        self.store(holders("old"))
        claim, pod, *others = restored()
        self.assertTrue("gpu" in claim and "podIP" not in pod and all("held" in each for each in (pod, *others)))
        claim, *others, volume = restored("new")
        self.assertTrue("gpu" not in claim and all(each and "held" not in each for each in (claim, *others)) and not volume)
