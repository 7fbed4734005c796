"""A backend for Django's tasks: `django.tasks`, or before Django 6 the package `django-tasks`.

Each queue of the backend is one job kind, whose arguments name the task.
"""

import asyncio
import contextlib
import inspect
import traceback
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any, Literal, cast

from asgiref.sync import sync_to_async
from django.core.exceptions import ImproperlyConfigured
from django.db import connections
from django.utils import timezone
from django.utils.module_loading import import_string

from .._base.outcomes import Discard, Snooze, Suspended
from .._handlers.kinds import JobKind
from .._handlers.messages import Job
from ._aliases import current_alias
from ._app import app
from ._request import TASK_HEADERS

if TYPE_CHECKING or find_spec("django.tasks"):
    from django.tasks import base, signals
    from django.tasks.backends.base import BaseTaskBackend
    from django.utils.json import normalize_json
else:
    from django_tasks import base, signals
    from django_tasks.backends.base import BaseTaskBackend
    from django_tasks.utils import normalize_json


@dataclass
class Invocation:
    task: str
    args: list[Any]
    kwargs: dict[str, Any]
    # The jobs that 0.1.1 enqueued lack these.
    enqueued_at: datetime | None = None
    run_after: datetime | None = None
    priority: int | None = None


# By the backend's alias and the queue.
KINDS: dict[tuple[str, str], JobKind[Invocation, object]] = {}


def result_of(task: Any, job_id: int, invocation: Invocation, **state: Any) -> Any:
    times = dict.fromkeys(["started_at", "finished_at", "last_attempted_at"])
    fields: dict[str, Any] = {"errors": [], "worker_ids": [], **times}
    fields |= {"enqueued_at": invocation.enqueued_at, **state}
    return base.TaskResult(
        task=task,
        id=str(job_id),
        backend=task.backend,
        args=invocation.args,
        kwargs=invocation.kwargs,
        **fields,
    )


def run(alias: str, queue: str, job: Job[Invocation]) -> object:
    """Returns the coroutine of an async task, which the worker runs on its event loop."""
    given = job.arguments
    declared = import_string(given.task)
    if not isinstance(declared, base.Task):
        raise Discard(f"{given.task} is not a task")

    task = declared.using(
        backend=alias, queue_name=queue, priority=given.priority, run_after=given.run_after
    )
    attempt = Attempt(task, job)
    return attempt.run_async() if inspect.iscoroutinefunction(task.func) else attempt.run()


class Attempt:
    """One call of a task, between the signals `task_started` and `task_finished`."""

    def __init__(self, task: Any, job: Job[Invocation]) -> None:
        now = timezone.now()
        self._task, self._sender = task, type(task.get_backend())
        self._result = result_of(
            task,
            job.id,
            job.arguments,
            status=base.TaskResultStatus.RUNNING,
            enqueued_at=job.arguments.enqueued_at or now,
            started_at=now,
            last_attempted_at=now,
            # Django counts attempts by this list.
            worker_ids=["postrider"] * job.attempt,
        )

    def run(self) -> object:
        try:
            self._start()
            output = self._task.call(*self._arguments(), **self._result.kwargs)
        except BaseException as error:
            self._fail(error)
            raise
        return self._succeed(output)

    async def run_async(self) -> object:
        """The receivers run in a thread, because they may query the database."""
        try:
            await sync_to_async(self._start)()
            output = await self._task.acall(*self._arguments(), **self._result.kwargs)
        except BaseException as error:
            await sync_to_async(self._fail)(error)
            raise

        # A cancellation would repeat a task that has succeeded.
        with contextlib.suppress(asyncio.CancelledError):
            await sync_to_async(self._succeed)(output)
        return output

    def _arguments(self) -> list[Any]:
        if self._task.takes_context:
            return [base.TaskContext(task_result=self._result), *self._result.args]
        return [*self._result.args]

    def _start(self) -> None:
        signals.task_started.send(self._sender, task_result=self._result)

    def _succeed(self, output: object) -> object:
        value = output
        # Unlike Django's own backends, this accepts any value, or a retry would repeat the work.
        with contextlib.suppress(TypeError, ValueError, RecursionError):
            value = normalize_json(output)
        self._finish(status=base.TaskResultStatus.SUCCESSFUL, _return_value=value)
        return output

    def _fail(self, error: BaseException) -> None:
        if isinstance(error, Snooze | Suspended):
            return

        failure = base.TaskError(
            exception_class_path=f"{type(error).__module__}.{type(error).__qualname__}",
            traceback="".join(traceback.format_exception(error)),
        )
        self._finish(status=base.TaskResultStatus.FAILED, errors=[failure])

    def _finish(self, **fields: object) -> None:
        for name, value in {"finished_at": timezone.now(), **fields}.items():
            object.__setattr__(self._result, name, value)
        # A failing receiver must not repeat a task that has succeeded.
        signals.task_finished.send_robust(self._sender, task_result=self._result)


def priority_of(number: int) -> Literal["high", "low", "bulk"] | None:
    if number < 0:
        return "low" if number >= -50 else "bulk"
    return "high" if number else None


class PostriderBackend(BaseTaskBackend):
    """A backend for Django's tasks, which enqueues them in the current transaction.

    A task therefore runs only if that transaction commits. `manage.py postrider_worker` runs the
    tasks.

    ```python
    TASKS = {
        "default": {
            "BACKEND": "postrider_client.django.tasks.PostriderBackend",
            "QUEUES": ["default", "mail"],
            "OPTIONS": {"max_attempts": 5, "timeout": 300},
        }
    }
    ```

    Each queue is a job kind, such as `django.mail`, and `OPTIONS` is its `Policy`. So by default
    **a task gets 20 attempts, each with a timeout of 60 seconds**.

    `get_result` is not supported. A return value that is not JSON does not fail the task.
    """

    supports_async_task = True
    """A task may be `async`. It then runs on the worker's event loop, and must not block it."""
    supports_defer = True
    """A task's `run_after` delays its job."""
    supports_priority = True
    """A task's priority above 0 becomes `high`, below 0 `low`, and below -50 `bulk`."""

    def _declare(self) -> None:
        """Declares a job kind for each queue, with the OPTIONS as its policy."""
        if not self.queues:
            raise ImproperlyConfigured(f"TASKS[{self.alias!r}] must list its QUEUES for Postrider")

        prefix = "django" if self.alias == "default" else f"django.{self.alias}"
        for queue in sorted(self.queues):
            register = app.job(f"{prefix}.{queue}", queue=queue, **self.options)
            KINDS[self.alias, queue] = register(partial(run, self.alias, queue))

    def enqueue(self, task: Any, args: Any, kwargs: Any) -> Any:
        """Enqueues a task on the connection of `current_alias`. A task's own `enqueue` calls this.

        It returns Django's `TaskResult`, whose `id` is the job's id as a string.

        Raises:
            ImproperlyConfigured: The task's queue was not in `TASKS` when Django started, or
                `postrider_client.django` is not in `INSTALLED_APPS`.
            UndeclaredKindError: Neither `manage.py migrate` nor a worker has stored the queue's job
                kind yet (`PR007`).
            TooLargeError: The arguments exceed the limit, by default 256 KiB (`PR003`).
        """
        self.validate_task(task)
        kind = KINDS.get((self.alias, task.queue_name))
        if kind is None:
            raise ImproperlyConfigured(
                f"the queue {task.queue_name!r} of TASKS[{self.alias!r}] was not declared when "
                "Django started: add postrider_client.django to INSTALLED_APPS, and do not "
                "override TASKS later"
            )

        # Django converts the arguments to JSON, or refuses them.
        invocation = Invocation(
            task.module_path,
            cast(list[Any], normalize_json(args)),
            cast(dict[str, Any], normalize_json(kwargs)),
            enqueued_at=timezone.now(),
            run_after=task.run_after,
            priority=int(task.priority),
        )

        run_at = task.run_after
        if run_at and timezone.is_naive(run_at):
            run_at = timezone.make_aware(run_at)
        job = kind.enqueue(
            connections[current_alias()],
            invocation,
            run_at=run_at,
            priority=priority_of(task.priority),
            headers=TASK_HEADERS.get(),
        )

        result = result_of(task, job.id, invocation, status=base.TaskResultStatus.READY)
        signals.task_enqueued.send(type(self), task_result=result)
        return result
