"""Runs one step of a handler: it asks whether it must run, does its work, and stores the result.

A step with attempts of its own reports its exception to the engine instead of raising it. The
handler then gets `Suspended`, or `StepFailed` after the last attempt.
"""

import asyncio
import contextlib
import time
from collections.abc import Callable, Iterator
from typing import Any

from .._base.duration import Duration
from .._base.errors import PostriderError, StaleError, invalid
from .._base.outcomes import Interrupted, Snooze, StepFailed, Suspended, Unstorable
from .._recording.drivers import (
    TRANSACTION,
    AsyncConnection,
    Call,
    Connection,
    current_transaction,
    current_transaction_async,
    guarded,
    run,
    run_async,
)
from .._values.report import describe, leaves
from . import requests
from .channel import Channel
from .failures import FailedAttempt, logged_failure, unwrapped
from .lease import Lease
from .open_call import OpenCall
from .savepoints import savepoint, savepoint_async
from .work import StepWork

# These concern the whole run, and use none of a step's attempts.
PASSING = (Snooze, Interrupted, Unstorable, StaleError)

UNTIMED = contextlib.nullcontext()


class Step:
    """Without a lease, as in a unit test, it does its work once and stores nothing.

    `obey` raises if the handler was interrupted.
    """

    __slots__ = ("_call", "_has_attempts", "_lease", "_name", "_obey", "_request", "_work")

    def __init__(
        self,
        lease: Lease | None,
        work: StepWork,
        obey: Callable[[], None],
        max_attempts: int | None,
        timeout: Duration | None,
    ) -> None:
        self._lease, self._work, self._obey = lease, work, obey
        self._name = work.name
        self._call: OpenCall | None = None
        self._request = requests.step(work.name, max_attempts, timeout)
        self._has_attempts = max_attempts is not None or timeout is not None

    def run(self, connection: Connection | None) -> Any:
        if (lease := self._lease) is None:
            return self._work.read(self._attempt())

        self._call = call = OpenCall(lease.channel, self._name)
        with call, self._timed(lease.channel):
            reply = call.ask(call.placed(self._request))
            if reply["result"] == "finished":
                return self._work.parsed(reply["output"])

            self._obey()
            if connection is None:
                result = self._attempt()
                call.ask(requests.save(self._name, result))
            else:
                result = self._run_in(lease, call, connection)
        return self._work.read(result)

    async def run_async(self, connection: AsyncConnection | None) -> Any:
        if (lease := self._lease) is None:
            return self._work.read(await self._attempt_async())

        self._call = call = OpenCall(lease.channel, self._name, is_async=True)
        with call, self._timed(lease.channel):
            reply = await call.ask_async(call.placed(self._request))
            if reply["result"] == "finished":
                return self._work.parsed(reply["output"])

            self._obey()
            if connection is None:
                result = await self._attempt_async()
                await call.ask_async(requests.save(self._name, result))
            else:
                result = await self._run_in_async(lease, call, connection)
        return self._work.read(result)

    def _timed(self, channel: Channel) -> contextlib.AbstractContextManager[None]:
        return self._noting_cut(channel) if self._has_attempts else UNTIMED

    @contextlib.contextmanager
    def _noting_cut(self, channel: Channel) -> Iterator[None]:
        try:
            yield
        except Exception, Suspended, asyncio.CancelledError:
            try:
                self._obey()
            except Interrupted:
                channel.cut_steps.append(self._name)
            raise

    def _run_in(self, lease: Lease, call: OpenCall, connection: Connection) -> str:
        transaction, began = current_transaction(connection), time.monotonic()
        call.announce(requests.write(self._name, transaction))

        result = self._attempt(connection, transaction)
        with self._saving(lease, transaction, result, began) as statement:
            self._confirm(run(connection, statement))

        call.announce(requests.saved(self._name), is_last=True)
        return result

    async def _run_in_async(self, lease: Lease, call: OpenCall, connection: AsyncConnection) -> str:
        transaction, began = await current_transaction_async(connection), time.monotonic()
        await call.announce_async(requests.write(self._name, transaction))

        result = await self._attempt_async(connection, transaction)
        with self._saving(lease, transaction, result, began) as statement:
            self._confirm(await run_async(connection, statement))

        await call.announce_async(requests.saved(self._name), is_last=True)
        return result

    def _attempt(self, connection: Connection | None = None, transaction: str = "") -> str:
        """Does the work, and returns its result as JSON."""
        try:
            if connection is None or not self._has_attempts:
                return self._work.written(self._work.call("step_async"))

            with savepoint(connection):
                value = self._work.call("step_async")
                self._confirm(run(connection, TRANSACTION) == transaction)
                return self._work.written(value)
        except Exception as error:
            if self._uses_attempt(error):
                with self._failing(error) as (call, request):
                    call.ask(request, unwrapped(error))
            raise

    async def _attempt_async(
        self, connection: AsyncConnection | None = None, transaction: str = ""
    ) -> str:
        try:
            if connection is None or not self._has_attempts:
                return self._work.written(await self._work.call_async())

            async with savepoint_async(connection):
                value = await self._work.call_async()
                self._confirm(await run_async(connection, TRANSACTION) == transaction)
                return self._work.written(value)
        except Exception as error:
            if self._uses_attempt(error):
                with self._failing(error) as (call, request):
                    await call.ask_async(request, unwrapped(error))
            raise

    def _uses_attempt(self, error: Exception) -> bool:
        if not self._has_attempts or error is self._work.misuse:
            return False
        if any(isinstance(each, PASSING) for each in leaves(error)):
            return False
        return not (self._lease and self._lease.channel.flow.mistake)

    @contextlib.contextmanager
    def _failing(self, raised: Exception) -> Iterator[tuple[OpenCall, str]]:
        """Surrounds the request that reports a failure, and keeps that for monitors and tests."""
        # An interruption may have caused the error, and the engine counts a timeout itself.
        self._obey()

        error = unwrapped(raised)
        if (lease := self._lease) is None or self._call is None:
            raise StepFailed(self._name, describe(error)) from error

        attempt = FailedAttempt(self._name, error)
        lease.channel.failed_attempts.append(attempt)
        failure = logged_failure(f"step `{self._name}` of job {lease.id}", error, describe(error))
        try:
            yield self._call, requests.fail(self._name, failure)
        except StepFailed:
            attempt.is_last = True
            raise
        except asyncio.CancelledError:
            # The loser of a race is not tried again either.
            attempt.is_last = not lease.channel.is_suspended
            raise

    @contextlib.contextmanager
    def _saving(self, lease: Lease, transaction: str, result: str, began: float) -> Iterator[Call]:
        call = lease.saving(self._name, result, time.monotonic() - began)
        try:
            yield guarded(call, transaction)
        except PostriderError as error:
            if (error.code or "").startswith(("PR003", "22", "54001")):
                raise self._work.unstorable(error) from error
            raise

    def _confirm(self, is_same_transaction: object) -> None:
        if not is_same_transaction:
            problem = f"its transaction ended inside the step `{self._name}`; commit after the step"
            self._work.misuse = invalid("connection", problem)
            raise self._work.misuse
