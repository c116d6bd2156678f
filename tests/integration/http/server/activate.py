"""activate.py NAME:NAME... COMMAND...: run it with listening sockets, as systemd does."""

import os
import socket
import sys

names = sys.argv[1].split(":")
os.closerange(3, 3 + len(names))
sockets = [socket.create_server(("127.0.0.1", 0)).detach() for _ in names]
assert sockets == list(range(3, 3 + len(names)))
for fd in sockets:
    os.set_inheritable(fd, True)
os.environ.update(
    LISTEN_PID=str(os.getpid()), LISTEN_FDS=str(len(names)), LISTEN_FDNAMES=sys.argv[1]
)
os.execvp(sys.argv[2], sys.argv[2:])
