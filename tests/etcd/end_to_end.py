#!/usr/bin/python3 -B
"""Runs etcd 3.5's end-to-end tests of etcdctl, unedited, with kvbus-etcd as their etcd. tests/ETCD.md says which may fail."""
import concurrent.futures
import re
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

import go_tests

TABLE = Path(__file__).resolve().parents[1] / "ETCD.md"
PASSED_MIN = 191


def compile_tests(build: Path, sources: Path, originals: Path) -> Path:
    """Debian's copy of the tests skips nearly all of them, so the compiler reads etcd's own files."""
    package = sources / "go.etcd.io/etcd/tests/e2e"
    return go_tests.compile_tests(build, package, {package / file.name: file for file in originals.glob("*.go")})


def tests_of_etcdctl(program: Path, originals: Path) -> list[str]:
    text = "".join(file.read_text() for file in originals.glob("ctl_v3*_test.go"))
    return [name for name in subprocess.check_output([program, "-test.list=^Test"], text=True).split() if f"func {name}(" in text]


def run_one(program: Path, name: str, originals: Path, programs: Path, log: Path) -> str:
    """Returns PASS, FAIL or SKIP."""
    # With EXPECT_DEBUG, the log has the output of etcdctl and of the servers.
    has_succeeded = go_tests.run_isolated([program, f"-bin-dir={programs}", "-test.timeout=10m", f"-test.run=^{name}$"], originals,
                                          {"EXPECT_DEBUG": "1"}, log)
    return go_tests.verdicts_in(log).get(name, "FAIL") if has_succeeded else "FAIL"


def listed_under(heading: str) -> set[str]:
    section = TABLE.read_text().partition(f"### {heading}\n")[2].partition("\n#")[0]
    return set(re.findall(r"`(Test\w+)`", "".join(re.findall(r"^\|[^|]*", section, re.MULTILINE))))


def judge(verdicts: dict[str, str], may_fail: set[str], passed_min: int, logs: Path) -> int:
    """Returns the exit status."""
    counts = Counter(verdicts.values())
    print(f"{len(verdicts)} tests: {counts['PASS']} passed, {counts['FAIL']} failed, {counts['SKIP']} skipped")
    for name in sorted(name for name in may_fail if verdicts.get(name) == "PASS"):
        print(f"passed, though {TABLE.name} lists it: {name}")
    complaints = [f"not in {TABLE.name}: {name}; its output is in {logs / name}.log"
                  for name, verdict in verdicts.items() if verdict == "FAIL" and name not in may_fail]
    if counts["PASS"] < passed_min:
        complaints.append(f"fewer than {passed_min} passed")
    for complaint in complaints:
        print(complaint)
    return 1 if complaints or not verdicts else 0


def main() -> int:
    parser = go_tests.parser_for(__doc__)
    parser.add_argument("--jobs", type=int, default=3, help="how many tests run at once")
    options = parser.parse_args()
    sources = go_tests.prepare(options.build)
    reference = options.build / "reference-etcd"
    go_tests.fetch("fetch_reference_etcd", reference)
    go_tests.fetch("fetch_reference_etcd", reference, "source")
    originals = reference / "source/tests/e2e"
    program = compile_tests(options.build, sources, originals)
    names = [name for name in tests_of_etcdctl(program, originals) if re.search(options.match, name)]
    server = go_tests.server_program(options.build, options.etcd)
    logs = options.build / "end_to_end" / server.name
    verdicts = {}
    with tempfile.TemporaryDirectory() as scratch, concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        programs = Path(scratch)
        (programs / "etcd").symlink_to(server)
        for client in ("etcdctl", "etcdutl"):
            (programs / client).symlink_to(reference / "usr/bin" / client)
        for name, verdict in zip(names, pool.map(lambda name: run_one(program, name, originals, programs, logs / f"{name}.log"), names)):
            verdicts[name] = verdict
            print(verdict, name, flush=True)
    may_fail = set() if options.etcd else listed_under("Tests that may fail with kvbus-etcd")
    return judge(verdicts, may_fail, 0 if options.match else PASSED_MIN, logs)


if __name__ == "__main__":
    sys.exit(main())
