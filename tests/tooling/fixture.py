"""A scratch directory, and a shell that has sourced tools/lib.sh."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]


class ScriptCase(unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def write(self, name, text):
        (self.dir / name).parent.mkdir(parents=True, exist_ok=True)
        (self.dir / name).write_text(text)

    def expect(self, script, status, text):
        done = subprocess.run(["bash", "-euo", "pipefail", "-c", "source tools/lib.sh; " + script], cwd=SOURCE,
                              env={"PATH": os.environ["PATH"]}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertIn(text, done.stdout)
        self.assertEqual(done.returncode, status, done.stdout)
