"""Patroni with authentication moves from three members of Debian's etcd to kvbus, and its primary stays.

Debian 12's Patroni lists the members before it logs in, which the reference etcd refuses."""
import time

from etcd_api.patroni import Databases
from harness.cluster import wait_for
from migration.fixture import MigrationCase

TTL = 20  # seconds, as etcd_api/patroni.py sets it


class Patroni(Databases, MigrationCase):
    credentials = {"username": "patroni", "password": "pw"}

    def identity_of(self, name):
        """Changes when the server is restarted, demoted or promoted."""
        done = self.sql(name, "select pg_postmaster_start_time(), pg_is_in_recovery(), timeline_id from pg_control_checkpoint()")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_no_failover(self):
        self.start_etcd(3)
        for command in ("user add root:secret", "user grant-role root root", "user add patroni:pw", "role add patroni",
                        "role grant-permission patroni --prefix readwrite /service/", "user grant-role patroni patroni", "auth enable"):
            self.ctl("m1", command)
        self.start_databases()
        self.start_kvbus()
        leader, standby = self.roles()
        before = [self.identity_of(name) for name in (leader, standby)]
        logged = len(self.log(leader))
        print(self.cut_over("--user root:secret"))
        for _ in range(2 * TTL):  # a lease that nobody renewed would end meanwhile
            self.assertEqual(self.sql(leader, "insert into marks values (1)").returncode, 0)
            time.sleep(1)  # the rate of the load
        self.assertEqual((self.roles(), [self.identity_of(name) for name in (leader, standby)]), ((leader, standby), before))
        self.assertNotIn("demot", self.log(leader)[logged:].lower())
        self.ctl_fails("m1", "--user patroni:pw get other", "permission denied")
        self.sh(f"patronictl -c a.yml switchover --leader {leader} --candidate {standby} --force")
        wait_for(lambda: self.roles() == (standby, leader), self.logs)
