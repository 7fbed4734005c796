"""One call of a handler, inside its hooks: on the event loop if it is async, else in a thread."""

import asyncio
import contextlib
import inspect
import logging
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from concurrent import futures
from dataclasses import dataclass
from typing import Any, TypeVar

from ._errors import InvalidError, invalid
from ._fleet import MAIN
from ._json import Encode, dumps
from ._messages import Batch, Delivery, Job
from ._outcomes import Discard, Interrupted, Retry, Unstorable
from ._report import cut, describe

log = logging.getLogger("postrider_client")

OUTPUT_BYTES_MAX = 256 * 1024
# What a handler raises when it obeys an interruption.
STOPS = (Interrupted, asyncio.CancelledError, futures.CancelledError)

Hook = TypeVar("Hook", bound=Callable[[Job | Delivery], Iterator[None] | AsyncIterator[None]])


def log_by_default() -> None:
    """Shows a worker's log unless the application has set up logging."""
    if not log.hasHandlers():
        handler = logging.StreamHandler()
        handler.setFormatter(logging.Formatter("%(asctime)s %(levelname)s %(message)s"))
        log.addHandler(handler)
        log.setLevel(log.level or logging.INFO)


class Hooks:
    """The hooks around handlers, from the outermost to the innermost."""

    def __init__(self) -> None:
        self.all: list[Callable[[Any], Any]] = []
        self.synchronous: list[Callable[[Any], Any]] = []

    def add(self, hook: Callable[[Any], Any]) -> None:
        if inspect.isasyncgenfunction(hook):
            self.all.append(contextlib.asynccontextmanager(hook))
        elif inspect.isgeneratorfunction(hook):
            self.all.append(contextlib.contextmanager(hook))
            self.synchronous.append(self.all[-1])
        else:
            raise invalid("hook", "must be a function that yields once, where the handler runs")


@dataclass(frozen=True)
class Handler:
    function: Callable[[Any], object]
    is_async: bool
    prepare: Callable[[Any], None] | None = None
    """Parses the payload in place."""
    takes_batch: bool = False

    @classmethod
    def of(
        cls,
        function: Callable[[Any], object],
        prepare: Callable[[Any], None] | None = None,
        *,
        takes_batch: bool = False,
    ) -> "Handler":
        return cls(function, inspect.iscoroutinefunction(function), prepare, takes_batch)


def name_of(message: Job | Delivery) -> str:
    where = "" if message.database.name == MAIN else f"{message.database.name}:"
    if isinstance(message, Job):
        return f"job {where}{message.id} of {message.kind}"
    return f"event {where}{message.event.id} of {message.subscription}"


class Call:
    """Either method runs the handler, and leaves its result in `output` or `error`.

    The `message` of a batch is its first delivery, so that every hook works for batches too.
    """

    __slots__ = (
        "_hooks",
        "_loop",
        "_task",
        "batch",
        "error",
        "handler",
        "has_ended",
        "message",
        "output",
    )

    def __init__(
        self,
        handler: Handler,
        given: Job | Delivery | Batch,
        hooks: Hooks,
        loop: asyncio.AbstractEventLoop,
    ) -> None:
        self.handler, self._hooks, self._loop = handler, hooks, loop
        self.batch = given if isinstance(given, Batch) else None
        self.message = given._first if isinstance(given, Batch) else given
        self.has_ended = False
        self.output: object = None
        self.error: BaseException | None = None
        self._task: asyncio.Task[Any] | None = None

    def __str__(self) -> str:
        more = len(self.batch._all) - 1 if self.batch else 0
        return name_of(self.message) + (f" with {more} more" if more else "")

    def interrupt(self, reason: str) -> None:
        """Tells the handler to stop, and cancels it if it is a coroutine. Any thread may call."""
        if not self.message.interrupted.is_set():
            log.warning("%s is interrupted: %s", self, reason)
            self.message.interrupted.set()
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self._loop.call_soon_threadsafe(self._cancel)

    def _cancel(self) -> None:
        lease = self.message._lease
        for task in {self._task, *(lease.opened.tasks() if lease and lease.opened else ())}:
            if task and task.get_loop() is self._loop:
                task.cancel()

    def run(self) -> bool:
        """Returns whether the handler succeeded."""
        try:
            with contextlib.ExitStack() as hooks:
                for hook in self._hooks.synchronous:
                    hooks.enter_context(hook(self.message))
                hooks.push(self._keep_error)
                output = self._begin()
                # A lambda or a decorator can return a coroutine too.
                if inspect.isawaitable(output):
                    output = asyncio.run_coroutine_threadsafe(
                        self._end(output), self._loop
                    ).result()
                self.output = output
        except BaseException as error:
            self.error = error
        self.has_ended = True
        return self.error is None

    async def run_async(self) -> None:
        try:
            if not self._hooks.all:
                self.output = await self._end(self._begin())
                return
            async with contextlib.AsyncExitStack() as hooks:
                for hook in self._hooks.all:
                    context = hook(self.message)
                    if hook in self._hooks.synchronous:
                        hooks.enter_context(context)
                    else:
                        await hooks.enter_async_context(context)
                hooks.push(self._keep_error)
                self.output = await self._end(self._begin())
        except (KeyboardInterrupt, GeneratorExit):
            raise
        except BaseException as error:
            self.error = error
        finally:
            self.has_ended = True

    def _keep_error(self, _: object, error: BaseException | None, __: object) -> None:
        """A hook may replace the handler's error, but one that only logs it must not lose it."""
        self.error = error

    def failure(self, error: BaseException, of: Delivery | None = None) -> dict[str, Any]:
        """Logs an error of the call or of one delivery, and returns what the engine needs of it."""
        text, name = describe(error), name_of(of) if of else self
        if isinstance(error, Retry | Discard):
            log.error("%s failed: %s", name, text)
        else:
            log.error("%s failed: %s", name, text.partition("\n")[0], exc_info=error)
        delay = error.delay if isinstance(error, Retry) else None
        delay_ms = None if delay is None else round(delay * 1000)
        is_permanent = isinstance(error, Discard) or (
            isinstance(error, BaseExceptionGroup) and error.subgroup(Unstorable) is not None
        )
        return {"error": text, "delay_ms": delay_ms, "permanent": is_permanent}

    def output_json(self, encode: Encode | None) -> str:
        """Returns the output, or a note on why it is not stored: the work must not be repeated."""
        try:
            text = dumps(self.output, encode=encode)
            if len(text) > OUTPUT_BYTES_MAX:
                raise InvalidError(f"it is longer than {OUTPUT_BYTES_MAX} bytes")
        except Exception as problem:
            log.warning("the output of %s is not stored: %s", self, problem)
            return dumps({"output_not_stored": cut(str(problem), 500)})
        return text

    def _begin(self) -> Any:
        self.message.raise_if_interrupted()
        if self.batch:
            return self._begin_batch(self.batch)
        if self.handler.prepare:
            self.handler.prepare(self.message)
        return self.handler.function(self.message)

    def _begin_batch(self, batch: Batch) -> Any:
        if self.handler.prepare:
            batch._prepare(self.handler.prepare)
        if batch.deliveries:
            return self.handler.function(batch)
        return asyncio.sleep(0) if self.handler.is_async else None

    async def _end(self, output: Awaitable[object]) -> object:
        self._task = task = asyncio.current_task()
        if task and self.message.interrupted.is_set():
            task.cancel()
        try:
            return await output
        finally:
            # The hooks must be able to clean up.
            self._task = None
