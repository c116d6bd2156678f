"""A server with faults before anvil, whose port is the argument. Files turn the faults on.

chain-id    it answers eth_chainId with this text
mute        it passes a transaction on, and closes the connection
deaf        it says that it has taken a transaction, and drops it
pruned      it has no old state, and gives the logs of at most 4 blocks
slow        a whole block takes half a second

Each error has the same text, so a client cannot decide by that.
"""

import json
import sys
import time
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

Json = dict[str, Any]


def anvil(method: str, params: list[Any]) -> Json:
    connection = HTTPConnection("127.0.0.1", int(sys.argv[1]))
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
    connection.request("POST", "/", body, {"Content-Type": "application/json"})
    reply: Json = json.load(connection.getresponse())
    connection.close()
    return reply


def is_pruned(method: str, params: list[Any]) -> bool:
    if method == "eth_getLogs":
        return int(params[0]["toBlock"], 16) - int(params[0]["fromBlock"], 16) >= 4
    if method == "eth_getTransactionCount" and params[1].startswith("0x"):
        return int(params[1], 16) + 8 < int(anvil("eth_blockNumber", [])["result"], 16)
    return False


def answer(method: str, params: list[Any]) -> Json:
    if method == "eth_chainId" and Path("chain-id").exists():
        return {"result": Path("chain-id").read_text().strip()}
    if method == "eth_sendRawTransaction" and Path("deaf").exists():
        return {"result": "0x" + "00" * 32}
    if Path("pruned").exists() and is_pruned(method, params):
        return {"error": {"code": -32000}}
    if method == "eth_getBlockByNumber" and params[1] and Path("slow").exists():
        time.sleep(0.5)
    return anvil(method, params)


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        method = request["method"]
        with open("requests", "a") as requests:
            print(method, self.path, file=requests)
        reply = answer(method, request["params"])
        if method == "eth_sendRawTransaction" and Path("mute").exists():
            return
        if "error" in reply:
            reply["error"]["message"] = "nein"
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(json.dumps(reply).encode())


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
Path("port").write_text(str(server.server_port))
server.serve_forever()
