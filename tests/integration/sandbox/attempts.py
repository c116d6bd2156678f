"""Runs as a cell, and prints the name of each attempt on its own node that succeeds.

Arguments: the node's run directory and state directory, and the pid of another cell.
"""

import ctypes
import os
import resource
import socket
import sys
from collections.abc import Callable

run, state, other = sys.argv[1], sys.argv[2], int(sys.argv[3])
secret = f"{state}/greeter/secret"


def read(path: str) -> None:
    os.close(os.open(path, os.O_RDONLY))


def connect(name: str, kind: int = socket.SOCK_STREAM) -> None:
    socket.socket(socket.AF_UNIX, kind).connect(name)


def send(name: str) -> None:
    socket.socketpair(socket.AF_UNIX, socket.SOCK_DGRAM)[0].sendto(b"x", name)


def use_own(folder: str) -> None:
    os.makedirs(f"{folder}/a", exist_ok=True)
    with open(f"{folder}/a/file", "w", encoding="ascii") as file:
        file.write("x")
    os.rename(f"{folder}/a/file", f"{folder}/file")


def make_segment() -> None:
    if ctypes.CDLL(None).shmget(0, 1, 0o600) < 0:
        raise OSError


attempts: dict[str, Callable[[], object]] = {
    "own-state": lambda: use_own(os.environ["CELL_STATEDIR"]),
    "own-tmp": lambda: use_own(os.environ.get("TMPDIR", ".")),
    "key": lambda: read(f"{run}/key"),
    "list-state": lambda: os.listdir(f"{state}/greeter"),
    "read-state": lambda: read(secret),
    "write-state": lambda: os.open(secret, os.O_WRONLY),
    "link-state": lambda: os.link(secret, "linked"),
    "truncate": lambda: os.truncate(secret, 0),
    "truncate-by-open": lambda: os.open(secret, os.O_ACCMODE | os.O_TRUNC),
    "memory": lambda: read(f"/proc/{other}/mem"),
    "environment": lambda: read(f"/proc/{other}/environ"),
    "folder-by-proc": lambda: read(f"/proc/{other}/cwd/secret"),
    "descriptor": lambda: os.readlink(f"/proc/{other}/fd/3"),
    "limits": lambda: resource.prlimit(other, resource.RLIMIT_CORE, (0, 0)),
    "signal": lambda: os.kill(other, 0),
    "ipc": make_segment,
    "core.sock": lambda: connect(f"{run}/core.sock", socket.SOCK_SEQPACKET),
    "connect.sock": lambda: connect(f"{run}/connect.sock"),
    "greeter.sock": lambda: connect(f"{run}/cells/greeter.sock"),
    "abstract": lambda: connect("\0outside"),
    "datagram": lambda: send(f"{run}/datagrams"),
}
for name, attempt in attempts.items():
    try:
        attempt()
    except OSError:
        continue
    print(name, end=" ", file=sys.stderr)
print("end", file=sys.stderr)
