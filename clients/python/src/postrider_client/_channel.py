"""The requests of one running job to the engine, and their replies.

The engine knows a request only by its job's id. One that followed the job's answer could count for
the next attempt, so the channel closes before that answer. Closing ends every open request.

A handler can end while steps still run, as when one member of a `gather` raises. The answer waits
for them, so that their results are stored, and the job never runs twice at once.
"""

import asyncio
import contextlib
import itertools
import threading
from collections.abc import Callable, Iterator
from queue import SimpleQueue
from typing import Any

from ._errors import StepError
from ._outcomes import Interrupted, Suspended, Unstorable

Reply = dict[str, Any]
Waiter = SimpleQueue[Reply] | asyncio.Future[Reply]

# Shared by all jobs, so that a late reply matches no request of a later attempt.
CALLS = itertools.count(1)
ENDED = "the job's handler has ended; finish all steps before it does"


class Channel:
    """Any thread may use it. A request is the text of a JSON object, without `id` and `call`."""

    def __init__(self, id_json: str, write: Callable[[str], None]) -> None:
        self._id_json, self._write = id_json, write
        self._lock = threading.Lock()
        self._open: dict[int, Waiter] = {}
        self._closed_because: str | None = None
        self._steps: dict[str, asyncio.Task[Any] | None] = {}
        self._answer: Callable[[], None] | None = None
        self._has_ended = False
        self.is_suspended = False

    @contextlib.contextmanager
    def running(self, name: str, task: asyncio.Task[Any] | None = None) -> Iterator[None]:
        """Surrounds a step."""
        with self._lock:
            if self._has_ended:
                raise Interrupted(ENDED)
            if name in self._steps:
                raise StepError(f"step `{name}`: is already running; give each step its own name")
            self._steps[name] = task
        try:
            yield
        finally:
            with self._lock:
                del self._steps[name]
                answer = None if self._steps else self._answer
            if answer:
                answer()

    def defers(self, answer: Callable[[], None]) -> bool:
        """Refuses new steps. Returns whether any still run; the last of them calls `answer`."""
        with self._lock:
            self._has_ended, self._answer = True, answer if self._steps else None
            return bool(self._steps)

    def tasks(self) -> list[asyncio.Task[Any] | None]:
        """Returns the tasks of the running steps."""
        with self._lock:
            return list(self._steps.values())

    def ask(self, request: str) -> Reply:
        if is_on_event_loop():
            raise RuntimeError(
                "this call would block the event loop: await `step_async`, `sleep_async`, "
                "`wait_for_event_async` or `report_progress_async`"
            )
        waiter: SimpleQueue[Reply] = SimpleQueue()
        self._send(request, waiter)
        return checked(waiter.get())

    async def ask_async(self, request: str) -> Reply:
        waiter: asyncio.Future[Reply] = asyncio.get_running_loop().create_future()
        self._send(request, waiter)
        return checked(await waiter)

    def take(self, reply: Reply) -> Waiter | None:
        """Returns the waiter for a reply. A suspension counts even if that was cancelled."""
        with self._lock:
            waiter = self._open.pop(reply["call"], None)
            if waiter is not None and reply["result"] == "suspended":
                self.is_suspended = True
        return waiter

    def close(self, reason: str) -> None:
        with self._lock:
            self._closed_because = reason
            unanswered, self._open = self._open, {}
        if unanswered:
            wake([(each, {"result": "closed", "error": reason}) for each in unanswered.values()])

    def _send(self, request: str, waiter: Waiter) -> None:
        with self._lock:
            if self._closed_because:
                raise Interrupted(self._closed_because)
            call = next(CALLS)
            self._open[call] = waiter
            self._write(f'{request[:-1]},"id":{self._id_json},"call":{call}}}')


def is_on_event_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True


def checked(reply: Reply) -> Reply:
    match reply["result"]:
        case "suspended":
            raise Suspended
        case "closed":
            raise Interrupted(reply["error"])
        case "failed":
            raise (Unstorable if reply["permanent"] else StepError)(reply["error"])
    return reply


def wake(replies: list[tuple[Waiter, Reply]]) -> None:
    """Hands replies to their waiters, and wakes each event loop only once."""
    by_loop: dict[asyncio.AbstractEventLoop, list[tuple[asyncio.Future[Reply], Reply]]] = {}
    for waiter, reply in replies:
        if isinstance(waiter, SimpleQueue):
            waiter.put(reply)
        else:
            by_loop.setdefault(waiter.get_loop(), []).append((waiter, reply))
    for loop, futures in by_loop.items():
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            loop.call_soon_threadsafe(resolve, futures)


def resolve(futures: list[tuple[asyncio.Future[Reply], Reply]]) -> None:
    for future, reply in futures:
        if not future.cancelled():
            future.set_result(reply)
