"""Postrider's Python package on asyncpg and uvloop, with a concurrency of 1,000.

With the argument `http` it pulls from a server, with the highest concurrency, 500.
"""

from __future__ import annotations

import asyncio
import json
import sys
from asyncio.subprocess import PIPE
from pathlib import Path
from typing import Any

import asyncpg
from adapter import FETCH, FETCHES, STEPS, URL, Order, System, step_result, tuned
from postrider_client import App, Job, Worker

type Connection = asyncpg.Connection[Any]

app = App()


@app.job("order.ship")
async def ship(job: Job) -> None:
    if system.has_steps:
        for name in STEPS:
            await job.step_async(name, lambda: step_result(job.arguments))

    if system.children:
        children = await job.map_async("parcels", "order.pack", system.parcels(job.arguments))
        system.check_outputs(job.arguments, await children.outputs_async())

    system.handle(job.arguments)


async def pack(job: Job) -> object:
    return step_result(job.arguments)


class Postrider(System[Connection]):
    async def install(self) -> None:
        app.declare()

    async def connect(self) -> Connection:
        return await asyncpg.connect(URL)

    async def transact(self, connection: Connection, payload: Order, *, with_job: bool) -> None:
        await connection.execute("begin")
        await connection.execute("insert into orders (customer) values ($1)", payload["customer"])
        if with_job:
            await ship.enqueue_async(connection, payload)
        else:
            await connection.execute("insert into bare (payload) values ($1)", json.dumps(payload))
        await connection.execute("commit")

    async def send_batch(self, connection: Connection, orders: list[Order]) -> None:
        await ship.enqueue_many_async(connection, orders)

    async def work(self) -> None:
        if self.children:
            app.job("order.pack")(pack)

        if "http" not in sys.argv:
            return await app.serve(**tuned(concurrency=FETCHES * FETCH))
        script = Path(__file__).parent.with_name("serve")
        server = await asyncio.create_subprocess_exec(script, stdin=PIPE, stdout=PIPE)
        assert server.stdout
        worker = Worker(json.loads(await server.stdout.readline())["http_url"])
        worker.job(ship.name, **tuned(concurrency=FETCH))(ship.function)
        return await worker.serve()


system = Postrider()
system.serve()
