"""The load of logins.sh. usage: logins.py HOST:PORT API-KEY ROUNDS"""

import http.client
import json
import select
import sys
import time

address, key, rounds = sys.argv[1], sys.argv[2], int(sys.argv[3])
USERS = 50
PATHS = "/echo/7?text=hello", "/auth/me"
prober = http.client.HTTPConnection(address)


def reply_read(connection: http.client.HTTPConnection) -> None:
    reply = connection.getresponse()
    body = reply.read()
    if reply.status != 200:
        sys.exit(f"logins.py: status {reply.status}: {body}")


def probe(times: dict[str, list[float]]) -> None:
    for path in PATHS:
        start = time.perf_counter()
        prober.request("GET", path, headers={"X-API-Key": key})
        reply_read(prober)
        times[path].append(1000 * (time.perf_counter() - start))
        time.sleep(0.001)


def burst(times: dict[str, list[float]]) -> float:
    """Log all users in at once, and probe until the last has its answer."""
    waiting = {}
    start = time.perf_counter()
    for i in range(1, USERS + 1):
        connection = http.client.HTTPConnection(address)
        body = json.dumps({"username": f"user{i}", "password": f"password of {i}"})
        connection.request("POST", "/auth/login", body, {"Content-Type": "application/json"})
        waiting[connection.sock] = connection
    while waiting:
        probe(times)
        for sock in select.select(list(waiting), [], [], 0)[0]:
            connection = waiting.pop(sock)
            reply_read(connection)
            connection.close()
    return time.perf_counter() - start


idle, busy = ({path: [] for path in PATHS} for _ in range(2))
for _ in range(50 * rounds):
    probe(idle)
seconds = sorted(burst(busy) for _ in range(rounds))

print(f"{USERS} logins at once take {seconds[rounds // 2]:.2f} s (median of {rounds})")
print(f"{'ms':32}{'requests':>9}{'p50':>8}{'p99':>8}{'max':>8}")
for state, times in ("idle", idle), ("during logins", busy):
    for path in PATHS:
        ms = sorted(times[path])
        figures = "".join(f"{ms[i]:8.2f}" for i in (len(ms) // 2, len(ms) * 99 // 100, -1))
        print(f"{path.split('?')[0] + ', ' + state:32}{len(ms):9}{figures}")
print("target: p99 under 10 ms")
