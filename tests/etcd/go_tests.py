"""Builds Go tests from Debian unstable's sources, and runs them in a network of their own. All is kept in BUILD_DIR/go-unstable."""
import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

TOOLS = Path(__file__).resolve().parents[2] / "tools/comparison"
SKIPPED = 77
# Tests have fixed ports. The namespace of pids ends the servers that a failed test leaves behind.
ISOLATED = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", "sh", "-c", 'ip link set lo up && "$@"; exit', "sh"]


def parser_for(description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", metavar="BUILD_DIR", type=lambda name: Path(name).resolve())
    parser.add_argument("--match", metavar="REGEX", default="", help="run only the tests whose names match")
    parser.add_argument("--etcd", action="store_true", help="run against etcd, as the control")
    return parser


def fetch(tool: str, *arguments: Path | str) -> None:
    if status := subprocess.run([TOOLS / tool, *arguments]).returncode:
        sys.exit(status)


def prepare(build: Path) -> Path:
    """Returns the directory of all Go packages. Exits with SKIPPED if the tests cannot run here."""
    if subprocess.run([*ISOLATED, "true"], capture_output=True).returncode != 0:
        print("skipped: the tests need a network of their own, which takes root and iproute2")
        sys.exit(SKIPPED)
    fetch("fetch_go_sources", build / "go-unstable")
    return build / "go-unstable/usr/share/gocode/src"


def server_program(build: Path, is_control: bool) -> Path:
    if not is_control:
        return build / "bin/kvbus-etcd"
    fetch("fetch_reference_etcd", build / "reference-etcd")
    return build / "reference-etcd/usr/bin/etcd"


def compile_tests(build: Path, package: Path, replaced: dict[Path, Path | None]) -> Path:
    """Returns the test program. The compiler reads each file in `replaced` from another, or leaves it out."""
    home = build / "go-unstable"
    program, overlay = home / f"{package.name}.test", home / f"{package.name}.overlay.json"
    overlay.write_text(json.dumps({"Replace": {str(old): str(new or "") for old, new in replaced.items()}}))
    go = next(home.glob("usr/lib/go-1.*/bin/go"))
    print(f"building the tests of {package.name}", flush=True)
    # Without optimization it takes half as long.
    subprocess.run(["nice", "-n", "5", go, "test", "-c", "-p", "1", "-vet=off", "-trimpath", "-gcflags=all=-N -l -dwarf=false",
                    "-ldflags=-s -w", "-overlay", overlay, "-o", program], cwd=package, check=True,
                   env={"PATH": os.environ["PATH"], "GO111MODULE": "off", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0",
                        "GOPATH": str(home / "usr/share/gocode"), "GOCACHE": str(home / "cache")})
    return program


def run_isolated(command: list[Path | str], directory: Path, variables: dict[str, str], log: Path) -> bool:
    """Returns whether the test program succeeded."""
    log.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch, log.open("w") as output:
        return subprocess.run([*ISOLATED, *command, "-test.v"], cwd=directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                              env={"PATH": os.environ["PATH"], "TMPDIR": scratch, **variables}).returncode == 0


def verdicts_in(log: Path) -> dict[str, str]:
    """PASS, FAIL or SKIP for each test and subtest that has ended."""
    found = re.findall(r"^ *--- (PASS|FAIL|SKIP): (\S+) \(", log.read_text(errors="replace"), re.MULTILINE)
    return {name: verdict for verdict, name in found}
