"""read_report.py JUNIT_FILE: prints result, seconds, name and output of each test in a report of ctest.

Tabs separate the fields, and a NUL byte ends each test.
"""
import sys
from xml.etree import ElementTree


def result_of(case: ElementTree.Element) -> str:
    if case.get("status") == "run":
        return "passed"
    # ctest also calls a test skipped when its program is missing, or when its fixture failed.
    skip = case.find("skipped")
    is_skipped = case.get("status") == "disabled" or (skip is not None and skip.get("message", "").startswith("SKIP_"))
    return "skipped" if is_skipped else "failed"


def main(report: str) -> None:
    for case in ElementTree.parse(report).iter("testcase"):
        result = result_of(case)
        output = "" if result == "passed" else case.findtext("system-out", "")
        print(result, round(float(case.get("time", "0"))), case.get("name"), output, sep="\t", end="\0")


if __name__ == "__main__":
    main(sys.argv[1])
