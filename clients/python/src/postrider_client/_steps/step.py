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
from .channel import Channel, raise_stored_failure
from .failures import FailedAttempt, logged_failure, unwrapped
from .lease import Lease
from .savepoints import savepoint, savepoint_async
from .work import StepWork

# These concern the whole run, and use none of a step's attempts.
PASSING = (Snooze, Interrupted, Unstorable, StaleError)

UNTIMED = contextlib.nullcontext()


class Step:
    """Without a lease, as in a unit test, it does its work once and stores nothing.

    `obey` raises if the handler was interrupted.
    """

    __slots__ = ("_has_attempts", "_lease", "_name", "_obey", "_request", "_work")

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
        self._request = requests.step(work.name, max_attempts, timeout)
        self._has_attempts = max_attempts is not None or timeout is not None

    def run(self, connection: "Connection | None") -> Any:
        if (lease := self._lease) is None:
            return self._work.read(self._attempt())

        channel = lease.channel
        with channel.flow.step(self._name), self._timed(channel):
            reply = channel.ask(self._request)
            raise_stored_failure(self._name, reply)
            if reply["result"] == "finished":
                return self._work.parsed(reply["output"])

            self._obey()
            if connection is None:
                result = self._attempt()
                channel.ask(requests.save(self._name, result))
            else:
                result = self._run_in(lease, connection)
        return self._work.read(result)

    async def run_async(self, connection: "AsyncConnection | None") -> Any:
        if (lease := self._lease) is None:
            return self._work.read(await self._attempt_async())

        channel = lease.channel
        turns = channel.flow.turns()
        with channel.flow.step(self._name, asyncio.current_task()), self._timed(channel):
            reply = await turns.after_asking(channel.ask_async(self._request))
            raise_stored_failure(self._name, reply)
            if reply["result"] == "finished":
                return self._work.parsed(reply["output"])

            self._obey()
            if connection is None:
                result = await self._attempt_async()
                await channel.ask_async(requests.save(self._name, result))
            else:
                result = await self._run_in_async(lease, connection)
            await turns.after_saving()
        return self._work.read(result)

    def _timed(self, channel: Channel) -> contextlib.AbstractContextManager[None]:
        return self._stopping_timer(channel) if self._has_attempts else UNTIMED

    @contextlib.contextmanager
    def _stopping_timer(self, channel: Channel) -> Iterator[None]:
        """The handler may go on without this step, as when it cancels the loser of a race."""
        try:
            yield
        except (Exception, Suspended, asyncio.CancelledError):
            try:
                # After a timeout, the engine must still know which step was running.
                self._obey()
                channel.tell(requests.saved(self._name))
            except Interrupted:
                channel.cut_steps.append(self._name)
            raise

    def _run_in(self, lease: Lease, connection: Connection) -> str:
        transaction, began = current_transaction(connection), time.monotonic()
        with lease.channel.flow.writing(self._name, transaction, has_savepoint=self._has_attempts):
            result = self._attempt(connection, transaction)
            with self._saving(lease, transaction, result, began) as call:
                self._confirm(run(connection, call))

        if self._has_attempts:
            lease.channel.ask(requests.saved(self._name))
        return result

    async def _run_in_async(self, lease: Lease, connection: AsyncConnection) -> str:
        transaction, began = await current_transaction_async(connection), time.monotonic()
        with lease.channel.flow.writing(self._name, transaction, has_savepoint=self._has_attempts):
            result = await self._attempt_async(connection, transaction)
            with self._saving(lease, transaction, result, began) as call:
                self._confirm(await run_async(connection, call))

        if self._has_attempts:
            await lease.channel.ask_async(requests.saved(self._name))
        return result

    def _attempt(self, connection: "Connection | None" = None, transaction: str = "") -> str:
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
                with self._failing(error) as (lease, request):
                    raise_stored_failure(self._name, lease.channel.ask(request), unwrapped(error))
            raise

    async def _attempt_async(
        self, connection: "AsyncConnection | None" = None, transaction: str = ""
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
                with self._failing(error) as (lease, request):
                    reply = await lease.channel.ask_async(request)
                    await lease.channel.flow.turns().after_saving()
                    raise_stored_failure(self._name, reply, unwrapped(error))
            raise

    def _uses_attempt(self, error: Exception) -> bool:
        if not self._has_attempts or error is self._work.misuse:
            return False
        if any(isinstance(each, PASSING) for each in leaves(error)):
            return False
        return not (self._lease and self._lease.channel.flow.mistake)

    @contextlib.contextmanager
    def _failing(self, raised: Exception) -> Iterator[tuple[Lease, str]]:
        """Surrounds the request that reports a failure, and keeps that for monitors and tests."""
        # An interruption may have caused the error, and the engine counts a timeout itself.
        self._obey()

        error = unwrapped(raised)
        if (lease := self._lease) is None:
            raise StepFailed(self._name, describe(error)) from error

        attempt = FailedAttempt(self._name, error)
        lease.channel.failed_attempts.append(attempt)
        failure = logged_failure(f"step `{self._name}` of job {lease.id}", error, describe(error))
        try:
            yield lease, requests.fail(self._name, failure)
        except StepFailed:
            attempt.is_last = True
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
