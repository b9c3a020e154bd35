#!/usr/bin/python3
"""Runs etcd's own tests against kvbus: run.py BUILD_DIR [--suite NAME]... [--match REGEX] [--etcd]

They are built from Debian's golang-etcd-server-dev, into BUILD_DIR/etcd_tests. Each test is a process of its own.
tests/ETCD.md says which may fail. With --etcd they run against etcd itself.
"""
import argparse
import concurrent.futures
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
TABLE = HERE.parents[1] / "ETCD.md"
SHARE_MIN = 0.98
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
    ("integration/cluster.go", "others ...*member) {\n\tfor", 'others ...*member) {\n\tm.partition("add", others)\n\tfor'),
    ("integration/cluster.go", "others ...*member) {\n\tfor", 'others ...*member) {\n\tm.partition("del", others)\n\tfor'),
    ("integration/cluster.go", 'm.ClientURLs[0].String() + "/metrics"', 'm.standIn.url(0) + "/metrics"'),
    ("integration/cluster.go", "\tcli := c.Client(0)\n\t_, err :=", "\tpeerURLs = c.planJoiner(m)\n\tcli := c.Client(0)\n\t_, err :="),
    ("integration/cluster.go", "\tm.isLearner = resp.", "\tc.planJoiner(m, resp.Member.PeerURLs...)\n\tm.isLearner = resp."),
    ("integration/cluster.go", "wMembers := c.getMembers()", "wMembers := standInMembers(c.Members)"),
]
# Tests have fixed ports, and some cut links. Local addresses are looked up after the rules that do so.
OWN_NETWORK = ["unshare", "--net", "sh", "-c",
               'ip link set lo up && ip rule add pref 2 lookup local && ip rule del pref 0 && exec "$@"', "sh"]


def copy_sources(source, patches):
    shutil.rmtree(source, ignore_errors=True)
    shutil.copytree(GOCODE / ETCD, source, ignore_dangling_symlinks=True)
    if patches:
        shutil.copy(HERE / "stand_in.go", source / "integration")
    for name, old, new in patches:
        text = (source / name).read_text()
        assert old in text, f"{name} has no {old!r}"
        (source / name).write_text(text.replace(old, new, 1))


def build(work, suite, patches):
    """Returns the test program."""
    program, source = work / f"{suite}.test", work / ETCD
    newest = max(file.stat().st_mtime for file in (HERE / "run.py", HERE / "stand_in.go"))
    if program.exists() and program.stat().st_mtime > newest:
        return program
    print(f"building the tests of {SUITES[suite][0]}", flush=True)
    copy_sources(source, patches)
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


def run_one(program, suite, name, options):
    """Returns PASS, FAIL or SKIP, and the output."""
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
               "KVBUS_TEST_STAND_IN": str(HERE / "stand_in.py")}
        with open(scratch / "output", "w+", errors="replace") as output:
            test = subprocess.Popen([*OWN_NETWORK, program, "-test.v", "-test.timeout=150s", f"-test.run=^{name}$"], cwd=here, env=env,
                                    stdout=output, stderr=output, start_new_session=True)
            test.wait()
            try:
                os.killpg(test.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
            output.seek(0)
            text = output.read()
    verdict = re.search(rf"^--- (PASS|SKIP): {name} ", text, re.MULTILINE)
    return verdict[1] if verdict else "FAIL", text


def listed_under(heading):
    section = TABLE.read_text().partition(f"### {heading}\n")[2].partition("\n#")[0]
    return set(re.findall(rf"`((?:{'|'.join(SUITES)})/Test\w+)`", section))


def judge(verdicts, work, is_whole):
    """Returns the exit status."""
    ruled_out = listed_under("Ruled out by design")
    unlisted = sorted({name for name, verdict in verdicts.items() if verdict == "FAIL"} - ruled_out - listed_under("Other failures"))
    for name in unlisted:
        print(f"not in {TABLE.name}: {name}; its output is in {work}/{name.replace('/', '.')}.log")
    counted = [verdict for name, verdict in verdicts.items() if verdict != "SKIP" and name not in ruled_out]
    share = counted.count("PASS") / max(len(counted), 1)
    print(f"{counted.count('PASS')} of the {len(counted)} that are not ruled out passed: {share:.1%}")
    return 1 if unlisted or not counted or (is_whole and share < SHARE_MIN) else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda name: Path(name).resolve())
    parser.add_argument("--suite", action="append", choices=SUITES)
    parser.add_argument("--match", default="")
    parser.add_argument("--etcd", action="store_true")
    parser.add_argument("--jobs", type=int, default=3)
    options = parser.parse_args()
    if subprocess.run([*OWN_NETWORK, "true"], capture_output=True).returncode != 0:
        print("skipped: each test needs a network of its own, which takes root and iproute2")
        return 77
    work = options.build / "etcd_tests" / ("etcd" if options.etcd else "kvbus")
    work.mkdir(parents=True, exist_ok=True)
    verdicts = {}
    for suite in options.suite or SUITES:
        program = build(work, suite, [] if options.etcd else LEAD_TO_STAND_INS)
        names = [name for name in tests_of(program, suite) if re.search(options.match, f"{suite}/{name}")]
        with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
            for name, (verdict, output) in zip(names, pool.map(lambda name: run_one(program, suite, name, options), names)):
                verdicts[f"{suite}/{name}"] = verdict
                (work / f"{suite}.{name}.log").write_text(output)
                print(verdict, f"{suite}/{name}", flush=True)
    return judge(verdicts, work, not options.suite and not options.match)


if __name__ == "__main__":
    sys.exit(main())
