"""Runs commands, and waits for what they do in the background."""

from __future__ import annotations

import json
import os
import subprocess
import time
from collections.abc import Callable
from typing import Any

PATIENCE_S = 60


class Failure(Exception):
    """Production differs from the model, or a command has failed."""


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise Failure(f"{what}:\n  found  {found}\n  wanted {wanted}")


def eventually(check: Callable[[], None]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    pause_s = 0.2
    while time.monotonic() < deadline:
        try:
            return check()
        except Failure:
            time.sleep(pause_s)
            pause_s *= 1.5
    return check()


def attempt(*words: str, on_builder: bool = False) -> subprocess.CompletedProcess[str]:
    """Run a command that may fail."""
    env = dict(os.environ)
    if on_builder:
        env = {name: value for name, value in env.items() if "CELL_GATEWAY" not in name}
        env["CELL_RUNDIR"] = env["BUILDER"] + "/run"
        env["CELL_STATEDIR"] = env["BUILDER"] + "/state"
    return subprocess.run(words, env=env, capture_output=True, text=True, check=False)


def run(*words: str, on_builder: bool = False) -> str:
    result = attempt(*words, on_builder=on_builder)
    if result.returncode:
        raise Failure(f"`{' '.join(words)}` failed:\n{result.stdout}{result.stderr}")
    return result.stdout


def cell_json(*words: str) -> Any:
    return json.loads(run("cell", *words, "--json"))


def request(item: int, values: list[int]) -> str:
    return json.dumps({"item": item, "values": values})


def call(cell: str, verb: str, item: int, values: list[int]) -> list[int]:
    """Call a handler of program.py."""
    reply = cell_json("call", cell, verb, request(item, values))
    return [int(value) for value in reply.get("values", [])]


def call_status(cell: str, verb: str, item: int, values: list[int]) -> int:
    """Return the exit status of such a call."""
    return attempt("cell", "call", cell, verb, request(item, values)).returncode


def rows_scan(table: str) -> list[Any]:
    return [json.loads(line) for line in run("cell", "db", "scan", table, "--json").splitlines()]
