"""One attempt: runs the handler, extends the lease, and reports the outcome.

The outcome is reported only after the handler has ended. While the lease lasts, a job therefore
never runs twice at once, even if its handler ignores an interruption.
"""

import asyncio
import contextvars
import inspect
import itertools
import logging
import threading
import traceback
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from ._errors import RejectedError
from ._http import Api, UnavailableError, backoff
from ._messages import Message
from ._outcomes import Discard, Interrupted, Retry, Snooze

log = logging.getLogger("postrider_client")

Handler = Callable[[Any], object]

# Extensions also discover cancelled jobs, so they are frequent even under a long lease.
EXTEND_INTERVAL_MAX = 2
ERROR_LENGTH_MAX = 2000
STOPPING = "the worker is stopping"


async def in_thread(function: Callable[..., object], *arguments: object) -> object:
    """Calls a function in a daemon thread, so that a stuck one cannot keep the process alive."""
    result: Future[object] = Future()
    result.set_running_or_notify_cancel()

    def call() -> None:
        try:
            result.set_result(function(*arguments))
        except StopIteration:  # An asyncio future cannot hold this exception.
            result.set_exception(RuntimeError("the handler raised StopIteration"))
        except BaseException as error:
            result.set_exception(error)

    threading.Thread(target=contextvars.copy_context().run, args=[call], daemon=True).start()
    return await asyncio.wrap_future(result)


class Attempt:
    def __init__(self, api: Api, name: str, receipt: str, message: Message, lease: float) -> None:
        self._api, self._name, self._receipt = api, name, receipt
        self._message, self._lease = message, lease
        self._loop = asyncio.get_running_loop()
        self._expiry = self._expire_after(self._loop.time())
        self._interruption: str | None = None
        self._cancellable: asyncio.Task[Any] | None = None

    def interrupt(self, reason: str) -> None:
        if self._interruption is None:
            log.warning("%s is interrupted: %s", self._name, reason)
            self._interruption = reason
            self._message.interrupted.set()
            if self._cancellable:
                self._cancellable.cancel()

    async def run(self, handler: Handler, timeout: float) -> None:
        timer = self._loop.call_later(timeout, self.interrupt, f"timed out after {timeout:g} s")
        extending = asyncio.create_task(self._extend())
        try:
            error = await asyncio.shield(asyncio.create_task(self._call(handler)))
        finally:
            timer.cancel()
            extending.cancel()
            self._expiry.cancel()
        if not await self._submit(*self._outcome(error)):
            log.warning("the outcome of %s was not confirmed, so it may run again", self._name)

    async def _call(self, handler: Handler) -> BaseException | None:
        message = self._message
        try:
            message.raise_if_interrupted()
            is_async = inspect.iscoroutinefunction(handler)
            result = handler(message) if is_async else await in_thread(handler, message)
            # A lambda or a decorator can return a coroutine too.
            if inspect.isawaitable(result):
                message.raise_if_interrupted()
                self._cancellable = asyncio.current_task()
                await result
        except (Exception, asyncio.CancelledError, SystemExit) as error:
            return error
        return None

    def _outcome(self, error: BaseException | None) -> tuple[str, dict[str, object]]:
        if error is None:
            return "acknowledge", {}
        if isinstance(error, Snooze):
            return "snooze", {"delay_ms": round(error.delay * 1000)}
        if self._interruption and isinstance(error, Interrupted | asyncio.CancelledError):
            if self._interruption == STOPPING:
                return "snooze", {"delay_ms": 0}
            return "refuse", {"error": self._interruption}
        is_chosen = isinstance(error, Retry | Discard)
        text = str(error) if is_chosen else "".join(traceback.format_exception_only(error)).strip()
        log.error("%s failed: %s", self._name, text, exc_info=None if is_chosen else error)
        delay = error.delay if isinstance(error, Retry) else None
        return "refuse", {
            # The server rejects lone surrogates.
            "error": text[:ERROR_LENGTH_MAX].encode(errors="replace").decode(),
            "delay_ms": None if delay is None else round(delay * 1000),
            "permanent": isinstance(error, Discard),
        }

    def _expire_after(self, start: float) -> asyncio.TimerHandle:
        return self._loop.call_at(start + self._lease, self.interrupt, "the lease expired")

    async def _extend(self) -> None:
        body = {"receipts": [self._receipt], "lease_ms": round(self._lease * 1000)}
        while True:
            await asyncio.sleep(min(self._lease / 3, EXTEND_INTERVAL_MAX))
            sent_at = self._loop.time()
            try:
                results = await self._api.post("pull/extend", body)
            except (UnavailableError, RejectedError) as error:
                log.warning("cannot extend the lease of %s: %s", self._name, error)
                continue
            if results != ["taken"]:
                self.interrupt("the job was cancelled, timed out or lost its lease")
                return
            self._expiry.cancel()
            self._expiry = self._expire_after(sent_at)

    async def _submit(self, action: str, fields: dict[str, object]) -> bool:
        """Reports an outcome, retrying while the lease lasts. Returns whether it was accepted."""
        body = {"receipts": [self._receipt], **fields}
        for failures in itertools.count():
            try:
                return await self._api.post(f"pull/{action}", body) == ["taken"]
            except (UnavailableError, RejectedError) as error:
                log.warning("cannot %s %s: %s", action, self._name, error)
                if isinstance(error, RejectedError) or self._loop.time() >= self._expiry.when():
                    break
            await asyncio.sleep(backoff(failures))
        return False
