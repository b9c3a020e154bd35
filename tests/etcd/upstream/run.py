#!/usr/bin/python3
"""Runs etcd's own tests against kvbus: run.py BUILD_DIR [--suite NAME]... [--match REGEX] [--etcd]

They are built from Debian's golang-etcd-server-dev, into BUILD_DIR/etcd_tests. Each test is a process of its own.
Exits 0 when all that fail stand in failures.txt, with their reasons. With --etcd they run against etcd itself.
"""
import argparse
import concurrent.futures
import os
import queue
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
GOCODE = Path("/usr/share/gocode")
ETCD = "src/go.etcd.io/etcd"
# The package, and those of its files whose tests are about the API v3.
SUITES = {"e2e": ("tests/e2e", ["ctl_v3_*", "v3_curl*", "v3_cipher*"]),
          "client": ("clientv3/integration", ["*"]),
          "api": ("integration", ["v3*"])}
# What is changed in a copy of etcd's sources. No test is.
LEAD_TO_STAND_INS = [
    ("integration/bridge.go", 'net.Dial("unix", b.outaddr)', "dialStandIn(b.outaddr)"),
    ("integration/cluster.go", "\tc.Members = ms\n", "\tc.Members = ms\n\tplanStandIns(ms)\n"),
    ("integration/cluster.go", "\tisLearner bool\n}", "\tisLearner bool\n\tstandIn *standIn\n}"),
    ("integration/cluster.go", "func (m *member) Launch() error {", "func (m *member) Launch() error {\n\tm.startStandIn()"),
    ("integration/cluster.go", "func (m *member) Close() {", "func (m *member) Close() {\n\tdefer m.stopStandIn()"),
    ("integration/cluster.go", "ID() types.ID { return m.s.ID() }", "ID() types.ID { return m.standIn.id }"),
    ("integration/cluster.go", "\tpossibleLead := make(", "\treturn standInLeader(membs)\n\tpossibleLead := make("),
    ("integration/cluster.go", "others ...*member) {\n\tfor", "others ...*member) {\n\tm.signalNode(19)\n\tfor"),  # SIGSTOP
    ("integration/cluster.go", "others ...*member) {\n\tfor", "others ...*member) {\n\tm.signalNode(18)\n\tfor"),  # SIGCONT
]


def build(work, suite, patches):
    """Returns the test program."""
    program, source = work / f"{suite}.test", work / ETCD
    newest = max(file.stat().st_mtime for file in (HERE / "run.py", HERE / "stand_in.go"))
    if program.exists() and program.stat().st_mtime > newest:
        return program
    print(f"building the tests of {SUITES[suite][0]}", flush=True)
    shutil.rmtree(source, ignore_errors=True)
    shutil.copytree(GOCODE / ETCD, source, ignore_dangling_symlinks=True)
    if patches:
        shutil.copy(HERE / "stand_in.go", source / "integration")
    for name, old, new in patches:
        text = (source / name).read_text()
        assert old in text, f"{name} has no {old!r}"
        (source / name).write_text(text.replace(old, new, 1))
    # Without optimization it takes half as long.
    subprocess.run(["go", "test", "-c", "-vet=off", "-trimpath", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w", "-o", program],
                   cwd=source / SUITES[suite][0], check=True,
                   env={"PATH": os.environ["PATH"], "GO111MODULE": "off", "GOPATH": f"{work}:{GOCODE}", "CGO_ENABLED": "0",
                        "GOCACHE": str(work.parent / "cache")})
    return program


def tests_of(program, suite):
    package, patterns = SUITES[suite]
    text = "".join(file.read_text() for pattern in patterns for file in (GOCODE / ETCD / package).glob(f"{pattern}_test.go"))
    listed = subprocess.run([program, "-test.list", "^Test"], capture_output=True, text=True).stdout.split()
    return [name for name in listed if f"func {name}(" in text]


def run_one(program, suite, name, options, places):
    """Returns PASS, FAIL or SKIP, and the output."""
    place = places.get()
    with tempfile.TemporaryDirectory() as name_of_scratch:
        scratch = Path(name_of_scratch)
        here = scratch / SUITES[suite][0]
        for directory in (here, scratch / "integration", scratch / "bin"):
            directory.mkdir(parents=True, exist_ok=True)
        for fixtures in ("fixtures", "fixtures-expired"):
            (scratch / "integration" / fixtures).symlink_to(GOCODE / ETCD / "integration" / fixtures)
        debians = options.build / "etcd/usr/bin"
        (scratch / "bin/etcd").symlink_to(debians / "etcd" if options.etcd else HERE / "stand_in.py")
        (scratch / "bin/etcdctl").symlink_to(debians / "etcdctl")
        env = {"PATH": os.environ["PATH"], "TMPDIR": str(scratch), "KVBUS_TEST_BIN": str(options.build / "bin"), "KVBUS_TEST_SHARED": str(scratch),
               "KVBUS_TEST_STAND_IN": str(HERE / "stand_in.py"), "KVBUS_TEST_PORT": str(20100 + 100 * place)}
        with open(scratch / "output", "w+", errors="replace") as output:
            test = subprocess.Popen([*options.prefix, program, "-test.v", "-test.timeout=150s", f"-test.run=^{name}$"], cwd=here, env=env,
                                    stdout=output, stderr=output, start_new_session=True)
            test.wait()
            try:
                os.killpg(test.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
            output.seek(0)
            text = output.read()
    places.put(place)
    verdict = re.search(rf"^--- (PASS|SKIP): {name} ", text, re.MULTILINE)
    return verdict[1] if verdict else "FAIL", text


def known_failures():
    lines = (HERE / "failures.txt").read_text().splitlines()
    return {word for line in lines if not line.startswith("#") for word in line.split()}


def own_network():
    """The end-to-end tests have fixed ports, so each gets a network of its own where that is allowed."""
    prefix = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    return prefix if subprocess.run([*prefix, "true"], capture_output=True).returncode == 0 else []


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda name: Path(name).resolve())
    parser.add_argument("--suite", action="append", choices=SUITES)
    parser.add_argument("--match", default="")
    parser.add_argument("--etcd", action="store_true")
    parser.add_argument("--jobs", type=int, default=3)
    options = parser.parse_args()
    options.prefix = own_network()
    work = options.build / "etcd_tests" / ("etcd" if options.etcd else "kvbus")
    work.mkdir(parents=True, exist_ok=True)
    known, unknown = known_failures(), []
    for suite in options.suite or SUITES:
        program = build(work, suite, [] if options.etcd else LEAD_TO_STAND_INS)
        names = [name for name in tests_of(program, suite) if re.search(options.match, f"{suite}/{name}")]
        jobs = options.jobs if options.prefix or suite != "e2e" else 1
        places = queue.Queue()
        for place in range(jobs):
            places.put(place)
        counts = {"PASS": 0, "FAIL": 0, "SKIP": 0}
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            for name, (verdict, output) in zip(names, pool.map(lambda name: run_one(program, suite, name, options, places), names)):
                counts[verdict] += 1
                (work / f"{suite}.{name}.log").write_text(output)
                is_known = f"{suite}/{name}" in known
                if verdict == "FAIL" and not is_known:
                    unknown.append(f"{suite}.{name}")
                print(verdict, f"{suite}/{name}", "(in failures.txt)" if is_known else "", flush=True)
        print(f"{suite}: {counts['PASS']} passed, {counts['FAIL']} failed, {counts['SKIP']} skipped", flush=True)
    for name in unknown:
        print(f"not in failures.txt: {name}; its output is in {work}/{name}.log")
    return 1 if unknown else 0


sys.exit(main())
