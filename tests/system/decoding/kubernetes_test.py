"""Decoded objects equal Kubernetes' own JSON, but for the differences that tools/kvctl/README.md states."""
import json

import yaml

from console.fixture import ConsoleCase
from decoding.control_plane import ControlPlaneCase
from decoding.debian_schemas import debian_schemas
from harness.cluster import wait_for

NEWER_THAN_DEBIAN_13 = {"DeviceClass", "IPAddress", "ResourceClaim", "ResourceClaimTemplate", "ResourceSlice", "ServiceCIDR"}
STORED_AS_BETA = {"CustomResourceDefinition", "DeviceClass", "ResourceClaim", "ResourceClaimTemplate", "ResourceSlice", "VolumeAttributesClass"}


def differences(ours, theirs, place=""):
    """Ours may have further zeros and numbered fields, and may lack empty strings, empty lists and nulls."""
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for name in ours.keys() | theirs.keys():
            if name in ours and name in theirs:
                yield from differences(ours[name], theirs[name], f"{place}.{name}")
            elif (ours[name] not in (0, "") and not name.isdigit()) if name in ours else theirs[name] not in ("", [], None):
                yield f"{place}.{name}: {ours.get(name)!r} for {theirs.get(name)!r}"
    elif isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        for pair in zip(ours, theirs):
            yield from differences(*pair, place)
    elif ours != theirs or type(ours) is not type(theirs):
        yield f"{place}: {ours!r} for {theirs!r}"


def as_served(line):
    """Does what the API server does when it reads an object."""
    served = line["decoded"]
    served["metadata"]["resourceVersion"] = str(line["mod_revision"])
    if served["kind"] in STORED_AS_BETA:
        served["apiVersion"] = served["apiVersion"].partition("beta")[0]
    if served["kind"] == "CustomResourceDefinition":
        served["spec"]["versions"][0] |= {"name": served["spec"].pop("version"), "schema": served["spec"].pop("validation")}
    if served["kind"] in ("PersistentVolume", "PersistentVolumeClaim") and "status" in served:
        served["status"].setdefault("phase", "Pending")
    return served


def decoded_lines(case, flags):
    return [json.loads(line) for line in case.sh(f"kvctl get --prefix '' --show-secrets -w json --text {flags}").splitlines()]


class EveryField(ConsoleCase):
    def test_the_samples_in_debians_package(self):
        """Kubernetes keeps each kind with all of its fields set, both as protobuf and as JSON."""
        self.maxDiff = None
        schemas = debian_schemas("trixie")
        samples = schemas / "k8s.io/api/testdata/HEAD"
        wanted = {path.stem: json.loads(path.read_text()) for path in samples.glob("*.json")}
        wanted = {name: each for name, each in wanted.items() if each.get("metadata", {}).pop("managedFields", None)}
        self.assertGreater(len(wanted), 100)
        self.found_cluster(1)
        self.store({name.encode(): (samples / f"{name}.pb").read_bytes() for name in wanted})
        self.sh(f"cd {schemas}; protoc --include_imports -o {self.dir}/set.pb k8s.io/api/*/*/generated.proto")
        for source in (schemas, "set.pb"):
            found = {line["key_text"]: line["decoded"] for line in decoded_lines(self, f"--schemas {source}")}
            self.assertEqual([each for name in wanted for each in differences(found[name], wanted[name], name)], [])
        print(f"{len(wanted)} samples")


class EveryKind(ControlPlaneCase):
    def setUp(self):
        self.schemas = {suite: debian_schemas(suite) for suite in ("trixie", "sid")}
        super().setUp()

    def compare(self, suite, numbered_kinds):
        stored = {line["decoded"]["metadata"].get("uid"): line for line in decoded_lines(self, f"--schemas {self.schemas[suite]} --rev {self.revision}")
                  if "decoded" in line}
        self.assertEqual({line["decoded"]["kind"] for line in stored.values() if "note" in line}, numbered_kinds)
        found = []
        for theirs in self.listed:
            line = stored[theirs["metadata"]["uid"]]
            if "note" in line:
                theirs = {name: theirs[name] for name in ("apiVersion", "kind", "metadata")}
            found += differences(as_served(line), theirs, theirs["kind"])
        return sorted(set(found))

    def list_at_one_revision(self, resources):
        """Fails if the API server has renewed its lease meanwhile."""
        self.listed = json.loads(self.sh(f"kubectl get -A -o json {','.join(resources)}"))["items"]
        stored = json.loads(self.sh("kvctl get --prefix '' --keys-only -w json"))
        self.revision = stored["header"]["revision"]
        return {int(each["metadata"]["resourceVersion"]) for each in self.listed} <= {kv["mod_revision"] for kv in stored["kvs"]}

    def test_each_stored_kind_decodes_as_kubectl_shows_it(self):
        self.maxDiff = None
        self.kill_unit("controllers")
        # Events are served in two groups, and stored once.
        resources = set(self.sh("kubectl api-resources --verbs watch -o name").split()) - {"events.events.k8s.io"}
        wait_for(lambda: self.list_at_one_revision(sorted(resources, key=lambda name: name.startswith("leases"))), self.logs)
        self.assertEqual(len({each["kind"] for each in self.listed}), len(resources), "objects.yaml lacks a kind")
        print(f"{len(self.listed)} objects of {len(resources)} kinds")
        self.assertEqual([self.compare("sid", set()), self.compare("trixie", NEWER_THAN_DEBIAN_13)], [[], []])

        self.env["KVCTL_SCHEMAS"] = str(self.schemas["sid"])
        self.assertNotRegex(self.sh("kvctl get --prefix '' --decode; kvctl history --prefix '' --decode"), "hunter|aHVudGVy")
        for line in decoded_lines(self, f"--rev {self.revision}"):
            if "/shop/" in line["key_text"]:
                text = self.sh(f"kvctl get {line['key_text']} --rev {self.revision} --show-secrets --print-value-only")
                self.assertEqual(yaml.safe_load(text), line["decoded"])
