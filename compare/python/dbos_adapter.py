"""DBOS with a queue of async workflows, 100 at once, on eight threads and without pool pings.

A parent calls its child workflows directly, which is faster than starting or enqueueing them.
"""

import asyncio

import sqlalchemy
from adapter import POLL_SECONDS, STEPS, URL, Order, System, step_result
from dbos import DBOS, DBOSClient, EnqueueOptions

THREADS = 8
CONCURRENCY = 100
QUEUE = "orders"
DATABASE = f"postgresql+psycopg://{URL.partition('://')[2]}"


@DBOS.step()
async def step(order: Order) -> object:
    return step_result(order)


@DBOS.workflow(name="pack")
async def pack(parcel: Order) -> object:
    return step_result(parcel)


@DBOS.workflow(name="ship")
async def ship(order: Order) -> None:
    if system.has_steps:
        for _ in STEPS:
            await step(order)

    if system.children:
        outputs = [await pack(parcel) for parcel in system.parcels(order)]
        system.check_outputs(order, outputs)

    system.handle(order)


def launch() -> None:
    DBOS(
        config={
            "name": "compare",
            "system_database_url": DATABASE,
            "max_executor_threads": THREADS,
            "sys_db_pool_size": THREADS + 4,
            "db_engine_kwargs": {"pool_pre_ping": False},
            "log_level": "ERROR",
        }
    )
    DBOS.launch()
    DBOS.register_queue(QUEUE, worker_concurrency=CONCURRENCY, polling_interval_sec=POLL_SECONDS)


class Dbos(System[sqlalchemy.Connection]):
    async def install(self) -> None:
        await asyncio.to_thread(launch)
        await asyncio.to_thread(DBOS.destroy)

    async def connect(self) -> sqlalchemy.Connection:
        return sqlalchemy.create_engine(DATABASE).connect()

    async def send_batch(self, connection: sqlalchemy.Connection, orders: list[Order]) -> None:
        def send() -> None:
            client = DBOSClient(system_database_url=DATABASE)
            options: EnqueueOptions = {"workflow_name": "ship", "queue_name": QUEUE}
            with connection.begin():
                for order in orders:
                    client.enqueue_in_transaction(connection, options, order)
            client.destroy()

        await asyncio.to_thread(send)

    async def work(self) -> None:
        await asyncio.to_thread(launch)


system = Dbos()
system.serve()
