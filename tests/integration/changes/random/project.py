"""The folder of the application: its files, its commits, and the advice that changes them."""

from __future__ import annotations

import copy
import os
import re
import shlex
import shutil
from pathlib import Path

from commands import Failure, attempt, run
from program import program_text
from source import Source, number_of

APP = Path("site.app")
GIT = ("git", "-c", "user.name=test", "-c", "user.email=test@example.org")
# With this target, the build node does not start the cells.
MAKE_ARGUMENTS = ("--", "-s", "program")
BUILD = ("cell", "-q", "build", "--fix", *MAKE_ARGUMENTS)
# The variables of psql name the server of the build node.
DATABASE_EMPTY = (
    "DROP SCHEMA public CASCADE; CREATE SCHEMA public; "
    "DELETE FROM cell.tables; DELETE FROM cell.versions"
)


def folder_rename(old: str, new: str) -> None:
    # A revert leaves the files that git ignores.
    shutil.rmtree(new, ignore_errors=True)
    Path(old).rename(new)
    for suffix in ("c", "cell"):
        Path(new, f"{old}.{suffix}").rename(Path(new, f"{new}.{suffix}"))
    for path in (Path(new, f"{new}.cell"), Path(new, ".cell/project")):
        path.write_text(path.read_text().replace(old, new))
    APP.write_text(re.sub(f"(?m)^(cells = .*){old}\\b", f"\\g<1>{new}", APP.read_text()))


class Project:
    def __init__(self, namespace: str, source: Source) -> None:
        self.namespace = namespace
        self.source = source  # what the files say
        self.commits: list[Source] = []
        APP.write_text(f"[app]\ncells = {' '.join(cell.name for cell in source.cells)}\n")
        Path(".gitignore").write_text("build\n")
        run(*GIT, "init", "-q")

    def build(self) -> None:
        for i, cell in enumerate(self.source.cells):
            if self.commits and not Path(cell.name, "Makefile").exists():
                folder_rename(self.commits[-1].cells[i].name, cell.name)
            path = Path(cell.name, f"{cell.name}.c")
            text = program_text(self.source, i, self.namespace)
            if path.read_text() != text:
                path.write_text(text)
        result = attempt(*BUILD, on_builder=True)
        if result.returncode == 0:
            return
        output = result.stdout + result.stderr
        if "build it on an empty database" not in output:
            raise Failure(f"the build failed:\n{output}")
        print("    advice: an empty database for the build")
        run(f"{os.environ['PG_BIN']}/psql", "-X", "-c", DATABASE_EMPTY)
        run(*BUILD, on_builder=True)

    def commit(self) -> None:
        run(*GIT, "add", "--all")
        run(*GIT, "commit", "-q", "--allow-empty", "-m", f"commit {len(self.commits)}")
        self.commits.append(copy.deepcopy(self.source))

    def revert(self, n_commits: int) -> None:
        run(*GIT, "revert", "--no-commit", f"HEAD~{n_commits}..HEAD")
        self.source = copy.deepcopy(self.commits[-1 - n_commits])

    # ---- advice; each function returns what it has typed, or "" ----

    def line_follow(self, refusal: str) -> str:
        """A rename is right if both names mean one item. Otherwise the old item stays unused."""
        rename = re.search(r"\[renamed\] \w+\.(\S+) = (\S+)", refusal)
        unused = re.search(r"\[unused\] \w+ = (\S+)", refusal)
        if rename and number_of(rename[1]) == number_of(rename[2]):
            line = rename[0]
        elif unused:
            line = unused[0]
        else:
            return ""
        APP.write_text(f"{APP.read_text()}{line}\n")
        return line

    def unused_follow(self, refusal: str) -> str:
        """An item that was unused has come back, so its line is stale."""
        advice = re.search(r"is a former name of the (\w+) (\S+), so it would get", refusal)
        if not advice:
            return ""
        line = f"[unused] {advice[1]} = {advice[2]}\n"
        if line not in APP.read_text():
            return ""
        APP.write_text(APP.read_text().replace(line, ""))
        return f"remove {line.strip()}"

    def lock_follow(self, refusal: str) -> str:
        command = re.search(r"cell build --(field|column) .*", refusal)
        if not command:
            return ""
        run(*shlex.split(command[0]), *MAKE_ARGUMENTS, on_builder=True)
        return command[0]

    def attribute_follow(self, refusal: str) -> str:
        """A name that the source has lost is either a former name, or a dropped column."""
        for advice in re.finditer(r'renamed\(from = "(\w+)"\)', refusal):
            item = self.source.find(advice[1])
            if item and advice[1] not in (item.name, item.former):
                item.former = advice[1]
                self.build()
                return advice[0]
        return ""

    def drop_follow(self, refusal: str, tables: dict[int, int]) -> str:
        """TABLES has the table of each stored column."""
        for advice in re.finditer(r'dropped\("(\w+)"\)', refusal):
            for table in self.source.declared_tables():
                if tables.get(number_of(advice[1])) != table.number:
                    continue
                if not self.source.find(advice[1]) and advice[1] not in table.dropped:
                    table.dropped.append(advice[1])
                    self.build()
                    return advice[0]
        return ""

    def loss_follow(self, refusal: str) -> str:
        """A revert does not bring a dropped column back."""
        advice = re.search(r"\.(\w+), which was dropped; change the declaration to match", refusal)
        if not advice:
            return ""
        for table in self.source.tables:
            table.columns = [it for it in table.columns if it.number != number_of(advice[1])]
        self.build()
        return f"remove {advice[1]}"
