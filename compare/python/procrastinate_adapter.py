"""Procrastinate on psycopg. It fetches one job at a time, so more concurrency gains nothing."""

import json
import logging

import procrastinate
from adapter import URL, Order, System, tuned
from procrastinate.types import JSONDict
from psycopg import AsyncConnection

# It warns of an app in the main module, which matters only to its command line.
logging.getLogger("procrastinate").setLevel(logging.ERROR)
app = procrastinate.App(connector=procrastinate.PsycopgConnector(conninfo=URL))


@app.task(name="ship")
async def ship(order: Order) -> None:
    system.handle(order)


class Procrastinate(System[AsyncConnection]):
    async def install(self) -> None:
        async with app.open_async():
            await app.schema_manager.apply_schema_async()

    async def connect(self) -> AsyncConnection:
        await app.open_async()
        return await AsyncConnection.connect(URL, autocommit=True)

    async def transact(
        self, connection: AsyncConnection, payload: Order, *, with_job: bool
    ) -> None:
        execute = connection.execute
        async with connection.transaction():
            await execute("insert into orders (customer) values (%s)", [payload["customer"]])
            if with_job:
                await ship.configure(connection=connection).defer_async(order=payload)
            else:
                await execute("insert into bare (payload) values (%s)", [json.dumps(payload)])

    async def send_batch(self, connection: AsyncConnection, orders: list[Order]) -> None:
        deferrer = ship.configure(connection=connection)
        jobs: list[JSONDict] = [{"order": order} for order in orders]
        await deferrer.batch_defer_async(*jobs)

    async def work(self) -> None:
        await app.run_worker_async(**tuned(concurrency=24))


system = Procrastinate()
system.serve()
