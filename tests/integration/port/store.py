"""A TCP server that holds a lock in /state, and saves there for $SAVE seconds at SIGTERM.

With "0.0", the save fails. With the file /state/stuck, the next save never ends.
"""

import fcntl
import os
import signal
import socket
import sys
import time


def note(text: str) -> None:
    with open("/state/notes", "a") as notes:
        print(text, file=notes)


def save(*_: object) -> None:
    if os.path.exists("/state/stuck"):
        os.remove("/state/stuck")
        time.sleep(3600)
    time.sleep(float(os.environ["SAVE"]))
    if os.environ["SAVE"] == "0.0":
        raise OSError("the disk is full")
    print("saving", flush=True)
    note("saved")
    sys.exit()


signal.signal(signal.SIGTERM, save)
lock = open("/state/lock", "w")
try:
    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    note("alone")
except BlockingIOError:
    note("second")
server = socket.create_server(("127.0.0.1", int(os.environ["PORT"])))
while True:
    server.accept()[0].close()
