"""One node for each class of tests, and kvctl aimed at it."""
import subprocess
import unittest

from harness.cluster import BUILD, Cluster


class KvctlCase(unittest.TestCase):
    @classmethod
    def start_node(cls, name, port=None, kvd=None):
        """Returns its process and its endpoint, once it serves."""
        endpoint, = cls.cluster.configure_without_keys([name], port)
        cls.cluster.start(name, kvd=kvd)
        return cls.cluster.nodes[name], endpoint

    @classmethod
    def setUpClass(cls):
        cluster = cls.cluster = cls.enterClassContext(Cluster())
        cluster.env |= {"PATH": f"{BUILD}/etcd/usr/bin:{cluster.env['PATH']}", "KVCTL_COMMAND_TIMEOUT": "60s"}
        cls.dir, cls.env, cls.attempt, cls.says = cluster.dir, cluster.env, cluster.attempt, cluster.says
        cls.node, cls.endpoint = cls.start_node("n1")

    def setUp(self):
        self.clear()

    def clear(self):
        self.sh("kvctl del --prefix ''")

    def sh(self, script, stdin=b"", **options):
        """What a script prints that succeeds without a warning."""
        done = self.attempt(script, stdin, **options)
        self.assertEqual(done.returncode, 0, (script, done.stderr))
        self.assertNotIn(b"Warning", done.stderr)
        return done.stdout

    def start(self, command, **options):
        process = subprocess.Popen(["bash", "-c", "exec " + command], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, bufsize=0, env=self.env, cwd=self.dir, **options)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def value(self, key):
        return self.sh(f"kvctl get {key} --print-value-only")[:-1]
