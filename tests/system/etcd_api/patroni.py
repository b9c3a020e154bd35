"""Two PostgreSQL servers under Patroni, whose store is at the ports of an EtcdCase."""
import json
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from harness.cluster import wait_for
from harness.ports import reserve_ports

POSTGRES = Path("/usr/lib/postgresql/15/bin")
AS_USER = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.geteuid() == 0 else []  # PostgreSQL refuses root


class Databases:
    credentials = {}

    def start_patroni(self, name):
        port = self.databases.setdefault(name, reserve_ports(2))
        (self.dir / f"{name}.yml").write_text(json.dumps({
            "scope": "test", "name": name, "etcd3": {"hosts": [f"127.0.0.1:{port}" for port in self.ports.values()], **self.credentials},
            "restapi": {"listen": f"127.0.0.1:{port + 1}", "connect_address": f"127.0.0.1:{port + 1}"},
            "bootstrap": {"dcs": {"ttl": 20, "loop_wait": 2, "retry_timeout": 5, "synchronous_mode": True, "postgresql": {"use_pg_rewind": True}},
                          "initdb": ["data-checksums", "no-sync", {"auth": "trust"}]},
            "postgresql": {"listen": f"127.0.0.1:{port}", "connect_address": f"127.0.0.1:{port}", "bin_dir": str(POSTGRES),
                           "data_dir": f"{self.dir}/databases/{name}", "pgpass": f"{self.dir}/databases/{name}.pass",
                           "parameters": {"unix_socket_directories": ""},
                           "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}}}}))
        with (self.dir / f"{name}.log").open("a") as log:
            self.nodes[name] = subprocess.Popen([*AS_USER, "patroni", f"{name}.yml"], cwd=self.dir, env=self.env, stdout=log, stderr=log)

    def kill_database(self, name):
        self.kill(name)
        for pid_file in self.dir.glob(f"databases/{name}/postmaster.pid"):
            pid = int(pid_file.read_text().split()[0])
            for victim in [pid, *map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())]:
                os.kill(victim, signal.SIGKILL)
            pid_file.unlink()

    def sql(self, name, statement):
        return self.attempt(f"{POSTGRES}/psql -h 127.0.0.1 -p {self.databases[name]} -U postgres -Atc '{statement}'")

    def seconds_until_it_writes(self, name, since):
        wait_for(lambda: self.sql(name, "set synchronous_commit = local; insert into marks values (1)").returncode == 0, self.logs)
        return time.monotonic() - since

    def roles(self):
        """The leader, and the standby that has all its writes."""
        def listed():
            done = self.attempt("patronictl -c a.yml list -f json")
            return {member["Role"]: member["Member"] for member in json.loads(done.stdout or "[]") if member["State"] == "running"}
        wait_for(lambda: {"Leader", "Sync Standby"} <= listed().keys(), self.logs)
        return listed()["Leader"], listed()["Sync Standby"]

    def start_databases(self):
        self.databases = {}
        (self.dir / "databases").mkdir()
        if AS_USER:
            self.dir.chmod(0o755)
            shutil.chown(self.dir / "databases", "nobody")
        for name in "ab":
            self.start_patroni(name)
            self.addCleanup(self.kill_database, name)
        self.assertEqual(self.sql(self.roles()[0], "create table marks (mark int)").returncode, 0)
