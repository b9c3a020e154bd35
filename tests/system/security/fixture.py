"""A user for a cluster, and a client that writes all the time."""
import shlex

from harness.cluster import BOUNDS_SPEED, BUILD, KVCTL
from harness.writer import KvctlShell, Writer

OLDER = BUILD / "older/build/bin"


def add_alice(case):
    case.sh("kvctl user add alice; kvctl role add app; kvctl role grant-permission app readwrite app/ --prefix;"
            "kvctl user grant-role alice app")


def start_writer(case, name, flags="", kvctl=KVCTL):
    shell = case.enterContext(KvctlShell([kvctl, *shlex.split(flags), "--command-timeout=30s", "repl"], cwd=case.dir, env=case.env))
    writer = Writer(case, lambda number: shell.run(f"put app/{name}/{number} value", "OK"))
    writer.prefix, writer.shell = f"app/{name}/", shell
    return writer


def check_writer(case, writer, pause_max):
    """Stops the writer. Each write was acknowledged, is there once, and took at most `pause_max` seconds."""
    count = len(writer.finish())
    writer.shell.communicate()
    lines = case.sh(f"kvctl get {writer.prefix} --prefix -w json --text | jq -r '.kvs[] | \"\\(.key_text) \\(.version)\"'")
    case.assertEqual(sorted(lines.splitlines()), sorted(f"{writer.prefix}{number} 1" for number in range(count)))
    print(f"{case.id().rpartition('.')[2]}, {writer.prefix}: {count} writes, none lost, the longest took {writer.longest * 1000:.0f} ms")
    case.assertLess(writer.longest, pause_max if BOUNDS_SPEED else 10)
