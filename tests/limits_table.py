"""Holds deploy/LIMITS.md against the constants that it names. Usage: limits_table.py SOURCE_DIR"""
import pathlib
import re
import sys

UNITS = {"": 1, "bytes": 1, "KiB": 1 << 10, "MiB": 1 << 20, "ms": 1, "s": 1000, "min": 60_000, "days": 86_400_000}
ROW = re.compile(r"\| [^|]+ \| ([\d,.]+) ?(\w*) \| [^|]* \| `(\S+)` `(\w+)` \|")


def constant(source, name):
    """The value of `name = EXPRESSION` or `name{EXPRESSION}`; durations in milliseconds."""
    found = re.search(rf"(\w*)[ .]{name}(?: =([^;,]+)|\{{([^;]+)\}};)", source)
    if not found:
        return None
    text = found[2] or f"{found[1]}{{{found[3]}}}"
    for kind, factor in (("milliseconds", 1), ("seconds", 1000), ("minutes", 60_000), ("int64_t", 1)):
        text = re.sub(rf"[\w:]*{kind}\{{(.*?)\}}", rf"(\1) * {factor}", text)
    text = re.sub(r"[a-z]\w*", lambda other: str(constant(source, other[0])), re.sub(r"['}\n]", "", text))
    return eval(text.strip(), {"__builtins__": {}})


def complaints(root):
    rows = [line for line in (root / "deploy/LIMITS.md").read_text().splitlines() if line.startswith("|")]
    listed = set()
    for line in rows[2:]:
        if line.startswith("| **"):
            continue
        row = ROW.fullmatch(line)
        if not row:
            yield f"cannot read the row: {line}"
            continue
        number, unit, file, name = row.groups()
        listed.add((file, name))
        value = constant((root / "src" / file).read_text(), name)
        if value != float(number.replace(",", "")) * UNITS[unit]:
            yield f"{file} has {name} = {value}, the page {number} {unit}"
    for name in re.findall(r"constexpr \S+ (\w+_max) =", (root / "src/wire/limits.h").read_text()):
        if ("wire/limits.h", name) not in listed:
            yield f"{name} of wire/limits.h is missing on the page"


if __name__ == "__main__":
    sys.exit("\n".join(complaints(pathlib.Path(sys.argv[1]))) or 0)
