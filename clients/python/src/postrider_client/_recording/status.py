"""What an application can learn about its jobs and groups."""

from dataclasses import dataclass
from typing import Any, Literal

JobState = Literal["pending", "running", "completed", "discarded", "cancelled"]
Cancellation = Literal["cancelled", "asked_to_stop", "already_finished", "not_found"]
GroupCancellation = Literal["cancelled", "already_finished", "not_found"]


@dataclass(frozen=True, kw_only=True)
class JobStatus:
    """The state of an enqueued job."""

    state: JobState
    attempt: int
    progress: Any
    """The last value that its handler reported."""
    waits_in: str | None
    """The name of the step in which it sleeps or waits."""
    output: Any
    error: str | None
    """Its last error, unless it has completed."""


@dataclass(frozen=True, kw_only=True)
class GroupStatus:
    """The state of a group, and the counts of its jobs."""

    state: Literal["open", "closed", "finished"]
    total: int
    unfinished: int
    completed: int
    discarded: int
    cancelled: int
