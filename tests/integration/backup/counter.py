"""usage: counter.py NAME=HOST:PORT...

Forwards connections to each server. The file NAME.port has its port on 127.0.0.1.
The file `connections` gets a line with NAME for each connection.
"""

import asyncio
import contextlib
import functools
import sys
from pathlib import Path


async def pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError), contextlib.closing(writer):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()


async def forward(
    name: str, address: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    with Path("connections").open("a") as file:
        print(name, file=file)
    host, port = address.split(":")
    far_reader, far_writer = await asyncio.open_connection(host, int(port))
    await asyncio.gather(pump(reader, far_writer), pump(far_reader, writer))


async def main() -> None:
    for word in sys.argv[1:]:
        name, address = word.split("=")
        server = await asyncio.start_server(functools.partial(forward, name, address), "127.0.0.1")
        Path(f"{name}.port").write_text(str(server.sockets[0].getsockname()[1]))
    await asyncio.Event().wait()


asyncio.run(main())
