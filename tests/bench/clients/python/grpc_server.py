"""grpc_server.py PATH: serve Echo with grpc.aio on a Unix socket."""

import asyncio
import sys

import grpc
from bench import Reply, Request
from server import Bench


async def main(path: str) -> None:
    echo = grpc.unary_unary_rpc_method_handler(
        Bench().echo, Request.FromString, Reply.SerializeToString
    )
    server = grpc.aio.server(
        handlers=[grpc.method_handlers_generic_handler("cell.bench.v1.Bench", {"Echo": echo})]
    )
    server.add_insecure_port(f"unix:{path}")
    await server.start()
    await server.wait_for_termination()


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1]))
