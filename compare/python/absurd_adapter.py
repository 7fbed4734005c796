"""Absurd with eight clients, each with a thread and a connection, that claim 125 tasks at once.

A waiting parent holds its thread, so parents get more clients, which claim one task at a time.
Children must have a queue of their own.
"""

import functools
import importlib
import threading

import absurd_sdk
from adapter import FETCH, FETCHES, POLL_SECONDS, STEPS, URL, Order, System, step_result
from psycopg import Connection

CLIENTS = 8
PARENT_CLIENTS = 16
CHILD_CLIENTS = 4
QUEUE = "default"
CHILD_QUEUE = "parcels"


def ship(order: Order, context: absurd_sdk.TaskContext) -> None:
    for name in STEPS:
        context.step(name, lambda: step_result(order))
    system.handle(order)


def ship_parcels(connection: Connection, order: Order, context: absurd_sdk.TaskContext) -> None:
    client = absurd_sdk.Absurd(connection, CHILD_QUEUE)

    def spawn() -> list[str]:
        tasks = [client.spawn("pack", each, queue=CHILD_QUEUE) for each in system.parcels(order)]
        return [str(task["task_id"]) for task in tasks]

    def collect() -> list[object]:
        return [client.await_task_result(child).result for child in children]

    with connection.transaction():
        children = context.step("spawn", spawn)

    # The context's own `await_task_result` would store a step for each child.
    system.check_outputs(order, context.step("collect", collect))
    system.handle(order)


def pack(parcel: Order, _context: absurd_sdk.TaskContext) -> object:
    return step_result(parcel)


def client_on(connection: Connection, queue: str = QUEUE) -> absurd_sdk.Absurd:
    client = absurd_sdk.Absurd(connection, queue)
    handler = functools.partial(ship_parcels, connection) if system.children else ship
    client.register_task("ship")(handler)
    client.register_task("pack")(pack)
    return client


class Absurd(System[Connection]):
    async def install(self) -> None:
        with await self.connect() as connection:
            # `absurdctl init` runs the same text, but needs psql. The package has no type hints.
            connection.execute(importlib.import_module("absurdctl").BUNDLED_SCHEMA_SQL)
            for queue in (QUEUE, CHILD_QUEUE):
                client_on(connection, queue).create_queue()

    async def connect(self) -> Connection:
        return Connection.connect(URL, autocommit=True)

    async def send_batch(self, connection: Connection, orders: list[Order]) -> None:
        client = client_on(connection)
        with connection.transaction():
            for order in orders:
                client.spawn("ship", order)

    async def work(self) -> None:
        batch_size = FETCHES * FETCH // CLIENTS
        if self.children:
            await self._start(CHILD_QUEUE, CHILD_CLIENTS, batch_size)
            await self._start(QUEUE, PARENT_CLIENTS, 1)
        else:
            await self._start(QUEUE, CLIENTS, batch_size)

    async def _start(self, queue: str, clients: int, batch_size: int) -> None:
        settings = {"batch_size": batch_size, "poll_interval": POLL_SECONDS}
        for _ in range(clients):
            client = client_on(await self.connect(), queue)
            threading.Thread(target=client.start_worker, kwargs=settings).start()


system = Absurd()
system.serve()
