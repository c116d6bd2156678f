"""Temporal's side of workflows.sh. usage: ADDRESS SECONDS; it prints the steps a second."""

import asyncio
import itertools
import sys
import time
from collections.abc import Iterator
from datetime import timedelta

from temporalio import activity, workflow
from temporalio.client import Client
from temporalio.worker import UnsandboxedWorkflowRunner, Worker

STEPS = 5


@activity.defn
async def nothing(n: int) -> int:
    return n


@workflow.defn
class Idle:
    @workflow.run
    async def run(self, n: int) -> None:
        for _ in range(STEPS):
            await workflow.execute_activity(nothing, n, start_to_close_timeout=timedelta(minutes=1))


async def connect(address: str) -> Client:
    for _ in range(300):
        try:
            return await Client.connect(address)
        except RuntimeError:
            await asyncio.sleep(0.1)
    return await Client.connect(address)


async def race(client: Client, ids: Iterator[int], lanes: int, seconds: int) -> int:
    """Steps a second. No workflow starts after SECONDS."""
    begun, done = time.monotonic(), []

    async def lane() -> None:
        while time.monotonic() < begun + seconds:
            n = next(ids)
            done.append(await client.execute_workflow(Idle.run, n, id=str(n), task_queue="bench"))

    await asyncio.gather(*(lane() for _ in range(lanes)))
    return round(STEPS * len(done) / (time.monotonic() - begun))


async def main(address: str, seconds: int) -> None:
    client, ids = await connect(address), itertools.count()
    async with Worker(
        client,
        task_queue="bench",
        workflows=[Idle],
        activities=[nothing],
        workflow_runner=UnsandboxedWorkflowRunner(),
    ):
        await race(client, ids, 4, 2)
        print(max([await race(client, ids, lanes, seconds) for lanes in (8, 64)]))


asyncio.run(main(sys.argv[1], int(sys.argv[2])))
