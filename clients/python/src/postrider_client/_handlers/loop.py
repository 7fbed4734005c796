"""Tracks what each handler does on the event loop, which it shares with other jobs.

The loop gets a task factory and another `run_in_executor`. Both call what was there before, and
change nothing for code that no handler has started.
"""

import asyncio
import logging
import signal
import threading
import time
import traceback
from collections.abc import Callable, Coroutine, Generator
from concurrent.futures import Executor, Future
from contextvars import ContextVar
from typing import Any, cast

log = logging.getLogger("postrider_client")

# The seconds without an `await` that count as blocking the loop, and those that are logged.
BLOCK_MIN = 0.02
BLOCK_LOGGED = 1
# How often one attempt may time out for free, and for how many attempts that is remembered.
EXCUSES_MAX = 3
EXCUSED_ATTEMPTS_MAX = 100_000

CURRENT: ContextVar[Usage | None] = ContextVar("postrider_usage", default=None)


class Watch:
    """Watches one event loop, for all its workers."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self.loop, self.thread = loop, threading.get_ident()
        self.current: tuple[Usage, float] | None = None
        """The handler that has the loop now, and since when."""
        self.blocked = 0.0
        """The seconds for which handlers have blocked the loop, without the current one."""
        self._excused: dict[int, int] = {}

        self._task_factory: Any = loop.get_task_factory()
        self._run_in_executor: Any = loop.run_in_executor
        loop.set_task_factory(self._create_task)
        vars(loop).update(run_in_executor=self._follow_work, _postrider_watch=self)

    @classmethod
    def of_running_loop(cls) -> Watch:
        loop = asyncio.get_running_loop()
        return vars(loop).get("_postrider_watch") or cls(loop)

    def excuses(self, attempt: str) -> bool:
        """Counts a timeout of a handler's own that others may have caused.

        Returns whether it is free. That others caused it is only a guess, so few in a row are.
        """
        count = self._excused.pop(hash(attempt), 0)
        if count >= EXCUSES_MAX:
            return False

        if len(self._excused) >= EXCUSED_ATTEMPTS_MAX:
            del self._excused[next(iter(self._excused))]
        self._excused[hash(attempt)] = count + 1
        return True

    def _create_task(self, loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> Any:
        usage = CURRENT.get()
        if usage and asyncio.iscoroutine(coroutine) and not isinstance(coroutine, Watched):
            usage.has_tasks = True
            coroutine = Watched(coroutine, usage)

        if self._task_factory:
            return self._task_factory(loop, coroutine, **options)
        return asyncio.Task(coroutine, loop=loop, **options)

    def _follow_work[T](self, executor: Executor | None, func: Callable[..., T], *args: Any) -> Any:
        """Notes a handler's work in an executor, which goes on when its future is cancelled."""
        usage = CURRENT.get()
        if usage is None:
            return self._run_in_executor(executor, func, *args)
        if executor is not None:
            return asyncio.wrap_future(usage.follow(executor.submit(func, *args)), loop=self.loop)

        # The default executor is private, so its work needs a future of our own.
        work: Future[None] = Future()

        def run() -> T | None:
            if not work.set_running_or_notify_cancel():
                return None
            try:
                return func(*args)
            finally:
                work.set_result(None)

        awaited = self._run_in_executor(None, run)
        awaited.add_done_callback(lambda _: work.cancel())
        usage.follow(work)
        return awaited


class Usage:
    """One call's use of the event loop, with that of the tasks that it starts."""

    __slots__ = ("_blocked_before", "began", "blocked", "has_tasks", "name", "watch", "work")

    def __init__(self, watch: Watch, name: Callable[[], str]) -> None:
        self.watch, self.name = watch, name
        self.has_tasks = False
        self.work: set[Future[Any]] = set()
        """What executors have not finished for this call."""
        self.blocked = 0.0
        """The seconds for which this call has blocked the loop."""
        self.begin()

    def begin(self) -> None:
        """Starts the call's clock."""
        self.began, current = time.monotonic(), self.watch.current
        self._blocked_before = self.watch.blocked + (self.began - current[1] if current else 0)

    def lost(self) -> float:
        """Returns the seconds for which other handlers have blocked the loop. Any thread may."""
        usage, since = self.watch.current or (self, 0)
        ongoing = 0 if usage is self else time.monotonic() - since
        return self.watch.blocked + ongoing - self._blocked_before - self.blocked

    def follow[T](self, work: Future[T]) -> Future[T]:
        self.work.add(work)
        work.add_done_callback(self.work.discard)
        return work

    async def finish_work(self) -> None:
        """Waits for the work that the call has left in executors."""
        if left := [asyncio.wrap_future(work) for work in self.work.copy()]:
            await asyncio.gather(*left, return_exceptions=True)

    def note_block(self, seconds: float) -> None:
        self.blocked += seconds
        self.watch.blocked += seconds
        if seconds >= BLOCK_LOGGED:
            advice = "use a handler without `async`, or `asyncio.to_thread`"
            log.warning("%s blocked the event loop for %.1f s; %s", self.name(), seconds, advice)


class Watched[T](Coroutine[Any, Any, T]):
    """Times a handler's coroutine between its awaits, and keeps it from ending the event loop."""

    __slots__ = ("_coroutine", "_usage")

    def __init__(self, coroutine: Coroutine[Any, Any, T], usage: Usage) -> None:
        self._coroutine, self._usage = coroutine, usage

    def send(self, value: Any = None, *, is_error: bool = False) -> Any:
        usage, began = self._usage, time.monotonic()
        # An eager task begins inside another, which then has its time.
        is_outermost = usage.watch.current is None
        if is_outermost:
            usage.watch.current = (usage, began)

        try:
            return self._coroutine.throw(*value) if is_error else self._coroutine.send(value)
        except (SystemExit, KeyboardInterrupt, GeneratorExit) as error:
            if is_ctrl_c(error):
                raise
            # The first two would end the loop, and the third would leave the job unanswered.
            raise RuntimeError(f"a task of {usage.name()} raised {error!r}") from error
        finally:
            if is_outermost:
                if (seconds := time.monotonic() - began) >= BLOCK_MIN:
                    usage.note_block(seconds)
                usage.watch.current = None

    def throw(self, *error: Any) -> Any:
        return self.send(error, is_error=True)

    def close(self) -> None:
        self._coroutine.close()

    __next__ = send

    def __await__(self) -> Generator[Any, Any, T]:
        return cast(Generator[Any, Any, T], self)

    def __getattr__(self, name: str) -> Any:
        """Debuggers and anyio read a coroutine's name and frame."""
        return getattr(self._coroutine, name)


def is_ctrl_c(error: BaseException) -> bool:
    """Returns whether an error may come from a signal, and not from the code that it ended."""
    is_main = threading.current_thread() is threading.main_thread()
    if not is_main or not isinstance(error, KeyboardInterrupt):
        return False

    *_, (innermost, _) = traceback.walk_tb(error.__traceback__)
    is_from_asyncio = innermost.f_globals.get("__name__") == "asyncio.runners"
    return is_from_asyncio or signal.getsignal(signal.SIGINT) is signal.default_int_handler
