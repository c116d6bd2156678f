"""The processes that the driver starts: a node and clients."""

import contextlib
import json
import os
import select
import signal
import struct
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from schema import BUILD, PROGRAMS, Fields, Message, current


def until(condition: Callable[[], object]) -> None:
    """Wait for a condition. The time limit of the case ends a wait that is in vain."""
    while not condition():
        time.sleep(0.005)


def cell(*words: str, check: bool = True) -> str:
    done = subprocess.run(["cell", *words], capture_output=True, text=True, check=False)
    assert not check or done.returncode == 0, done.stderr
    return done.stdout


def instances(name: str) -> list[Fields]:
    running = json.loads(cell("ps", "--json"))["instances"]
    return [each for each in running if each["cell"] == name and each["pid"]]


def kill(name: str) -> None:
    """Kill a cell's program, but not its cell-host. Wait until the instance has ended."""
    # The node may still list an instance that an earlier case has ended.
    until(lambda: len(instances(name)) == 1)
    (pid,) = (each["pid"] for each in instances(name))
    children = subprocess.run(
        ["pgrep", "-P", str(pid)], stdout=subprocess.PIPE, check=False
    ).stdout.split()
    ended = os.pidfd_open(pid)
    os.kill(int(children[0]) if children else pid, signal.SIGKILL)
    select.select([ended], [], [])
    os.close(ended)


def _gather_manifests(home: Path, languages: list[str]) -> None:
    """Link the manifests into home, and add "relay", a C server that may call them all."""
    folders = [BUILD / "cells/log", *(PROGRAMS / each for each in languages)]
    manifests = {m.stem: m for folder in folders for m in folder.glob("*.cell")}
    for manifest in manifests.values():
        (home / manifest.name).symlink_to(manifest)
    uses = "".join(f"{name} = app\n" for name in manifests)
    (home / "relay.cell").write_text(f"[cell]\nexec = {PROGRAMS}/c/server\n[uses]\n{uses}")


@contextlib.contextmanager
def node(languages: list[str], rings: str = "") -> Iterator[None]:
    """Run a node with the cells of these languages, and point the environment to it."""
    with tempfile.TemporaryDirectory(prefix="cell-conformance.") as temporary:
        home = Path(temporary)
        home.chmod(0o755)
        (home / "run").mkdir(0o700)
        _gather_manifests(home, languages)
        (home / "run/node.conf").write_text(
            f"[node]\nname = {node_name()}\nlog = log\ncells = {home}\n"
        )
        os.environ.update(CELL_RUNDIR=f"{home}/run", CELL_STATEDIR=f"{home}/state")
        os.environ["CELL_RINGS"] = rings
        with (home / "output").open("w") as log, subprocess.Popen(["cellcore"], stderr=log) as core:
            try:
                until(lambda: core.poll() is not None or cell("ps", "--json", check=False))
                assert core.poll() is None, (home / "output").read_text()
                yield
            finally:
                core.terminate()


def node_name() -> str:
    return f"conformance{os.getpid()}"


class Client:
    """A conformance client. It starts with its first command."""

    def __init__(self, program: Path, schema: SimpleNamespace = current) -> None:
        self._program = program
        self._schema = schema
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def pid(self) -> int:
        assert self._process
        return self._process.pid

    def send(self, **command: Any) -> None:
        if not self._process:
            self._process = subprocess.Popen(
                [self._program], stdin=subprocess.PIPE, stdout=subprocess.PIPE
            )
        assert self._process.stdin
        encoded = self._schema.Command(**command).SerializeToString()
        self._process.stdin.write(struct.pack("<I", len(encoded)) + encoded)
        self._process.stdin.flush()

    def receive(self) -> Message:
        assert self._process and self._process.stdout
        header = self._process.stdout.read(4)
        assert header, f"{self._program} exited with {self._process.wait()}"
        (length,) = struct.unpack("<I", header)
        return self._schema.Report.FromString(self._process.stdout.read(length))

    def execute(self, **command: Any) -> Message:
        self.send(**command)
        return self.receive()

    def close(self) -> int:
        """End the client's input, and return its exit status."""
        if not self._process:
            return 0
        self._process.communicate()
        status, self._process = self._process.returncode, None
        return status

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()
            self._process = None
