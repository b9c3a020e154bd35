"""cost_test.py WORKLOAD [--rewrite]: instructions and allocations per operation, against baseline.json.

Both are counted, not timed, so a busy machine does not change them. A figure that fell also fails, so that the
baseline keeps what was gained.
"""
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

BASELINE = Path(__file__).with_name("baseline.json")
TOLERANCE = 0.05
# callgrind counts a string instruction once for each byte, and glibc picks these by the processor.
TUNABLES = "glibc.cpu.x86_rep_movsb_threshold=0x7fffffff:glibc.cpu.x86_rep_stosb_threshold=0x7fffffff"


def measure(workload, load):
    profile = f"callgrind.{load.replace(' ', '_')}"
    run = subprocess.run(
        ["valgrind", "--tool=callgrind", "--toggle-collect=kvbus::cost::measured_part*", f"--callgrind-out-file={profile}",
         Path(workload).resolve(), *load.split()],
        cwd=Path(workload).parent.parent, env={**os.environ, "GLIBC_TUNABLES": TUNABLES},
        capture_output=True, text=True)
    if run.returncode != 0:
        sys.exit(run.stderr)
    operations, allocations = map(int, run.stdout.split())
    instructions = int(re.search(r"Collected : (\d+)", run.stderr)[1])
    return {"instructions": instructions // operations, "allocations": round(allocations / operations, 2)}


def main():
    if not shutil.which("valgrind"):
        print("skipped: install the package valgrind")
        return 77
    baseline = json.loads(BASELINE.read_text())
    measured = {load: measure(sys.argv[1], load) for load in baseline}
    if sys.argv[2:] == ["--rewrite"]:
        BASELINE.write_text(json.dumps(measured, indent=2) + "\n")
        baseline = measured
    worst = 0
    print(f"{'load':12}{'per operation':14}{'baseline':>10}{'now':>10}")
    for load, figures in measured.items():
        for name, now in figures.items():
            change = now / baseline[load][name] - 1
            worst = max(worst, abs(change))
            print(f"{load:12}{name:14}{baseline[load][name]:10}{now:10}{change:+9.1%}")
    if worst > TOLERANCE:
        return (f"A figure moved by more than {TOLERANCE:.0%}. `callgrind_annotate build/callgrind.put_256` shows "
                f"where. If that is meant: python3 {sys.argv[0]} {sys.argv[1]} --rewrite")
    return 0


sys.exit(main())
