"""Absurd with eight clients, each with a thread and a connection, that claim 125 tasks at once."""

import importlib
import threading

import absurd_sdk
from adapter import FETCH, FETCHES, POLL_SECONDS, STEPS, URL, Order, System, step_result
from psycopg import Connection

CLIENTS = 8


def ship(order: Order, context: absurd_sdk.TaskContext) -> None:
    for name in STEPS:
        context.step(name, lambda: step_result(order))
    system.handle(order)


def client_on(connection: Connection) -> absurd_sdk.Absurd:
    client = absurd_sdk.Absurd(connection)
    client.register_task("ship")(ship)
    return client


class Absurd(System[Connection]):
    async def install(self) -> None:
        with await self.connect() as connection:
            # `absurdctl init` runs the same text, but needs psql. The package has no type hints.
            connection.execute(importlib.import_module("absurdctl").BUNDLED_SCHEMA_SQL)
            client_on(connection).create_queue()

    async def connect(self) -> Connection:
        return Connection.connect(URL, autocommit=True)

    async def send_batch(self, connection: Connection, orders: list[Order]) -> None:
        client = client_on(connection)
        with connection.transaction():
            for order in orders:
                client.spawn("ship", order)

    async def work(self) -> None:
        settings = {"batch_size": FETCHES * FETCH // CLIENTS, "poll_interval": POLL_SECONDS}
        for _ in range(CLIENTS):
            client = client_on(await self.connect())
            threading.Thread(target=client.start_worker, kwargs=settings).start()


system = Absurd()
system.serve()
