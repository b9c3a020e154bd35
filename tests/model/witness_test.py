"""Checks the models exhaustively with spin, and that each rule is needed. It takes about five minutes and 4 GB."""
import re
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import NamedTuple

FOLDER = Path(__file__).resolve().parent
RULES = dict(re.findall(r"(?m)^#define ([A-Z_]+) (\d+)$", (FOLDER / "rules.pml").read_text()))
WITNESS = 16
PAIR, OTHER_PAIR, TRIO, SITES = 0b11 | WITNESS, 0b101 | WITNESS, 0b111, 0b1111 | WITNESS
MEMORY_MAX_MB = 5000


class Bounds(NamedTuple):
    members: int
    old_voters: int
    new_voters: int
    terms: int
    entries: int
    records: int
    losses: int = 0
    stops: int = 0

    model = "witness.pml"


class RollbackBounds(NamedTuple):
    copies: str
    terms: int
    old_records: int
    new_records: int
    writes: int = 1

    model = "rollback.pml"


SAFE = {
    "two members": Bounds(2, PAIR, PAIR, terms=3, entries=1, records=2),
    "longer log and clean stop": Bounds(2, PAIR, PAIR, terms=2, entries=2, records=3, stops=1),
    "lost disks": Bounds(2, PAIR, PAIR, terms=2, entries=1, records=2, losses=2),
    "two sites": Bounds(4, SITES, SITES, terms=2, entries=1, records=1, losses=1),
    "witness for a member": Bounds(3, TRIO, PAIR, terms=2, entries=2, records=1, losses=1),
    "member for the witness": Bounds(3, PAIR, TRIO, terms=2, entries=2, records=1, losses=1),
    "member for a member": Bounds(3, PAIR, OTHER_PAIR, terms=2, entries=2, records=1, losses=1),
    "added witness": Bounds(2, PAIR & ~WITNESS, PAIR, terms=2, entries=2, records=2, losses=1),
    "removed member": Bounds(2, PAIR, 0b1 | WITNESS, terms=2, entries=2, records=2, losses=1),
    "no rollback": RollbackBounds("NEVER", terms=4, old_records=3, new_records=0),
    "rollback": RollbackBounds("TOGETHER", terms=2, old_records=2, new_records=2, writes=2),
    "rollback with three terms": RollbackBounds("TOGETHER", terms=3, old_records=1, new_records=2),
    "copies of two instants": RollbackBounds("APART", terms=3, old_records=1, new_records=1),
}
# The bounds that need a rule, if "two members" does not.
NEEDED_FOR = {
    "ALL_HOLDERS": "two sites",
    "ALL_CONFIRM": "two sites",
    "BLANK_ABSTAINS": "lost disks",
    "INCARNATION": "lost disks",
    "SAME_RECORD": "rollback",
    "SAME_HISTORY": "rollback",
    "EPOCHS_OF_FRAME": "rollback",
    "EPOCHS_OF_RECORD": "rollback",
    "PLACE_FOR_FLOOR": "rollback",
    "COMMITTED_FLOOR": "rollback",
    "RELEASE_AT_STOP": "longer log and clean stop",
    "WITNESS_LAST": "member for a member",
}


def verify(bounds, without=0):
    """Returns the verifier's report."""
    with tempfile.TemporaryDirectory() as directory:
        def run(*command):
            return subprocess.run(command, cwd=directory, check=True, text=True, stdout=subprocess.PIPE).stdout
        run("spin", "-a", *(f"-D{name.upper()}={value}" for name, value in bounds._asdict().items()), f"-DWITHOUT={without}", FOLDER / bounds.model)
        run("cc", "-O1", "-w", "-DSAFETY", "-DNOREDUCE", "-DNOFAIR", "-DNOBOUNDCHECK", "-DVECTORSZ=2048", f"-DMEMLIM={MEMORY_MAX_MB}", "-o", "pan", "pan.c")
        return run("./pan", "-m100000", "-w24", "-n")


class Model(unittest.TestCase):
    def test_the_rules_are_safe(self):
        for name, bounds in SAFE.items():
            with self.subTest(name):
                report = verify(bounds)
                self.assertIn("errors: 0\n", report)
                self.assertNotRegex(report, "not completed|too small")
                print(name + ":", re.search(r"\d\S* states", report)[0], flush=True)

    def test_each_rule_is_needed(self):
        self.assertLessEqual(set(range(1, 21)), set(map(int, RULES.values())))
        for name, number in RULES.items():
            with self.subTest(name):
                self.assertIn("assertion violated", verify(SAFE[NEEDED_FOR.get(name, "two members")], number))

    def test_copies_of_two_instants_are_unsafe_if_the_witness_has_missed_a_term(self):
        self.assertIn("assertion violated", verify(SAFE["copies of two instants"]._replace(copies="UNNOTICED")))


if __name__ == "__main__":
    unittest.main()
