"""The schedules that an application sets while it runs."""

from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal, TypedDict

from .._values.json import loads

# The most rows that one call of `list_schedules` returns.
SCHEDULES_PER_PAGE = 1000

CatchUp = Literal["skip", "once", "all"]
ScheduleChange = Literal["created", "changed", "unchanged"]


class ScheduleOptions(TypedDict, total=False):
    """The keyword arguments of `JobKind.set_schedule` and `Recorder.set_schedule`."""

    time_zone: str
    """The IANA time zone of the cron expression, such as `Europe/Berlin`; `UTC` by default."""
    tenant: str
    """The customer who owns the schedule and its jobs; none by default.

    Pass the same tenant to list or delete the schedule.
    """
    catch_up: CatchUp
    """Which of the ticks that were missed while no relay ran get a job; `once` by default.

    - `skip`: None that is over a minute late.
    - `once`: The latest.
    - `all`: The latest hundred.
    """


@dataclass(frozen=True, kw_only=True)
class Schedule[T = Any]:
    """A stored schedule, as `JobKind.schedules` and `Recorder.list_schedules` return it."""

    id: int
    """The number by which the command `postrider schedules` and the API know the schedule."""
    kind: str
    """The name of the kind of its jobs."""
    key: str
    """The key under which it was set, such as `user:7`. Its jobs have this key too."""
    cron: str
    """The cron expression, such as `0 8 * * MON`."""
    time_zone: str
    """The IANA time zone of the cron expression."""
    arguments: T
    """The arguments of each job. `JobKind.schedules` parses them as the kind's type."""
    catch_up: CatchUp
    """Which missed ticks get a job; see `ScheduleOptions.catch_up`."""
    next_tick_at: datetime | None
    """The time of the next tick, or None until a relay has computed it.

    That takes about a second after the commit that sets or changes the schedule's times.
    """
    last_tick_at: datetime | None
    """The time of the latest tick, or None before the first."""
    last_job_id: int | None
    """The id of the latest job that it has enqueued, or None before the first."""
    problem: str | None
    """Why its ticks get no job, for example because the kind was deleted, or None if all is well.
    """


def to_schedule(row: str) -> Schedule[Any]:
    fields = loads(row)
    for name in ("next_tick_at", "last_tick_at"):
        fields[name] = fields[name] and datetime.fromisoformat(fields[name])
    return Schedule(**{name: fields[name] for name in Schedule.__dataclass_fields__})
