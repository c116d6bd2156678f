"""A server with faults before anvil, whose port is the argument. Files turn the faults on.

chain-id    it answers eth_chainId with this text
mute        it passes a transaction on, and closes the connection
deaf        it says that it has taken a transaction, and drops it
pruned      it has no old state, and gives the logs of at most 4 blocks
slow        a whole block takes half a second
lagging     logs and estimates come from a server that lacks the blocks
split       only ranges of logs do, also within a batch
addresses-N it refuses queries for logs that name N contracts, and says so in the file
gaps        it shows no transactions
quota       it answers estimates with a provider's own code
busy        it answers estimates with the code in the file
lost        it has no logs of the address in the file
crawling    a header takes a twentieth of a second
throttled   it answers each fifth request with the status 429
blocked     it answers estimates for the address in the file with such a code
mode        it has a word of due.bash; the file `sent` lists the signed transactions

Each error has the URL's path as its text, so a client cannot decide by that.
"""

import itertools
import json
import sys
import time
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

Json = dict[str, Any]
counter = itertools.count()


def text_of(name: str) -> str:
    try:
        return Path(name).read_text().strip()
    except FileNotFoundError:
        return ""


def anvil(method: str, params: list[Any]) -> Json:
    connection = HTTPConnection("127.0.0.1", int(sys.argv[1]))
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
    connection.request("POST", "/", body, {"Content-Type": "application/json"})
    reply: Json = json.load(connection.getresponse())
    connection.close()
    return reply


def is_pruned(method: str, params: list[Any]) -> bool:
    if method == "eth_getLogs" and "toBlock" in params[0]:
        return int(params[0]["toBlock"], 16) - int(params[0]["fromBlock"], 16) >= 4
    if method == "eth_getTransactionCount" and params[1].startswith("0x"):
        return int(params[1], 16) + 8 < int(anvil("eth_blockNumber", [])["result"], 16)
    return False


def refuses_addresses(query: Json) -> bool:
    addresses = query.get("address", [])
    fault = Path(f"addresses-{len(addresses)}")
    if not isinstance(addresses, list) or not fault.exists():
        return False
    fault.write_text("refused")
    return True


def answer(method: str, params: list[Any]) -> Json:
    if method == "eth_chainId" and Path("chain-id").exists():
        return {"result": Path("chain-id").read_text().strip()}
    if method == "eth_sendRawTransaction":
        with open("sent", "a") as sent:
            print(params[0], file=sent)
        while text_of("mode") == "stalls":
            time.sleep(0.05)
        if text_of("mode") == "fails":
            return {"error": {"code": -32007}}
    if method == "eth_estimateGas" and params[0]["to"] == text_of("blocked"):
        return {"error": {"code": -32007}}
    if method == "eth_sendRawTransaction" and Path("deaf").exists():
        return {"result": "0x" + "00" * 32}
    if Path("pruned").exists() and is_pruned(method, params):
        return {"error": {"code": -32000}}
    if method == "eth_getBlockByNumber" and params[1] and Path("slow").exists():
        time.sleep(0.5)
    if method == "eth_getLogs" and "toBlock" in params[0] and Path("split").exists():
        return {"result": []}
    if method == "eth_getLogs" and refuses_addresses(params[0]):
        return {"error": {"code": -32602}}
    if method == "eth_estimateGas" and Path("quota").exists():
        return {"error": {"code": -32007}}
    if method == "eth_estimateGas" and (code := text_of("busy")):
        return {"error": {"code": int(code)}}
    if method == "eth_getLogs" and [text_of("lost")] == params[0].get("address"):
        return {"error": {"code": 4444}}
    if method == "eth_getBlockByNumber" and Path("crawling").exists():
        time.sleep(0.05)
    if method == "eth_getTransactionByHash" and Path("gaps").exists():
        return {"result": None}
    if method == "eth_getBlockByNumber" and params[1] and Path("gaps").exists():
        return {"result": {"transactions": []}}
    return anvil(method, params)


def answer_lagging(method: str, params: list[Any]) -> Json:
    if method == "eth_getLogs":
        return {"result": []} if "toBlock" in params[0] else {"error": {"code": -32000}}
    if method == "eth_estimateGas":
        return {"error": {"code": 3}}
    return {"result": None}


class Handler(BaseHTTPRequestHandler):
    def reply_to(self, request: Json, lags: bool) -> Json:
        with open("requests", "a") as requests:
            block = "latest" if "latest" in request["params"] else "-"
            print(request["method"], block, self.path, file=requests)
        reply = (answer_lagging if lags else answer)(request["method"], request["params"])
        if "error" in reply:
            reply["error"]["message"] = f"nein: {self.path}"
        return reply | {"id": request["id"]}

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if Path("throttled").exists() and next(counter) % 5 == 0:
            self.send_error(429)
            return
        if text_of("mode") == "down":
            self.send_error(503)
            return
        batch = body if isinstance(body, list) else [body]
        method = batch[-1]["method"]
        lags = method in ("eth_getLogs", "eth_estimateGas") and Path("lagging").exists()
        replies = [self.reply_to(request, lags) for request in batch]
        if method == "eth_sendRawTransaction" and Path("mute").exists():
            return
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(json.dumps(replies[::-1] if batch is body else replies[0]).encode())


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
Path("port").write_text(str(server.server_port))
server.serve_forever()
