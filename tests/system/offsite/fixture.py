"""Runs uploaders beside a KvbusEtcdForm, and compares restored states with a model."""
import time
from datetime import datetime, timezone

from conditions.forms import KvbusEtcdForm, kvctl_at
from etcd_api.fixture import text_of
from harness.cluster import wait_for
from harness.conditions import HOST
from promises.audits import METRIC_AGE_SECONDS
from witness.fixture import ask


def time_text(seconds):
    return datetime.fromtimestamp(seconds, timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


class OffsiteCase(KvbusEtcdForm):
    url = "copy"

    def setUp(self):
        super().setUp()
        self.recipient = self.sh("kvctl offsite keygen secret.key").strip()
        self.env["KVCTL_IDENTITY"] = "secret.key"
        self.changes = []  # (revision, key, value or None)

    def endpoints(self):
        return ",".join(f"http://{HOST}:{port}" for name, port in self.ports.items() if name.startswith("n"))

    def start_uploader(self, name="uploader", flags="--interval 300ms", says="Copying the cluster"):
        command = f"exec env -u KVCTL_IDENTITY kvctl --endpoints {self.endpoints()} offsite copy '{self.url}' --recipient {self.recipient} {flags}"
        return self.spawn(name, ["bash", "-c", command], says)

    def write(self, key, value, at="n1"):
        """Without a value, it deletes the key. Returns the revision."""
        reply = ask(self, at, "DeleteRange", key=key.encode()) if value is None else ask(self, at, "Put", key=key.encode(), value=value.encode())
        self.changes.append((revision := int(reply["header"]["revision"]), key, value))
        return revision

    def await_copied(self, at="n1"):
        """Waits until the member says that the copy has all writes so far."""
        since = time.monotonic()

        def is_copied():
            waited = time.monotonic() - since - METRIC_AGE_SECONDS
            return 0 < self.metric(at, "kvbus_offsite_age_seconds") < waited and "has all writes" in self.attempt(f"{kvctl_at(self, at)} doctor").stdout.decode()
        wait_for(is_copied, self.logs)

    def objects(self, kind="*"):
        return sorted((self.dir / "copy").glob(f"*/{kind}/*.age"))

    def model_at(self, revision):
        state = {key: value for written, key, value in self.changes if written <= revision}
        return {key: value for key, value in state.items() if value is not None}

    def restore(self, flags="", url=None):
        """Starts a member from the copy. Returns its revision and its keys."""
        self.sh(f"rm -rf r.etcd; kvctl snapshot restore '{url or self.url}' --data-dir r.etcd {flags}")
        self.bootstrap(["r"])
        reply = ask(self, "r", "Range", key=b"\0", range_end=b"\0")
        self.kill("r")
        return int(reply["header"]["revision"]), {text_of(kv["key"]): text_of(kv["value"]) for kv in reply.get("kvs", ())}

    def assert_restores(self, revision, flags="", url=None):
        self.assertEqual(self.restore(flags, url), (revision, self.model_at(revision)))
