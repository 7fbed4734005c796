"""Keeps the concurrent steps and waits of one run from depending on chance or on earlier runs.

- A wait begins only when the handler's other branches have got as far as they can. Its suspension
  therefore cuts no step, and a second wait is found whether or not the first is already over.
- A handler can end while steps still run, as when one member of a `gather` raises. The answer waits
  for them, so that their results are stored, and the job never runs twice at once.
"""

import asyncio
import contextlib
import threading
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from typing import Any, NoReturn

from .._base.errors import StepError
from .._base.outcomes import Interrupted
from .._base.threads import LazyEvent
from .turns import QUIET_TURNS, Turns

Task = asyncio.Task[Any]

ENDED = "the job's handler has ended; finish all steps before it does"

INSIDE_STEP: ContextVar["tuple[Flow, str] | None"] = ContextVar("postrider_step", default=None)
# The names of the enclosing steps that have a connection.
WRITERS: ContextVar[tuple[str, ...]] = ContextVar("postrider_writers", default=())


class Flow:
    """Any thread may use it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._steps: dict[str, Task | None] = {}
        self._wait: tuple[str, Task | None] | None = None
        self._writers: dict[str, tuple[str, bool]] = {}
        self._watchers: list[asyncio.Future[None]] = []
        self._turns: dict[asyncio.AbstractEventLoop, Turns] = {}

        self._has_ended = False
        self._answer: Callable[[], None] | None = None
        self._failures: list[tuple[Exception, Task | None]] = []
        self.mistake: StepError | None = None
        """An unsupported step or wait. It fails the attempt even if the handler catches it."""
        self.has_mistake = LazyEvent()

    def step(self, name: str, task: Task | None = None) -> "RunningStep":
        """Surrounds a step."""
        return RunningStep(self, name, task)

    @contextlib.contextmanager
    def wait(self, name: str, task: Task | None = None) -> Iterator[None]:
        """Surrounds a sleep, or a wait for an event, a condition or children."""
        with self._lock:
            self.check()
            self._check_wait(name)
            self._wait = opened = (name, task)

        try:
            yield
        finally:
            with self._lock:
                if self._wait is opened:
                    self._wait = None

    @contextlib.contextmanager
    def writing(self, name: str, transaction: str, *, has_savepoint: bool) -> Iterator[None]:
        """Surrounds a step's use of a transaction, which only steps without savepoints share."""
        enclosing = WRITERS.get()
        with self._lock:
            for other, (used, other_has_savepoint) in self._writers.items():
                is_shared = used == transaction and other not in enclosing
                if is_shared and (has_savepoint or other_has_savepoint):
                    self._refuse(
                        f"step `{name}`: cannot run beside `{other}` in one transaction, because a "
                        "failure would undo the writes of both; give each its own connection"
                    )
            self._writers[name] = (transaction, has_savepoint)

        WRITERS.set((*enclosing, name))
        try:
            yield
        finally:
            WRITERS.set(enclosing)
            with self._lock:
                del self._writers[name]

    def turns(self) -> Turns:
        """Returns the order of the steps on the running event loop."""
        loop = asyncio.get_running_loop()
        if loop not in self._turns:
            self._turns[loop] = Turns(loop, self._steps)
        return self._turns[loop]

    async def after_steps(self) -> None:
        """Returns once no step has run for some turns of the event loop."""
        turns = 0
        while turns < QUIET_TURNS:
            with self._lock:
                watcher = asyncio.get_running_loop().create_future() if self._steps else None
                if watcher:
                    self._watchers.append(watcher)

            await (watcher or asyncio.sleep(0))
            turns = 0 if watcher or self._steps else turns + 1

    def check(self) -> None:
        """Raises if no step or wait may begin any more."""
        if self._has_ended:
            raise Interrupted(ENDED)
        if self.mistake:
            raise StepError(str(self.mistake))

    def defers(self, answer: Callable[[], None]) -> bool:
        """Refuses new steps. Returns whether any still run; the last of them calls `answer`."""
        with self._lock:
            self._has_ended, self._answer = True, answer if self._steps else None
            return bool(self._steps)

    def tasks(self) -> list[Task | None]:
        """Returns the tasks of the running steps."""
        with self._lock:
            return list(self._steps.values())

    def unseen_failure(self) -> Exception | None:
        """Returns the error of a step that the handler never awaited."""
        for error, task in self._failures:
            # Only this flag of asyncio tells whether anyone has retrieved a task's exception.
            if task is None or getattr(task, "_log_traceback", False):
                return error
        return None

    def _check_wait(self, name: str) -> None:
        flow, step = INSIDE_STEP.get() or (None, "")
        if flow is self and step in self._steps:
            self._refuse(
                f"step `{name}`: cannot sleep or wait inside the step `{step}`, "
                "whose work would be repeated; do it between two steps"
            )

        other, task = self._wait or (None, None)
        if other is not None and not (task and task.cancelling()):
            self._refuse(
                f"step `{name}`: cannot sleep or wait while `{other}` does, because a job has one "
                "wait at a time; await one after the other, or use the wait's own `timeout`, "
                "a list of event types, or `map` for several children"
            )

    def _refuse(self, problem: str) -> NoReturn:
        self.mistake = StepError(problem)
        self.has_mistake.set()
        raise self.mistake

    def _begin_step(self, name: str, task: Task | None) -> None:
        with self._lock:
            self.check()
            if name in self._steps:
                raise StepError(f"step `{name}`: is already running; give each step its own name")
            self._steps[name] = task

    def _end_step(self, name: str, task: Task | None, error: BaseException | None) -> None:
        if isinstance(error, Exception) and (task or self._has_ended):
            self._failures.append((error, task))

        with self._lock:
            del self._steps[name]
            if self._steps:
                return
            self._wake_watchers()
            answer = self._answer

        if answer and task and self._failures:
            # The task must first end with the step's error, and a `gather` must get to see that.
            loop = task.get_loop()
            loop.call_soon(loop.call_soon, answer)
        elif answer:
            answer()

    def _wake_watchers(self) -> None:
        for watcher in self._watchers:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                watcher.get_loop().call_soon_threadsafe(resolve, watcher)
        self._watchers.clear()


class RunningStep:
    """A class, because `contextmanager` costs several times as much."""

    __slots__ = ("_flow", "_name", "_outer", "_task")

    def __init__(self, flow: Flow, name: str, task: Task | None) -> None:
        self._flow, self._name, self._task = flow, name, task

    def __enter__(self) -> None:
        self._flow._begin_step(self._name, self._task)
        self._outer = INSIDE_STEP.get()
        INSIDE_STEP.set((self._flow, self._name))

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        INSIDE_STEP.set(self._outer)
        self._flow._end_step(self._name, self._task, error)


def resolve(watcher: asyncio.Future[None]) -> None:
    if not watcher.cancelled():
        watcher.set_result(None)
