"""A migration. It reaches the TCP service counter, and says so. With $GATE, it waits for that file."""

import os
import socket
import time

with socket.create_connection(("counter", 7000), timeout=60) as peer:
    peer.shutdown(socket.SHUT_WR)
    print("migrated:", peer.makefile().read(), flush=True)
while "GATE" in os.environ and not os.path.exists(os.environ["GATE"]):
    time.sleep(0.05)
