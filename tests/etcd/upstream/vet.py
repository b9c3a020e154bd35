"""vet.py WORK_DIR GO_VET_COMMAND...: vets stand_in.go, which compiles only as a part of etcd's package `integration`."""
import os
import re
import subprocess
import sys
from pathlib import Path

from run import ETCD, GOCODE, LEAD_TO_STAND_INS, copy_sources

work = Path(sys.argv[1]).resolve()
package = work / ETCD / "integration"
copy_sources(work / ETCD, LEAD_TO_STAND_INS)
for test in package.glob("*_test.go"):
    test.unlink()
done = subprocess.run(sys.argv[2:], cwd=package, env=os.environ | {"GOPATH": f"{work}:{GOCODE}"}, stderr=subprocess.PIPE, text=True)
about_etcds_files = re.compile(r"#|\./(?!stand_in)\w+\.go:\d")
sys.exit("\n".join(line for line in done.stderr.splitlines() if not about_etcds_files.match(line)) or 0)
