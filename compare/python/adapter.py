"""What the Python adapters share: the payload, and the commands that ../README.md describes."""

import asyncio
import os
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Any

import uvloop

FETCH = 500
"""How many jobs a worker fetches at a time."""
FETCHES = 2
"""How many fetches a worker may have in progress, where a system lets us choose."""
POLL_SECONDS = 0.05
STEPS = ("charge", "pack", "ship")

URL = os.environ["DATABASE_URL"]
WARM_UP_SECONDS = 0.5

Order = dict[str, Any]


def tuned(**settings: int) -> dict[str, Any]:
    """Return these settings for throughput, or none if the system must run with its defaults."""
    return {} if os.environ.get("SETTINGS") == "default" else settings


def order(number: int) -> Order:
    return {
        "id": number,
        "customer": f"customer-{number:08}",
        "currency": "EUR",
        "cents": 1250,
        "note": "Please ring twice and wait a moment.",
    }


def step_result(payload: Order) -> object:
    return {"order": payload["id"], "status": "done"}


class System[Connection](ABC):
    """A job queue under test."""

    handled = 0
    is_tracing = False
    has_steps = False
    children = 0
    """How many children each job starts."""

    @abstractmethod
    async def install(self) -> None:
        """Create the system's tables."""

    @abstractmethod
    async def connect(self) -> Connection:
        """Open a connection of the application."""

    async def transact(self, connection: Connection, payload: Order, *, with_job: bool) -> None:
        """Commit a business row together with a job, or with a bare insert of the payload."""
        raise NotImplementedError("this adapter is only for the workloads `steps` and `children`")

    @abstractmethod
    async def send_batch(self, connection: Connection, orders: list[Order]) -> None:
        """Add and commit a batch of jobs."""

    @abstractmethod
    async def work(self) -> None:
        """Run a worker that calls `handle` for each job."""

    def handle(self, _payload: Order) -> None:
        self.handled += 1
        if self.is_tracing:
            print("handled", flush=True)

    def parcels(self, payload: Order) -> list[Order]:
        """Return the payloads of a job's children."""
        return [order(payload["id"] * self.children + place) for place in range(self.children)]

    def check_outputs(self, payload: Order, outputs: Sequence[object]) -> None:
        if outputs != [step_result(parcel) for parcel in self.parcels(payload)]:
            raise ValueError(f"the children of order {payload['id']} returned {outputs}")

    def serve(self) -> None:
        """Install the system if `install` is an argument, and otherwise answer commands."""
        uvloop.run(self.install() if "install" in sys.argv else self._answer())

    async def _answer(self) -> None:
        connection = await self.connect()
        lines = asyncio.StreamReader()
        loop = asyncio.get_running_loop()
        await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
        print(0, flush=True)
        async with asyncio.TaskGroup() as tasks:
            async for line in lines:
                answer = 0.0
                match line.decode().split():
                    case ["write", what, connections, seconds]:
                        answer = await self._write(what, int(connections), float(seconds))
                    case ["send"]:
                        await self.transact(connection, order(0), with_job=True)
                    case ["batch", size]:
                        await self.send_batch(connection, [order(n) for n in range(int(size))])
                    case ["work"]:
                        tasks.create_task(self.work())
                    case ["steps"]:
                        self.has_steps = True
                    case ["children", count]:
                        self.children = int(count)
                    case ["trace"]:
                        self.is_tracing = True
                    case ["count"]:
                        answer = self.handled
                    case _:
                        raise ValueError(f"unknown command {line!r}")
                print(answer, flush=True)
            # A worker would otherwise keep the process alive.
            os._exit(0)

    async def _write(self, what: str, connections: int, seconds: float) -> float:
        """Repeat the transaction on several connections, and return transactions per second."""
        opened = [await self.connect() for _ in range(connections)]
        start = time.monotonic() + WARM_UP_SECONDS

        async def repeat(connection: Connection) -> int:
            count = 0
            while time.monotonic() < start + seconds:
                await self.transact(connection, order(count), with_job=what == "job")
                count += time.monotonic() >= start
            return count

        counts = await asyncio.gather(*map(repeat, opened))
        return sum(counts) / (time.monotonic() - start)
