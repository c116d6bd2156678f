"""load.py STOP-FILE URL...: send small and large POSTs to each URL until the file exists. Fails if one fails."""

import http.client
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit


def send(url: str) -> int:
    parts = urlsplit(url)
    door = http.client.HTTPConnection(parts.netloc, timeout=60)
    count = 0
    while not count or not os.path.exists(sys.argv[1]):
        door.request("POST", f"{parts.path}?{parts.query}", b"order" * (1, 20000)[count % 2])
        reply = door.getresponse()
        body = reply.read()
        if reply.status != 200:
            sys.exit(f"{url}: {reply.status} {body[:300]!r}")
        count += 1
    return count


with ThreadPoolExecutor(64) as pool:
    print(sum(pool.map(send, sys.argv[2:] * 2)))
