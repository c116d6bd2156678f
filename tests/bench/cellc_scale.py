#!/usr/bin/python3
"""What a file costs cellc in a large project, beside one of a tenth of the size.

cellc.sh -s runs this on its node. Both projects are built twice: first with an empty .cell and
an empty cache, then again unchanged. They take turns, so that noise affects both alike.
"""

import argparse
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path

# Of ten files, one has attributes, one includes a header with some, and eight are plain.
KINDS = ("own attributes", "shared attributes") + ("plain",) * 8

STRUCT = "struct {0} {{ [[validate::range(1, 100)]] long amount; }};\n"
# The part of <cell/cell.h> that the expansions need. The whole would only hide cellc's time.
COMMON = """#pragma once
#include <stdbool.h>
#include <stddef.h>
enum { CELL_INVALID_ARGUMENT = -1 };
struct cell_call;
int cell_refuse(struct cell_call *call, int code, const char *format, ...);
"""


@dataclass
class Sample:
    wall_ms: float
    cpu_ms: float
    peak_mib: float
    faults: float


@dataclass
class Project:
    folder: Path
    n_files: int
    samples: dict[tuple[str, str], list[Sample]] = field(default_factory=dict)

    def write(self) -> None:
        (self.folder / ".cell").mkdir(parents=True)
        (self.folder / "common.h").write_text(COMMON)
        (self.folder / "shared.h").write_text(STRUCT.format("shared"))
        for number in range(self.n_files + len(KINDS)):
            name = f"{self.folder.name}_{number}"
            middle = {
                "own attributes": STRUCT.format(name),
                "shared attributes": '#include "shared.h"\n',
                "plain": "",
            }[KINDS[number % len(KINDS)]]
            (self.folder / f"f{number}.c").write_text(
                f'#include "common.h"\n{middle}int {name}(void) {{ return {number}; }}\n'
            )

    def command(self, number: int) -> list[str]:
        return ["cellc", "-std=gnu2x", "-MMD", "-c", f"f{number}.c"]

    def compile(self, build: str, number: int) -> None:
        os.chdir(self.folder)
        start = time.perf_counter()
        _, status, usage = os.wait4(os.posix_spawnp("cellc", self.command(number), os.environ), 0)
        wall_s = time.perf_counter() - start
        if status != 0:
            sys.exit(f"cellc_scale.py: cellc failed on {self.folder}/f{number}.c")
        self.samples.setdefault((build, KINDS[number % len(KINDS)]), []).append(
            Sample(
                wall_ms=1000 * wall_s,
                cpu_ms=1000 * (usage.ru_utime + usage.ru_stime),
                peak_mib=usage.ru_maxrss / 1024,
                faults=usage.ru_minflt,
            )
        )

    def median(self, build: str, kind: str, figure: str) -> float:
        values: list[float] = [getattr(one, figure) for one in self.samples[build, kind]]
        return statistics.median(values)

    def system_calls(self, kind: str) -> int:
        """Of cellc and the compiler, for one more file in the finished project."""
        trace = self.folder.parent / "trace"
        command = self.command(self.n_files + KINDS.index(kind))
        subprocess.run(["strace", "-fqq", "-o", trace, *command], cwd=self.folder, check=True)
        return len(re.findall(r"^\d+ +\w+\(", trace.read_text(), re.MULTILINE))


def build_both(build: str, small: Project, large: Project) -> None:
    for number in range(small.n_files):
        small.compile(build, number)
        for other in range(10 * number, 10 * number + 10):
            large.compile(build, other)


def cells_mib() -> float:
    """The memory of the node's cells."""
    cells = json.loads(subprocess.check_output(["cell", "ps", "--json"]))["instances"]
    return float(sum(cell["memory_bytes"] for cell in cells)) / 2**20


def row(label: str, pairs: list[tuple[float, float]]) -> None:
    print(f"{label:<34}" + "".join(f"{a:8.1f} {b:7.1f} {b / a:5.2f}" for a, b in pairs))


def report(small: Project, large: Project) -> None:
    figures = {
        "wall ms": "wall_ms",
        "user+sys ms": "cpu_ms",
        "peak MiB": "peak_mib",
        "page faults": "faults",
    }
    print(f"a file among {small.n_files}, among {large.n_files}, and their ratio (target: 1.00)")
    print(" " * 34 + "".join(f"{title:>22}" for title in figures))
    for build, kind in small.samples:
        row(
            f"{build}, {kind}",
            [
                (small.median(build, kind, figure), large.median(build, kind, figure))
                for figure in figures.values()
            ],
        )
    if not shutil.which("strace"):
        print("system calls are not counted: strace is not installed")
        return
    print(f"{'system calls':>56}")
    for kind in dict.fromkeys(KINDS):
        row(f"one more, {kind}", [(small.system_calls(kind), large.system_calls(kind))])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", type=int, help="of the large project; a multiple of 100")
    parser.add_argument("folder", type=Path, help="where to write the projects")
    options = parser.parse_args()
    if options.files <= 0 or options.files % 100:
        parser.error("the number of files must be a multiple of 100")
    small = Project(options.folder / "small", options.files // 10)
    large = Project(options.folder / "large", options.files)
    small.write()
    large.write()
    # cellc does not cache a file that is newer than 50 ms.
    time.sleep(0.1)
    before_mib = cells_mib()
    build_both("first build", small, large)
    build_both("again", small, large)
    report(small, large)
    print(f"the node's cells: {before_mib:.1f} MiB before, {cells_mib():.1f} MiB after")


if __name__ == "__main__":
    main()
