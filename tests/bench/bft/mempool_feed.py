"""usage: mempool_feed.py SOCKET [PREFIX N]

Keep CometBFT's mempool full, and return when it is empty again. The transactions are
N puts for kvstore, or else the lines of stdin in base64.
"""

import base64
import http.client
import json
import socket
import sys
import time
from typing import Any

BATCH = 10  # the most that CometBFT takes in one request
BURST = 500
BACKLOG = 4000  # its mempool has room for 5,000

connection = http.client.HTTPConnection("cometbft")
connection.auto_open = 0
connection.sock = socket.socket(socket.AF_UNIX)
connection.sock.connect(sys.argv[1])


def call(method: str, params: list[dict[str, str]]) -> Any:
    requests = [{"id": 1, "method": method, "params": each} for each in params]
    connection.request("POST", "/", json.dumps(requests))
    reply = connection.getresponse().read()
    assert b'"error"' not in reply, reply
    return json.loads(reply)


def await_backlog(most: int) -> None:
    while int(call("num_unconfirmed_txs", [{}])["result"]["total"]) > most:
        time.sleep(0.01)


if len(sys.argv) > 2:
    puts = (f"{sys.argv[2]}-{i}={i:032}" for i in range(int(sys.argv[3])))
    lines = [base64.b64encode(put.encode()).decode() for put in puts]
else:
    lines = sys.stdin.read().split()
for at in range(0, len(lines) - 1, BATCH):
    if at % BURST == 0:
        await_backlog(BACKLOG)
    end = min(at + BATCH, len(lines) - 1)
    call("broadcast_tx_async", [{"tx": line} for line in lines[at:end]])
assert call("broadcast_tx_sync", [{"tx": lines[-1]}])["result"]["code"] == 0
await_backlog(0)
