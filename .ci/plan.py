"""Divide the checks into the parts that .ci/run runs. The same files give the same plan.

usage: plan.py CHECKS COSTS CHANGED

CHECKS has a line "KIND NAME" for each check. The kinds:
  first  a test of `make test`           make   a target of make, with its variables
  test   a test of `make test-all`       lint   a path for scripts/lint.sh
  heavy  a target that only `make check-real` runs
COSTS has lines "SECONDS NAME". CHANGED has a path on each line.

Prints lines "PART KIND NAME". Each check is in `always`, `check-real` or one `shard-N`.
A check of a changed folder is also in `changed`, or else in `over-budget`.
"""

import re
import sys
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

# Seconds on the machine that measured the costs. A larger tree gets more shards, not longer ones.
SHARD_BUDGET = 420
CHANGED_BUDGET = 300

# Estimates, in the same seconds.
NEW_CHECK_COST = 15.0
SANITIZED_TEST_COST = 0.6
LINT_FILE_COST = 0.3
# A part pays once for each further build that its tests need.
BUILD_COSTS = {"sanitizers": 60, "go": 20, "java": 20, "python": 10, "rust": 60, "typescript": 20}

# These folders have stories under another name.
STORY_FOLDERS = {
    "include": "libcell",
    "issue": "auth",
    "kafka": "stream",
    "launch": "cellcore",
    "libcell-json": "libcell",
    "libcell-main": "libcell",
    "libcell-static": "cellc",
    "libcellbroker": "stream",
    "libcelldue": "mail",
    "libcellfollower": "stream",
    "libcells3": "s3",
    "libcellgen": "codegen",
    "libcellhttp": "http",
    "libcellnet": "gateway",
    "linked": "cellc",
    "machine": "cellcore",
    "templates": "web",
    "nats": "stream",
    "project": "cellc",
    "provider": "macro",
    "sqlite": "engines",
    "table-server": "celldb",
}
# Simulations and fault tests begin with the name of their folder, or with one of these words.
TEST_PREFIXES = {
    "autoscale": "autoscaler",
    "call": "libcell",
    "deploy": "autoscaler",
    "directory": "nucleus",
    "due": "libcelldue",
    "found": "consensus",
    "gossip": "nucleus",
    "raft": "consensus",
    "roster": "gateway",
    "spread": "celldb",
    "store": "libcellstore",
    "table": "table-client",
    "thread": "libcell",
}
LANGUAGES = {".go": "go", ".java": "java", ".py": "python", ".rs": "rust", ".ts": "typescript"}
LANGUAGES |= {".mjs": "typescript", ".tsx": "typescript"}


@dataclass(frozen=True)
class Check:
    kind: str
    name: str
    cost: float
    folder: str  # the part of the product that it tests, or ""
    build: str  # a key of BUILD_COSTS, or ""


def folder_of(name: str) -> str:
    """The cell, library or language that a path or a check belongs to; "" if none."""
    patterns = (
        rf"(?:@|^lint-|^check-)({'|'.join(LANGUAGES.values())})\b",
        r"(?:^cells|^core/\w+(?=/[\w-]+/)(?<!include)|^core|\bclients|tests/integration|tests/unit)/([\w-]+)",
        r"(?:^proto|tests/fault|tests/fuzz/corpus|tests/fuzz|tests/sim)/([a-z]+)",
    )
    for pattern in patterns:
        if match := re.search(pattern, name):
            return TEST_PREFIXES.get(match[1], match[1])
    if re.search(r"^(Makefile|scripts/|\.ci/)|rules\.mk$", name):
        return "build"
    return ""


def parse_check(line: str, costs: dict[str, float]) -> Check:
    kind, name = line.split(" ", 1)
    folder = folder_of(name)
    if "-address-undefined/" in name:
        return Check(kind, name, SANITIZED_TEST_COST, folder, build="sanitizers")
    build = folder if kind == "test" and folder in BUILD_COSTS else ""
    return Check(kind, name, costs.get(name, NEW_CHECK_COST), folder, build)


def parse_costs(lines: list[str]) -> dict[str, float]:
    rows = (line.split(" ", 1) for line in lines if not line.startswith("#"))
    return {name: float(seconds) for seconds, name in rows}


def total_cost(checks: list[Check]) -> float:
    builds = {check.build for check in checks if check.build}
    return sum(check.cost for check in checks) + sum(BUILD_COSTS[build] for build in builds)


def plan_shards(checks: list[Check]) -> list[list[Check]]:
    """Each check joins the first shard with room. One that exceeds the budget is alone."""
    shards: list[list[Check]] = []
    for check in sorted(checks, key=lambda c: (c.kind != "test", c.build, c.folder, c.name)):
        for shard in shards:
            if total_cost([*shard, check]) <= SHARD_BUDGET:
                shard.append(check)
                break
        else:
            shards.append([check])
    return shards


def in_fair_order(checks: list[Check]) -> list[Check]:
    """Any prefix gives each folder about the same time, and holds its cheapest checks."""
    spent: dict[tuple[str, str], float] = defaultdict(float)
    rank = {}
    for check in sorted(checks, key=lambda c: (c.cost, c.name)):
        spent[check.folder, check.build] += check.cost
        rank[check] = spent[check.folder, check.build]
    return sorted(rank, key=lambda c: rank[c])


def plan_changed(checks: list[Check], paths: list[str]) -> tuple[list[Check], list[Check]]:
    """The checks of a change: those within the budget, and the others. Lint is never cut."""
    languages = {LANGUAGES.get(Path(path).suffix) for path in paths}
    linters = {f"lint-{language}" for language in languages if language}
    chosen = [check for check in checks if check.name in linters]
    for path in paths:
        if Path(path).exists():
            chosen.append(Check("lint", path, LINT_FILE_COST, folder="", build=""))

    folders = {folder_of(path) for path in paths} - {""}
    folders |= {STORY_FOLDERS[folder] for folder in folders if folder in STORY_FOLDERS}
    related = [check for check in checks if check.folder in folders and check not in chosen]
    edited = [check for check in related if check.name in paths]
    others = [check for check in related if check.name not in paths]

    over_budget = []
    for check in in_fair_order(edited) + in_fair_order(others):
        if total_cost([*chosen, check]) <= CHANGED_BUDGET:
            chosen.append(check)
        else:
            over_budget.append(check)
    return chosen, over_budget


def print_part(part: str, checks: list[Check]) -> None:
    for check in checks:
        print(part, check.kind, check.name)


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    check_lines, cost_lines, paths = (Path(file).read_text().splitlines() for file in sys.argv[1:])
    costs = parse_costs(cost_lines)
    checks = [parse_check(line, costs) for line in check_lines]
    rest = [check for check in checks if check.kind not in ("first", "heavy")]

    print_part("always", [check for check in checks if check.kind == "first"])
    changed, over_budget = plan_changed(rest, paths)
    print_part("changed", changed)
    print_part("over-budget", over_budget)
    for number, shard in enumerate(plan_shards(rest), start=1):
        print_part(f"shard-{number}", shard)
    print_part("check-real", [check for check in checks if check.kind == "heavy"])


if __name__ == "__main__":
    main()
