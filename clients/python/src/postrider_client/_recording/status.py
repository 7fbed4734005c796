"""What an application can learn about its jobs and groups."""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal, Self, cast

from .._base.errors import EndReason
from .._values.models import Parser
from .._values.outputs import read_output

JobState = Literal["pending", "running", "completed", "discarded", "cancelled"]
Cancellation = Literal["cancelled", "asked_to_stop", "already_finished", "not_found"]
GroupCancellation = Literal["cancelled", "already_finished", "not_found"]


@dataclass(frozen=True, kw_only=True)
class JobStatus[R = Any]:
    """The state of an enqueued job, as `JobKind.status` and `Recorder.job_status` return it."""

    # These have slots, so that they are no part of `vars`, `asdict`, a comparison or a pickle.
    __slots__ = ("__dict__", "__weakref__", "_details", "_parser")

    state: JobState
    """Where the job stands.

    - `pending`: It waits for its due time, a free worker, a retry, or the end of a sleep or wait.
    - `running`: A worker has it.
    - `completed`: It has succeeded.
    - `discarded`: It has failed for good, or has expired.
    - `cancelled`: An application, an operator or its parent has cancelled it.
    """
    attempt: int
    """How many attempts the job has used, including one that is running.

    A run that ends in a snooze, a sleep or a wait does not count. So this is 0 before the job
    starts, and again while it sleeps in its first attempt.
    """
    progress: Any
    """The last value that the handler gave to `Job.report_progress`, as plain JSON, or None."""
    waits_in: str | None
    """The name of the step in which the job sleeps or waits, or None."""
    output: Any
    """What the handler has returned, as plain JSON, or None while the job has no output."""
    error: str | None
    """The stored text of the job's last error, or None if it has none or has completed."""

    @property
    def typed_output(self) -> R | None:
        """The output as the return type of the kind's handler, or None while the job has none.

        Only a status from `JobKind.status` knows that type. One from a `Recorder` gives plain JSON.
        With a type, reading this raises `InvalidError` if the output does not fit it, and
        `OutputLostError` if the output could not be stored.
        """
        parser = getattr(self, "_parser", None)
        output = self.output
        if parser and output is not None:
            output = read_output(parser(), output, "the job")
        return cast("R | None", output)

    @property
    def reason(self) -> EndReason | None:
        """Why the job was discarded or cancelled, or how the last attempt of a pending one ended.

        The failures are `failed`, `timed_out`, `crashed` and `unreachable`. Others, such as
        `expired`, `skipped` or `replaced`, are ends that somebody has asked for. Later releases may
        add reasons. Like `due_at` and `expires_at`, this is left out of `asdict` and of a pickle.
        """
        return cast("EndReason | None", self._detail("reason"))

    @property
    def due_at(self) -> datetime | None:
        """When a pending job is due, or None. For a job that waits, this is the wait's timeout."""
        return self._time("due_at")

    @property
    def expires_at(self) -> datetime | None:
        """When the job is discarded unless it has started, or None."""
        return self._time("expires_at")

    def _detail(self, name: str) -> str | None:
        details: dict[str, str | None] = getattr(self, "_details", {})
        return details.get(name)

    def _time(self, name: str) -> datetime | None:
        text = self._detail(name)
        return None if text is None else datetime.fromisoformat(text)

    def __getstate__(self) -> dict[str, Any]:
        return vars(self)

    def _read_by(self, parser: Callable[[], Parser]) -> Self:
        object.__setattr__(self, "_parser", parser)
        return self


@dataclass(frozen=True, kw_only=True)
class GroupStatus:
    """The state of a group and the counts of its jobs, as `Recorder.group_status` returns them."""

    state: Literal["open", "closed", "finished"]
    """It is `open` until `Recorder.close_group`, and `finished` once its event is recorded.

    In between it is `closed`.
    """
    total: int
    """How many jobs have joined the group."""
    unfinished: int
    """How many of the jobs are pending or running."""
    completed: int
    """How many of the jobs have succeeded."""
    discarded: int
    """How many of the jobs have failed for good."""
    cancelled: int
    """How many of the jobs were cancelled."""
