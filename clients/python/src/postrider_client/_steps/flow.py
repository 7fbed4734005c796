"""Tracks the open calls of one run: its steps, sleeps, waits and races.

The engine decides what each may do, and when. For that it must learn when the handler has nothing
left to do, and when it has ended. The job's answer waits for the calls that are still open then, so
the job never runs twice at once.
"""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable
from typing import Any, NamedTuple

from .._base.outcomes import Interrupted
from .._base.threads import start_thread
from .pace import Pace

Task = asyncio.Task[Any]
Loop = asyncio.AbstractEventLoop

ENDED = "the job's handler has ended; finish all steps before it does"

# The seconds that threads which the handler has started get to make their calls before a wait.
LINGER = 0.1


class Failure(NamedTuple):
    step: str
    error: Exception
    task: Task | None


class Probe(NamedTuple):
    loops: set[Loop]
    """Those that have not had their turns yet."""
    answer: Callable[[], None]


class Flow:
    """Any thread may use it."""

    def __init__(self, own_thread: int | None) -> None:
        self._lock = threading.Lock()
        # Each call has its task, or else its thread.
        self._open: dict[object, Task | int] = {}
        self._has_ended = False
        self._answer: Callable[[], None] | None = None
        self._failures: list[Failure] = []
        self._probe: Probe | None = None
        self._paces: dict[Loop, Pace] = {}

        self.own_threads = {own_thread}
        """The handler's thread and those of its races, of which the engine knows."""
        self.mistake: Exception | None = None
        """An error that fails the attempt even if the handler catches it."""

    def begin(self, call: object, task: Task | None) -> None:
        with self._lock:
            self._open[call] = task or threading.get_ident()
        if self._probe:
            self._answer_if_idle()

    def end(self, call: object, name: str, error: BaseException | None) -> None:
        with self._lock:
            runner = self._open.pop(call)
            task = None if isinstance(runner, int) else runner

            may_be_unseen = (task or self._has_ended) and not isinstance(error, Interrupted)
            if may_be_unseen and isinstance(error, Exception):
                self._failures.append(Failure(name, error, task))

            answer = None if self._open else self._answer
            self._answer = self._answer if self._open else None

        if self._probe:
            self._answer_if_idle()

        if answer and task and self._failures:
            # The task must first end with the step's error, and a `gather` must get to see that.
            loop = task.get_loop()
            loop.call_soon(loop.call_soon, answer)
        elif answer:
            answer()

    def count(self) -> int:
        return len(self._open)

    def pace(self) -> Pace:
        """Returns that of the running event loop."""
        loop = asyncio.get_running_loop()
        if loop not in self._paces:
            self._paces[loop] = Pace(loop)
        return self._paces[loop]

    def tasks(self) -> list[Task]:
        with self._lock:
            return [each for each in self._open.values() if not isinstance(each, int)]

    def defers(self, answer: Callable[[], None], tell_end: Callable[[], None]) -> bool:
        """Returns whether calls outlast the handler. The last of them then calls `answer`."""
        with self._lock:
            self._has_ended = True
            if self._open:
                self._answer = answer
                tell_end()
            return bool(self._open)

    def take_unawaited(self) -> Failure | None:
        """Returns a step whose error the handler has never got."""
        while self._failures:
            failure = self._failures.pop(0)
            # Only this flag of asyncio tells whether anyone has retrieved a task's exception.
            if failure.task is None or getattr(failure.task, "_log_traceback", False):
                if failure.task:
                    failure.task.exception()  # Or asyncio would report it once more.
                return failure
        return None

    def when_idle(self, then: Callable[[], None], *, lingers: bool) -> None:
        """Calls `then` once the handler has had the chance to act on the replies so far."""
        with self._lock:
            threads = {each for each in self._open.values() if isinstance(each, int)}

        def linger() -> None:
            time.sleep(LINGER)
            self._after_turns(then)

        if not (lingers and threads - self.own_threads and start_thread(linger)):
            self._after_turns(then)

    def _after_turns(self, then: Callable[[], None]) -> None:
        with self._lock:
            self._probe = probe = Probe(self._loops(), then)
            loops = list(probe.loops)

        def pass_turns() -> None:
            self.pace().add(lambda: True)
            self.pace().add(note_idle)

        def note_idle() -> bool:
            with self._lock:
                probe.loops.discard(asyncio.get_running_loop())
            self._answer_if_idle()
            return False

        for loop in loops:
            with contextlib.suppress(RuntimeError):  # The loop has just closed.
                loop.call_soon_threadsafe(pass_turns)
        self._answer_if_idle()

    def _answer_if_idle(self) -> None:
        """Waits for no loop without open calls: that of an `asyncio.run` may close at any time."""
        with self._lock:
            if not (probe := self._probe) or probe.loops & self._loops():
                return
            self._probe = None
        probe.answer()

    def _loops(self) -> set[Loop]:
        loops = {each.get_loop() for each in self._open.values() if not isinstance(each, int)}
        return {loop for loop in loops if loop.is_running()}
