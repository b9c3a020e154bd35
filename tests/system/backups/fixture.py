"""Members beside the programs of etcd: Debian's, or with KVBUS_TEST_ETCD_TOOLS=reference those of etcd 3.5."""
import json
import os

from backups.restore_test import RestoreCase
from etcd_member.fixture import READY
from harness.cluster import BUILD
from harness.conditions import HOST

USES_REFERENCE = os.environ.get("KVBUS_TEST_ETCD_TOOLS") == "reference"


class RunbookCase(RestoreCase):
    def setUp(self):
        super().setUp()
        if USES_REFERENCE:
            self.env["PATH"] = f"{BUILD}/reference-etcd/usr/bin:{self.env['PATH']}"

    def run_etcd(self, name, *flags):
        self.spawn("etcd", ["etcd", *self.flags_of(name), f"--advertise-client-urls=http://{HOST}:{self.port_of(name)}", *flags], READY)

    def revision_in(self, file):
        return json.loads(self.sh(f"etcdctl snapshot status {file} -w json"))["revision"]

    def findings(self, name):
        found = self.attempt(f"kvctl --endpoints ipc://$PWD/{name}.etcd/kvbus.run/root doctor -w json").stdout
        return {each["kind"]: each["finding"] for each in json.loads(found or "[]")}
