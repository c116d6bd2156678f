"""Finding the node, and opening a socket to one of its cells."""

import contextlib
import os
import re
import socket
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from ._errors import PermissionDeniedError, UnavailableError

# Python allocates this much for each read. malloc would use mmap for 128 KiB.
READ_SIZE = 96 << 10

_NAME = re.compile(r"[a-z][a-z0-9-]{0,62}(@[!-~]+)?")
_SOCKET_PATH_MAX = 107


@dataclass(frozen=True)
class Target:
    """A cell, and the run directory of the node to ask for it."""

    cell: str
    rundir: str | None

    def __post_init__(self) -> None:
        if not isinstance(self.cell, str):
            raise TypeError(f"cell: expected str, got {type(self.cell).__name__}")
        if not _NAME.fullmatch(self.cell):
            raise ValueError(f"{self.cell!r} is not a cell's name, such as 'shop' or 'shop@node2'")

    def dial(self) -> tuple[socket.socket, bytes] | None:
        """Return a socket and the bytes to send first, or None if the node's backlog is full."""
        rundir = self.rundir or find_rundir()
        try:
            if "@" not in self.cell:
                with contextlib.suppress(FileNotFoundError):
                    return connect(f"{rundir}/cells/{self.cell}.sock"), b""
            return connect(f"{rundir}/connect.sock"), f"{self.cell}\n".encode()
        except BlockingIOError:
            return None
        except (FileNotFoundError, ConnectionRefusedError):
            raise UnavailableError(f"no node runs at {rundir}; `cell up` starts one") from None
        except OSError as error:
            cls = PermissionDeniedError if isinstance(error, PermissionError) else UnavailableError
            raise cls(f"cannot reach cell '{self.cell}' at {rundir}: {error.strerror}") from None


def connect(path: str) -> socket.socket:
    """Return a non-blocking socket that is connected to a path of any length."""
    with contextlib.ExitStack() as always, contextlib.ExitStack() as on_failure:
        if len(os.fsencode(path)) > _SOCKET_PATH_MAX:
            fd = os.open(path, os.O_PATH)
            always.callback(os.close, fd)
            path = f"/proc/self/fd/{fd}"
        sock = on_failure.enter_context(socket.socket(socket.AF_UNIX))
        sock.setblocking(False)
        sock.connect(path)
        on_failure.pop_all()
        return sock


def find_rundir() -> str:
    """Return the run directory that libcell would use."""
    if given := os.environ.get("CELL_RUNDIR"):
        return given
    for folder in _candidates():
        with contextlib.suppress(OSError):
            # Anybody can create a folder in /tmp, so trust only ours and root's.
            if folder.stat().st_uid in (os.geteuid(), 0) and (folder / "core.sock").exists():
                return str(folder)
    raise UnavailableError("no node runs; start one with `cell up`, or set $CELL_RUNDIR")


def _candidates() -> Iterator[Path]:
    with contextlib.suppress(OSError):
        here = Path.cwd()
        for folder in (here, *here.parents):
            yield folder / "rundir"
            yield folder / "rundir/node1"
    uid = os.getuid()
    if uid == 0:
        yield Path("/run/cell")
        return
    if runtime := os.environ.get("XDG_RUNTIME_DIR"):
        yield Path(runtime, "cell")
    yield Path(f"/tmp/cell-{uid}")
    yield Path(f"/run/user/{uid}/cell")
