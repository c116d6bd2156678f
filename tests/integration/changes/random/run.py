"""Takes random steps with an application, and compares production with a model after each.

    run.py STATE begin SEED ENGINE NAMESPACE
    run.py STATE steps N
    run.py STATE end

The file STATE keeps the model in between. $BUILDER is the folder of the node that builds.
"""

from __future__ import annotations

import copy
import pickle
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

from commands import Failure, attempt, cell_json, eventually, expect, run
from edits import Editor, optional_items
from project import Project
from source import Source
from tables import Tables
from work import Work

DEPLOY = ("cell", "deploy", "--grant")
UNDO = ("cell", "rollout", "undo", "site", "--grant")
REFUSED = 1
ADVICE_MAX = 10
WAIT_MAX_STEPS = 6
# The gate watches a version without calls for one second.
ROLLOUT_S = 1.0


class Run:
    def __init__(self, seed: int, engine: str, namespace: str) -> None:
        print(f"Seed {seed} on {engine}:")
        self.seed = seed
        self.editor = Editor(seed, can_move_tables=engine != "sqlite")
        self.random = self.editor.random
        source = self.editor.first_source()
        self.project = Project(namespace, source)
        self.tables = Tables(engine, source)
        self.work = Work(engine, source)
        self.releases: dict[int, Source] = {}
        self.step = 0

    # ---- releasing ----

    def advice_follow(self, refusal: str, options: list[str], may_edit: bool) -> None:
        project, typed = self.project, ""
        if may_edit:
            stored = self.tables.stored
            tables = {column: table for table in stored for column in stored[table].columns}
            typed = (
                project.line_follow(refusal)
                or project.unused_follow(refusal)
                or project.lock_follow(refusal)
                or project.attribute_follow(refusal)
                or project.drop_follow(refusal, tables)
                or project.loss_follow(refusal)
            )
        risk = re.search(r"(?:add|:  ) ((?:--accept \S+ ?)+)$", refusal, re.MULTILINE)
        if not typed and risk and risk[1] not in " ".join(options):
            typed = risk[1]
            options += typed.split()
        if not typed:
            raise Failure(f"this refusal has no advice that helps:\n{refusal}")
        print(f"    advice: {typed}")

    def until_accepted(self, command: tuple[str, ...], options: list[str]) -> str:
        """Repeat COMMAND with the advice of each refusal, and return what it has printed."""
        for _ in range(ADVICE_MAX):
            result = attempt(*command, *options)
            output = result.stdout + result.stderr
            if result.returncode == 0:
                return output
            if result.returncode != REFUSED:
                raise Failure(f"`{' '.join(command)}` failed:\n{output}")
            self.advice_follow(output, options, may_edit=command != UNDO)
        raise Failure(f"the advice does not end:\n{output}")

    def released(self, source: Source) -> None:
        source = copy.deepcopy(source)
        self.releases[newest_release()] = source
        self.tables.follow(source)
        self.work.source = source

    def deploy(self, kill_after_s: float | None = None) -> None:
        options: list[str] = []
        self.project.build()
        plan = self.until_accepted((*DEPLOY, "--plan"), options)
        doomed = self.tables.doomed_by(self.project.source)
        expect(f"{plan}The final steps of this plan", plan.count("cannot be undone"), len(doomed))
        self.project.commit()
        if kill_after_s is not None:
            deploy_kill(options, kill_after_s)
        result = attempt(*DEPLOY, *options)
        # An order of the killed deploy may arrive after this one has made its plan.
        if kill_after_s is not None and "has just changed; try again" in result.stderr:
            print("    advice: try again")
            result = attempt(*DEPLOY, *options)
        if result.returncode:
            raise Failure(f"`{' '.join(DEPLOY)}` failed:\n{result.stdout}{result.stderr}")
        self.released(self.project.source)

    def undo(self) -> None:
        earlier = self.releases[sorted(self.releases)[-2]]
        if self.tables.lacks_column_of(earlier):
            print("    it needs a dropped column")
            expect("the status of that undo", attempt(*UNDO).returncode, REFUSED)
            return
        output = self.until_accepted(UNDO, [])
        self.released(self.releases[int(re.findall(r"what release (\d+) had", output)[0])])

    # ---- steps ----

    def check(self, due: int) -> None:
        """Compare production with the model. Then add rows, and work for the step DUE."""
        eventually(self.tables.catalog_check)
        self.tables.rows_check()
        self.tables.fill(self.step)
        eventually(self.tables.probe)
        self.tables.rows_check()
        self.work.fill(self.step, due)
        self.work.release(self.step)
        eventually(self.work.check)
        eventually(health_check)

    def begin(self) -> None:
        print("0. the first deploy")
        self.deploy()
        self.check(WAIT_MAX_STEPS)

    def step_take(self) -> None:
        self.step += 1
        kind = self.random.choices(["edit", "revert", "undo"], [13, 4, 3])[0]
        is_killed = self.random.random() < 0.25
        kill_after_s = self.random.uniform(0, ROLLOUT_S) if is_killed else None
        if kind == "undo" and len(self.releases) > 1:
            print(f"{self.step}. undo")
            self.undo()
        elif kind == "revert" and self.step > 1:
            n_commits = self.random.randint(1, min(3, len(self.project.commits) - 1))
            print(f"{self.step}. revert the last {n_commits}")
            self.project.revert(n_commits)
            self.deploy(kill_after_s)
        else:
            print(f"{self.step}. {self.editor.edit(self.project.source)}")
            self.deploy(kill_after_s)
        self.check(self.step + self.random.randint(1, WAIT_MAX_STEPS))

    def end(self) -> None:
        self.step += WAIT_MAX_STEPS
        print("At the end, all items return, and all work is done.")
        for item in optional_items(self.project.source):
            item.is_declared = True
        self.deploy()
        self.check(self.step)
        work = self.work
        expect("the work that is left", work.messages + work.tasks + work.workflows, [])


def newest_release() -> int:
    return int(cell_json("rollout", "history", "site")["history"][0]["release"])


def deploy_kill(options: list[str], after_s: float) -> None:
    """Kill a deploy, some time after it has ordered its first cell."""
    release = newest_release()
    with subprocess.Popen([*DEPLOY, *options], stderr=subprocess.DEVNULL) as deploy:
        while deploy.poll() is None and newest_release() == release:
            time.sleep(0.2)
        time.sleep(after_s)
        deploy.kill()
    if deploy.returncode == -signal.SIGKILL:
        print(f"    killed after {after_s:.2f} s")


def health_check() -> None:
    run("cell", "health")


def main(state: Path, verb: str, arguments: list[str]) -> int:
    if verb == "begin":
        it = Run(int(arguments[0]), arguments[1], arguments[2])
    else:
        it = pickle.loads(state.read_bytes())
    try:
        if verb == "begin":
            it.begin()
        elif verb == "steps":
            print("A fresh node builds.")
            for _ in range(int(arguments[0])):
                it.step_take()
        else:
            it.end()
    except Failure as failure:
        print(f"\nSeed {it.seed} has failed: {failure}")
        return 1
    state.write_bytes(pickle.dumps(it))
    return 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), sys.argv[2], sys.argv[3:]))
