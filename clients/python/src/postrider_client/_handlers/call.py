"""One call of a handler, inside its hooks: on the event loop if it is async, else in a thread."""

import asyncio
import contextlib
import contextvars
import inspect
import logging
import threading
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any

from .._base.errors import InvalidError, invalid
from .._base.fleet import MAIN
from .._base.outcomes import STOPS
from .._steps.failures import logged_failure, unwrapped
from .._values.annotations import call_problem
from .._values.json import Codec, dumps
from .._values.report import cut, describe
from .log_handler import has_output
from .loop import BLOCK_LOGGED, BLOCK_MIN, CURRENT, Usage, Watch, Watched, is_ctrl_c
from .messages import RUNNING, Batch, Delivery, Job
from .monitor import Failure, Monitor
from .monitoring import (
    Monitoring,
    monitors_of,
    stack_of_coroutine,
    stack_of_thread,
)

log = logging.getLogger("postrider_client")

OUTPUT_BYTES_MAX = 256 * 1024
BATCH_HAS_NO_OUTPUT = (
    "a batch has no outputs. Return nothing, and report a failed delivery with `Batch.fail`"
)

# The kinds and subscriptions of whose dropped values this process has warned.
HANDLERS_WARNED_OF: set[str] = set()

type AnyHook = Callable[[Job | Delivery], Iterator[None] | AsyncIterator[None]]


def log_by_default() -> None:
    """Shows a worker's log unless the application has set up logging."""
    if not has_output(log):
        handler = logging.StreamHandler()
        handler.setFormatter(logging.Formatter("%(asctime)s %(levelname)s %(message)s"))
        log.addHandler(handler)
        log.setLevel(log.level or logging.INFO)


def run_on_loop(coroutine: Coroutine[Any, Any, object], loop: asyncio.AbstractEventLoop) -> object:
    return asyncio.run_coroutine_threadsafe(coroutine, loop).result()


class Hooks:
    """The hooks around handlers, from the outermost to the innermost."""

    def __init__(self) -> None:
        self.all: list[Callable[[Any], Any]] = []
        self.synchronous: list[Callable[[Any], Any]] = []
        self.context: Callable[[], contextvars.Context] = contextvars.copy_context
        """Makes the context that each handler gets a copy of."""
        self.run_coroutine = run_on_loop
        """Runs on the event loop a coroutine that a handler returned in its thread."""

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
    completes_in_transaction: bool = False
    is_pipelined: bool = False

    @classmethod
    def of(
        cls,
        function: Callable[[Any], object],
        prepare: Callable[[Any], None] | None = None,
        *,
        takes_batch: bool = False,
        completes_in_transaction: bool = False,
        is_pipelined: bool = False,
    ) -> Handler:
        # Not an error, because a process that only enqueues never calls the handler.
        if problem := call_problem(function):
            log.warning(
                "every call of the handler %s will fail (%s): give it one parameter, and read the "
                "payload from `job.arguments` or `delivery.event.data`",
                f"{function.__module__}.{function.__qualname__}",
                problem,
            )

        is_async = inspect.iscoroutinefunction(function)
        return cls(function, is_async, prepare, takes_batch, completes_in_transaction, is_pipelined)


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
        "_monitoring",
        "_task",
        "batch",
        "error",
        "handler",
        "has_ended",
        "is_crowded_out",
        "is_timed_out",
        "message",
        "output",
        "usage",
    )

    def __init__(
        self,
        handler: Handler,
        given: Job | Delivery | Batch,
        hooks: Hooks,
        watch: Watch,
    ) -> None:
        self.handler, self._hooks = handler, hooks
        self.batch = given if isinstance(given, Batch) else None
        self.message = given._first if isinstance(given, Batch) else given
        self.usage = Usage(watch, partial(name_of, self.message))
        self.is_crowded_out = False
        """Whether the call was ended before it had its time, because others blocked the loop."""
        self.has_ended = self.is_timed_out = False
        self.output: object = None
        self.error: BaseException | None = None
        self._task: asyncio.Task[Any] | None = None
        self._monitoring: Monitoring | None = None

    def __str__(self) -> str:
        more = len(self.batch._all) - 1 if self.batch else 0
        return name_of(self.message) + (f" with {more} more" if more else "")

    def interrupt(self, reason: str, *, is_timeout: bool = False) -> None:
        """Tells the handler to stop, and cancels it if it is a coroutine. Any thread may call."""
        if not self.message.interrupted.is_set():
            log.warning("%s is interrupted: %s", self, reason)
            self.is_timed_out = is_timeout
            self.message.interrupted.set()
            if (lease := self.message._lease) and lease.opened:
                lease.opened.tell_end()
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self.usage.watch.loop.call_soon_threadsafe(self._cancel)

    def is_working(self) -> bool:
        """Returns whether the handler runs, or any work that it has given to an executor."""
        return not self.has_ended or bool(self.usage.work)

    def time_left(self, timeout: float) -> float:
        """Returns what remains of a timeout, without the time in which others blocked the loop."""
        if not self.handler.is_async and self._task is None:
            return 0
        left = timeout + self.usage.lost() - (time.monotonic() - self.usage.began)
        return left if left >= BLOCK_MIN else 0

    def was_crowded_out(self, error: BaseException, of: Delivery | None = None) -> bool:
        """Returns whether a timeout, also one of the handler's own, is the fault of others."""
        if self.is_crowded_out:
            return True

        usage, is_timeout = self.usage, isinstance(error, TimeoutError)
        if not is_timeout or not self.handler.is_async or usage.blocked:
            return False
        if usage.lost() <= max(BLOCK_MIN, (time.monotonic() - usage.began) / 2):
            return False

        message = of or self.message
        return usage.watch.excuses(f"{name_of(message)}, attempt {message.attempt}")

    def _cancel(self) -> None:
        lease = self.message._lease
        for task in {self._task, *(lease.opened.flow.tasks() if lease and lease.opened else ())}:
            if task and task.get_loop() is self.usage.watch.loop:
                task.cancel()

    def run(self) -> bool:
        """Returns whether the handler succeeded."""
        if lease := self.message._lease:
            lease.thread = threading.get_ident()
            RUNNING.set(self.message)

        try:
            monitors = monitors_of(self.batch or self.message)
            if monitors or self._hooks.synchronous:
                self._run_in_hooks(monitors)
            else:
                self._run_handler()
        except BaseException as error:
            self.error = unwrapped(error)
        self.has_ended = True
        return self.error is None

    def _run_in_hooks(self, monitors: list[Monitor]) -> None:
        with contextlib.ExitStack() as hooks:
            if monitors:
                self._monitoring = Monitoring(monitors, self.batch or self.message, hooks)
            for hook in self._hooks.synchronous:
                hooks.enter_context(hook(self.message))
            hooks.push(self._keep_error)
            self._run_handler()

    def _run_handler(self) -> None:
        output = self._begin()
        # A lambda or a decorator can return a coroutine too.
        if output is not None and inspect.isawaitable(output):
            ending = Watched(self._end(output), self.usage)
            output = self._hooks.run_coroutine(ending, self.usage.watch.loop)
        self.output = output

    async def run_async(self) -> None:
        if self.message._lease:
            RUNNING.set(self.message)

        try:
            monitors = monitors_of(self.batch or self.message)
            if not monitors and not self._hooks.all:
                self.output = await self._end(self._begin())
                return

            async with contextlib.AsyncExitStack() as hooks:
                if monitors:
                    self._monitoring = Monitoring(monitors, self.batch or self.message, hooks)
                for hook in self._hooks.all:
                    context = hook(self.message)
                    if hook in self._hooks.synchronous:
                        hooks.enter_context(context)
                    else:
                        await hooks.enter_async_context(context)
                hooks.push(self._keep_error)
                self.output = await self._end(self._begin())
        except BaseException as error:
            is_closed = isinstance(error, GeneratorExit) and not self.usage.watch.loop.is_running()
            if is_closed or is_ctrl_c(error):
                raise
            self.error = unwrapped(error)
        finally:
            self.has_ended = True

    def _keep_error(self, _: object, error: BaseException | None, __: object) -> None:
        """A hook may replace the handler's error, but one that only logs it must not lose it."""
        self.error = None if error is None else unwrapped(error)

    def describe(self, error: BaseException) -> str:
        """Describes an error for the job's history, and says if the job has blocked the loop."""
        first, newline, rest = describe(error).partition("\n")
        if self.usage.blocked >= BLOCK_LOGGED:
            first += f" ({self} blocked the event loop for {self.usage.blocked:.1f} s)"
        return first + newline + rest

    def failure(self, error: BaseException, of: Delivery | None = None) -> dict[str, Any]:
        """Logs an error of the call or of one delivery, and returns what the engine needs of it."""
        return logged_failure(name_of(of) if of else str(self), error, self.describe(error))

    def note_failure(self, error: BaseException, of: Delivery | None = None) -> None:
        """Keeps an error of the call or of one delivery for the monitors."""
        if not self._monitoring:
            return

        if self.is_timed_out and isinstance(error, STOPS):
            error = TimeoutError("the handler timed out").with_traceback(error.__traceback__)
        whole = self.batch if self.batch and len(self.batch._all) > 1 else self.message
        self._monitoring.failures.append(Failure(of or whole, error))

    def report(self) -> None:
        """Tells the monitors that the outcome is decided."""
        if self._monitoring:
            self._monitoring.end()

    def report_abandoned(self) -> None:
        """Tells the monitors that the worker has given up on the handler, and where it is stuck."""
        if self._monitoring and self.is_timed_out and not self._monitoring.failures:
            task, watch = self._task, self.usage.watch
            if task is None:
                stack = stack_of_thread(self._monitoring.thread)
            elif (watch.current or [None])[0] is self.usage:
                stack = stack_of_thread(watch.thread)
            else:
                stack = stack_of_coroutine(task.get_coro())

            error = TimeoutError("the handler timed out, and did not stop")
            self.note_failure(error.with_traceback(stack))
        self.report()

    def warn_of_dropped_output(self, why: str) -> None:
        """Warns once for each handler, if it has returned a value."""
        message = self.message
        name = message.kind if isinstance(message, Job) else message.subscription
        if self.output is not None and name not in HANDLERS_WARNED_OF:
            HANDLERS_WARNED_OF.add(name)
            log.warning("the value that the handler of `%s` returns is dropped: %s", name, why)

    def output_json(self, codec: Codec) -> str:
        """Returns the output, or a note on why it is not stored: the work must not be repeated."""
        try:
            text = codec.dumps(self.output)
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

        outer = CURRENT.get()
        CURRENT.set(self.usage)
        try:
            return await output
        finally:
            # The hooks must be able to clean up.
            self._task = None
            CURRENT.set(outer)
            if self.usage.has_tasks or self.usage.work:
                await self._finish_work()

    async def _finish_work(self) -> None:
        if not self.usage.watch.loop.is_running():
            return
        if self.usage.has_tasks:
            # Lets a task that the handler has only just created begin its step.
            await asyncio.sleep(0)
        if self.message.interrupted.is_set():
            # The job starts nowhere else while a thread works for it.
            await self.usage.finish_work()
