"""Checks witness.pml exhaustively with spin, and that each rule is needed. It takes about five minutes and 3 GB."""
import re
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import NamedTuple

MODEL = Path(__file__).with_name("witness.pml")
RULES = dict(re.findall(r"(?m)^#define ([A-Z_]+) (\d+)$", MODEL.read_text().partition("#define RULE")[0]))
WITNESS = 16
PAIR, TRIO, SITES = 0b11 | WITNESS, 0b111, 0b1111 | WITNESS


class Bounds(NamedTuple):
    members: int
    old_voters: int
    new_voters: int
    terms: int
    entries: int
    records: int
    losses: int


TWO_MEMBERS = Bounds(2, PAIR, PAIR, terms=3, entries=1, records=2, losses=0)
LONGER_LOG = Bounds(2, PAIR, PAIR, terms=2, entries=2, records=3, losses=0)
LOST_DISKS = Bounds(2, PAIR, PAIR, terms=2, entries=1, records=2, losses=2)
TWO_SITES = Bounds(4, SITES, SITES, terms=2, entries=1, records=1, losses=1)
CHANGES = {"witness for a member": Bounds(3, TRIO, PAIR, terms=2, entries=2, records=1, losses=0),
           "member for the witness": Bounds(3, PAIR, TRIO, terms=2, entries=2, records=1, losses=0),
           "member for a member": Bounds(3, PAIR, 0b101 | WITNESS, terms=2, entries=2, records=1, losses=0)}
SHOWN_BY = {"ALL_HOLDERS": TWO_SITES, "ALL_CONFIRM": TWO_SITES, "BLANK_ABSTAINS": LOST_DISKS, "INCARNATION": LOST_DISKS}


def verify(bounds, without=0):
    """Returns the verifier's report."""
    with tempfile.TemporaryDirectory() as directory:
        def run(*command):
            return subprocess.run(command, cwd=directory, check=True, text=True, stdout=subprocess.PIPE).stdout
        run("spin", "-a", *(f"-D{name.upper()}={value}" for name, value in bounds._asdict().items()), f"-DWITHOUT={without}", MODEL)
        run("cc", "-O1", "-w", "-DSAFETY", "-DNOREDUCE", "-DNOFAIR", "-DNOBOUNDCHECK", "-DVECTORSZ=2048", "-o", "pan", "pan.c")
        return run("./pan", "-m100000", "-w24", "-n")


class Model(unittest.TestCase):
    def test_the_rules_are_safe(self):
        for name, bounds in {"two members": TWO_MEMBERS, "longer log": LONGER_LOG, "lost disks": LOST_DISKS, "two sites": TWO_SITES, **CHANGES}.items():
            with self.subTest(name):
                report = verify(bounds)
                self.assertIn("errors: 0\n", report)
                self.assertNotRegex(report, "not completed|too small")
                print(name + ":", re.search(r"\d\S* states", report)[0], flush=True)

    def test_each_rule_is_needed(self):
        self.assertEqual(len(RULES), 15)
        for name, number in RULES.items():
            with self.subTest(name):
                self.assertIn("assertion violated", verify(SHOWN_BY.get(name, TWO_MEMBERS), number))


if __name__ == "__main__":
    unittest.main()
