#!/usr/bin/python3 -B
"""Runs Kubernetes' storage tests, unedited, against kvbus-etcd. Fails if one fails, or if too few pass."""
import sys
from collections import Counter
from pathlib import Path

import go_tests

# The suites are packages in k8s.io/apiserver/pkg/storage. The bounds count subtests, and leave room for other versions.
PASSED_MIN = {"etcd3": 300, "cacher": 750}


def replacements(sources: Path) -> dict[Path, Path | None]:
    embed = sources / "go.etcd.io/etcd/server/embed"
    # The storage code needs one file of this package. The others import 390 more packages.
    unused = [file for file in (sources / "k8s.io/apiserver/pkg/util/flowcontrol").glob("*.go") if file.name != "apf_context.go"]
    return {**dict.fromkeys([*embed.glob("*.go"), *unused]), embed / "etcd.go": Path(__file__).resolve().with_name("embed.go")}


def judge(suite: str, has_succeeded: bool, log: Path, passed_min: int) -> bool:
    verdicts = go_tests.verdicts_in(log)
    counts = Counter(verdicts.values())
    tests_passed = sum(verdict == "PASS" and "/" not in name for name, verdict in verdicts.items())
    print(f"{suite}: {tests_passed} tests passed; with subtests {counts['PASS']} passed, {counts['FAIL']} failed, {counts['SKIP']} skipped")
    complaints = [f"FAIL {name}" for name, verdict in verdicts.items() if verdict == "FAIL"]
    if not has_succeeded:
        complaints.append("the test program failed")
    if counts["PASS"] < passed_min:
        complaints.append(f"fewer than {passed_min} passed")
    if complaints:
        print(*complaints, f"the output is in {log}", sep="\n")
    return not complaints


def main() -> int:
    parser = go_tests.parser_for(__doc__)
    parser.add_argument("--suite", action="append", choices=PASSED_MIN)
    options = parser.parse_args()
    sources = go_tests.prepare(options.build)
    server = go_tests.server_program(options.build, options.etcd)
    results = []
    for suite in options.suite or PASSED_MIN:
        package = sources / "k8s.io/apiserver/pkg/storage" / suite
        program = go_tests.compile_tests(options.build, package, replacements(sources))
        log = options.build / "kubernetes_storage" / server.name / f"{suite}.log"
        has_succeeded = go_tests.run_isolated([program, "-test.timeout=20m", f"-test.run={options.match}"], package,
                                              {"KVBUS_TEST_ETCD": str(server)}, log)
        results.append(judge(suite, has_succeeded, log, 1 if options.match else PASSED_MIN[suite]))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
