"""PgQueuer on asyncpg and uvloop, with large batches."""

from __future__ import annotations

import json

import asyncpg
from adapter import FETCH, FETCHES, URL, Order, System, tuned
from pgqueuer import AsyncpgDriver, Job, Queries, QueueManager

ENTRYPOINT = "ship"


class PgQueuer(System[Queries]):
    async def install(self) -> None:
        await (await self.connect()).install()

    async def connect(self) -> Queries:
        return Queries(AsyncpgDriver(await asyncpg.connect(URL)))

    async def transact(self, connection: Queries, payload: Order, *, with_job: bool) -> None:
        execute = connection.driver.execute
        await execute("begin")
        await execute("insert into orders (customer) values ($1)", payload["customer"])
        if with_job:
            await connection.enqueue(ENTRYPOINT, json.dumps(payload).encode())
        else:
            await execute("insert into bare (payload) values ($1)", json.dumps(payload))
        await execute("commit")

    async def send_batch(self, connection: Queries, orders: list[Order]) -> None:
        payloads: list[bytes | None] = [json.dumps(order).encode() for order in orders]
        await connection.enqueue([ENTRYPOINT] * len(orders), payloads, [0] * len(orders))

    async def work(self) -> None:
        manager = QueueManager(await self.connect())

        @manager.entrypoint(ENTRYPOINT)
        async def ship(job: Job) -> None:
            self.handle(json.loads(job.payload or "{}"))

        await manager.run(**tuned(batch_size=FETCH, max_concurrent_tasks=FETCHES * FETCH))


PgQueuer().serve()
