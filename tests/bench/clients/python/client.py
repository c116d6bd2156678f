"""client.py cell NAME | grpc PATH. One call in flight blocks, and more use asyncio."""

import asyncio
import statistics
import sys
from collections.abc import Awaitable, Callable
from time import perf_counter_ns

import grpc
from bench import AsyncBenchClient, BenchClient, Reply, Request
from server import letters

TEXT = "0123456789abcdef"
TIMEOUT_S = 30

Echo = Callable[..., Reply]
AsyncEcho = Callable[..., Awaitable[Reply]]


def stubs(system: str, address: str) -> tuple[Echo, AsyncEcho]:
    if system == "cell":
        return BenchClient(address).echo, AsyncBenchClient(address).echo
    method = "/cell.bench.v1.Bench/Echo", Request.SerializeToString, Reply.FromString
    # grpcio's own generator passes _registered_method, too.
    blocking, asynchronous = (
        api.insecure_channel(f"unix:{address}").unary_unary(*method, _registered_method=True)
        for api in (grpc, grpc.aio)
    )
    return blocking, asynchronous


def loop(echo: Echo, until: int, times: list[int]) -> None:
    while (start := perf_counter_ns()) < until:
        number = len(times)
        reply = echo(Request(text=TEXT, number=number), timeout=TIMEOUT_S)
        times.append(perf_counter_ns() - start)
        assert reply.text == TEXT + letters(number)


async def loop_async(echo: AsyncEcho, until: int, times: list[int]) -> None:
    while (start := perf_counter_ns()) < until:
        number = len(times)
        reply = await echo(Request(text=TEXT, number=number), timeout=TIMEOUT_S)
        times.append(perf_counter_ns() - start)
        assert reply.text == TEXT + letters(number)


async def main(system: str, address: str) -> None:
    echo, echo_async = stubs(system, address)
    for line in sys.stdin:
        in_flight, milliseconds = map(int, line.split())
        times: list[int] = []
        start = perf_counter_ns()
        until = start + milliseconds * 1_000_000
        if in_flight == 1:
            loop(echo, until, times)
        else:
            await asyncio.gather(*(loop_async(echo_async, until, times) for _ in range(in_flight)))
        print(len(times), perf_counter_ns() - start, statistics.median_low(times), flush=True)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
