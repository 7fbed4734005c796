"""Runs one step or wait of a handler.

A step asks whether it must run, does its work, and stores the result.
"""

import asyncio
import contextlib
import inspect
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from . import _requests
from ._arrival import check_result
from ._channel import Reply, refuse_on_event_loop
from ._drivers import (
    AsyncConnection,
    Call,
    Connection,
    current_transaction,
    current_transaction_async,
    guarded,
    run,
    run_async,
)
from ._errors import InvalidError, PostriderError, TooLargeError, invalid
from ._json import exact_float, loads
from ._lease import Lease
from ._models import parser
from ._outcomes import Unstorable

# The seconds for which a wait in a thread that the handler has started looks out for a second one.
SECOND_WAIT_WITHIN = 0.1


def wait(lease: Lease, name: str, request: str, check: Callable[[], None]) -> Reply:
    """Sleeps, or waits for an event. `check` raises if the handler was interrupted meanwhile."""
    refuse_on_event_loop()
    channel = lease.channel
    with channel.flow.wait(name):
        if threading.get_ident() != lease.thread:
            channel.flow.has_mistake.wait(SECOND_WAIT_WITHIN)
            channel.flow.check()
            check()
        return channel.ask(request)


async def wait_async(lease: Lease, name: str, request: str, check: Callable[[], None]) -> Reply:
    channel = lease.channel
    with channel.flow.wait(name, asyncio.current_task()):
        await channel.flow.after_steps()
        channel.flow.check()
        check()
        return await channel.ask_async(request)


class Step:
    """Without a lease, as in a unit test, it does its work and stores nothing."""

    __slots__ = ("_function", "_lease", "_name", "_parse", "_parse_float", "_request")

    def __init__(
        self, lease: Lease | None, name: str, function: Callable[[], object], model: Any
    ) -> None:
        if not callable(function):
            raise invalid("function", "must be a function, such as `lambda: charge(order)`")
        self._lease, self._name, self._function = lease, name, function
        self._request = _requests.step(name)
        self._parse = None if model is Any else parser(model)
        self._parse_float = lease.parse_float if lease else exact_float

    def run(self, connection: "Connection | None", check: Callable[[], None]) -> Any:
        """`check` raises if the handler was interrupted while it waited for the engine."""
        if (lease := self._lease) is None:
            return self._read(self._work())
        with lease.channel.flow.step(self._name):
            reply = lease.channel.ask(self._request)
            if reply["result"] == "finished":
                return self._parsed(reply["output"])
            check()
            if connection is None:
                result = self._work()
                lease.channel.ask(_requests.save(self._name, result))
            else:
                transaction, began = current_transaction(connection), time.monotonic()
                result = self._work()
                with self._saving(lease, transaction, result, began) as call:
                    self._confirm(run(connection, call))
        return self._read(result)

    async def run_async(
        self, connection: "AsyncConnection | None", check: Callable[[], None]
    ) -> Any:
        if (lease := self._lease) is None:
            return self._read(await self._work_async())

        flow = lease.channel.flow
        with flow.step(self._name, asyncio.current_task()):
            reply = await flow.turns().after_asking(lease.channel.ask_async(self._request))
            if reply["result"] == "finished":
                return self._parsed(reply["output"])

            check()
            if connection is None:
                result = await self._work_async()
                await lease.channel.ask_async(_requests.save(self._name, result))
            else:
                transaction, began = await current_transaction_async(connection), time.monotonic()
                result = await self._work_async()
                with self._saving(lease, transaction, result, began) as call:
                    self._confirm(await run_async(connection, call))
            await flow.turns().after_saving()
        return self._read(result)

    def _work(self) -> str:
        value = self._function()
        if inspect.iscoroutine(value):
            value.close()
            raise TypeError(f"step `{self._name}`: its function is async, so use `step_async`")
        return self._written(value)

    async def _work_async(self) -> str:
        value = self._function()
        return self._written(await value if inspect.isawaitable(value) else value)

    def _written(self, value: object) -> str:
        try:
            result = _requests.output(value, self._lease.encode if self._lease else None)
            if self._parse:
                check_result(self._parse, value, result, self._parse_float)
        except (InvalidError, TooLargeError) as error:
            raise self._unstorable(error) from error
        return result

    @contextlib.contextmanager
    def _saving(self, lease: Lease, transaction: str, result: str, began: float) -> Iterator[Call]:
        call = lease.saving(self._name, result, time.monotonic() - began)
        try:
            yield guarded(call, transaction)
        except PostriderError as error:
            if (error.code or "").startswith(("PR003", "22", "54001")):
                raise self._unstorable(error) from error
            raise

    def _confirm(self, saved: list[object]) -> None:
        if not saved:
            problem = f"its transaction ended inside the step `{self._name}`; commit after the step"
            raise invalid("connection", problem)

    def _unstorable(self, error: Exception) -> Unstorable:
        """A retry would repeat the work, and fail in the same way."""
        return Unstorable(f"step `{self._name}`: cannot store its result: {error}")

    def _read(self, result: str) -> Any:
        return self._parsed(loads(result, parse_float=self._parse_float))

    def _parsed(self, value: object) -> Any:
        return self._parse(value, f"step `{self._name}`: result") if self._parse else value
