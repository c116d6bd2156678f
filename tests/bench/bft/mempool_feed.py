"""usage: mempool_feed.py SOCKET [PREFIX N]

Keep CometBFT's mempool full, and return when it is empty again. The transactions are
N puts for kvstore, or else the lines of stdin in base64.
"""

import base64
import json
import socket
import sys
import time
from typing import Any

BATCH = 10  # the most that CometBFT takes in one request
BURST = 500
BACKLOG = 3500  # with a burst, as many as wait in the load `calls`

connection = socket.socket(socket.AF_UNIX)
connection.connect(sys.argv[1])
replies = connection.makefile("rb")


def request(method: str, params: list[dict[str, str]]) -> bytes:
    body = json.dumps([{"id": 1, "method": method, "params": each} for each in params])
    head = f"POST / HTTP/1.1\r\nHost: cometbft\r\nContent-Length: {len(body)}\r\n\r\n"
    return (head + body).encode()


def reply() -> bytes:
    length = 0
    while header := replies.readline().strip():
        if header.startswith(b"Content-Length:"):
            length = int(header.split()[1])
    body = replies.read(length)
    assert body and b'"error"' not in body, body
    return body


def call(method: str, params: dict[str, str]) -> Any:
    connection.sendall(request(method, [params]))
    return json.loads(reply())["result"]


def send_burst(burst: list[str]) -> None:
    """The requests are pipelined, so that round trips do not set the rate."""
    requests = [
        request("broadcast_tx_async", [{"tx": line} for line in burst[at : at + BATCH]])
        for at in range(0, len(burst), BATCH)
    ]
    connection.sendall(b"".join(requests))
    for _ in requests:
        reply()


def await_backlog(most: int) -> None:
    while int(call("num_unconfirmed_txs", {})["total"]) > most:
        time.sleep(0.025)


if len(sys.argv) > 2:
    puts = (f"{sys.argv[2]}-{i}={i:032}" for i in range(int(sys.argv[3])))
    lines = [base64.b64encode(put.encode()).decode() for put in puts]
else:
    lines = sys.stdin.read().split()
last = lines.pop()
for start in range(0, len(lines), BURST):
    await_backlog(BACKLOG)
    send_burst(lines[start : start + BURST])
assert call("broadcast_tx_sync", {"tx": last})["code"] == 0
await_backlog(0)
