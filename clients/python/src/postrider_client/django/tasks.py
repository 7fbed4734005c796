"""A backend for Django's tasks: `django.tasks`, or before Django 6 the package `django-tasks`.

Each queue of the backend is one job kind, whose arguments name the task.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any, Literal

from django.core.exceptions import ImproperlyConfigured
from django.db import connections
from django.utils import timezone
from django.utils.module_loading import import_string

from .._definitions import JobKind
from .._messages import Job
from .._outcomes import Discard, Snooze
from .._report import describe
from ._aliases import current_alias
from ._app import app

if TYPE_CHECKING or not find_spec("django.tasks"):
    from django_tasks import base, signals
    from django_tasks.backends.base import BaseTaskBackend
else:
    from django.tasks import base, signals
    from django.tasks.backends.base import BaseTaskBackend


@dataclass
class Invocation:
    task: str
    args: list[Any]
    kwargs: dict[str, Any]


# By the backend's alias and the queue.
KINDS: dict[tuple[str, str], JobKind[Invocation, object]] = {}


def declare(alias: str, parameters: Mapping[str, Any]) -> None:
    """Declares the job kinds of a backend. Its OPTIONS are their policy."""
    queues = parameters.get("QUEUES", ["default"])
    if not queues:
        raise ImproperlyConfigured(f"TASKS[{alias!r}] must list its QUEUES for Postrider")
    for queue in queues:
        name = f"django.{queue}" if alias == "default" else f"django.{alias}.{queue}"
        KINDS[alias, queue] = app.job(name, queue=queue, **parameters.get("OPTIONS", {}))(run)


def result_of(task: Any, job_id: int, invocation: Invocation, **state: Any) -> Any:
    times = dict.fromkeys(["enqueued_at", "started_at", "finished_at", "last_attempted_at"])
    fields = {"errors": [], "worker_ids": [], **times, **state}
    args, kwargs = invocation.args, invocation.kwargs
    return base.TaskResult(
        task=task, id=str(job_id), backend=task.backend, args=args, kwargs=kwargs, **fields
    )


def run(job: Job[Invocation]) -> object:
    task = import_string(job.arguments.task)
    if not isinstance(task, base.Task):
        raise Discard(f"{job.arguments.task} is not a task")
    now, status = timezone.now(), base.TaskResultStatus
    # Django counts attempts by this list.
    state = {"worker_ids": ["postrider"] * job.attempt, "started_at": now, "last_attempted_at": now}
    result = result_of(task, job.id, job.arguments, status=status.RUNNING, **state)
    signals.task_started.send(PostriderBackend, task_result=result)
    context = [base.TaskContext(task_result=result)] if task.takes_context else []

    def finish(**fields: object) -> None:
        for name, value in {"finished_at": timezone.now(), **fields}.items():
            object.__setattr__(result, name, value)
        # A failing receiver must not repeat a task that has succeeded.
        signals.task_finished.send_robust(PostriderBackend, task_result=result)

    try:
        output = task.call(*context, *result.args, **result.kwargs)
    except Snooze:
        raise
    except Exception as error:
        path = f"{type(error).__module__}.{type(error).__qualname__}"
        failure = base.TaskError(exception_class_path=path, traceback=describe(error))
        finish(status=status.FAILED, errors=[failure])
        raise
    finish(status=status.SUCCESSFUL, _return_value=output)
    return output


def priority_of(number: int) -> Literal["high", "low", "bulk"] | None:
    if number < 0:
        return "low" if number >= -50 else "bulk"
    return "high" if number else None


class PostriderBackend(BaseTaskBackend):
    """Enqueues in the current transaction, so a task runs only if that commits."""

    supports_async_task = True
    supports_defer = True
    supports_priority = True

    def enqueue(self, task: Any, args: Any, kwargs: Any) -> Any:
        self.validate_task(task)
        kind = KINDS.get((self.alias, task.queue_name))
        if kind is None:
            raise ImproperlyConfigured("add postrider_client.django to INSTALLED_APPS")
        state = {"status": base.TaskResultStatus.READY, "enqueued_at": timezone.now()}
        # Django converts the arguments to JSON, or refuses them.
        result = result_of(task, 0, Invocation(task.module_path, args, kwargs), **state)
        run_at = task.run_after
        if run_at and timezone.is_naive(run_at):
            run_at = timezone.make_aware(run_at)
        invocation = Invocation(task.module_path, result.args, result.kwargs)
        priority = priority_of(task.priority)
        connection = connections[current_alias()]
        job = kind.enqueue(connection, invocation, run_at=run_at, priority=priority)
        object.__setattr__(result, "id", str(job.id))
        signals.task_enqueued.send(type(self), task_result=result)
        return result
