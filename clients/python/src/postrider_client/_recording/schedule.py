"""The schedules that an application sets while it runs."""

from dataclasses import dataclass
from datetime import datetime
from typing import Any, Generic, Literal, TypedDict

from .._values.json import loads
from .event import T

# The most rows that one call of `list_schedules` returns.
SCHEDULES_PER_PAGE = 1000

CatchUp = Literal["skip", "once", "all"]
ScheduleChange = Literal["created", "changed", "unchanged"]


class ScheduleOptions(TypedDict, total=False):
    """The optional arguments of `postrider.set_schedule`."""

    time_zone: str
    """Such as `Europe/Berlin`; UTC by default."""
    tenant: str
    catch_up: CatchUp
    """How many jobs the ticks get that were missed while no engine ran; `once` by default."""


@dataclass(frozen=True, kw_only=True)
class Schedule(Generic[T]):
    """Enqueues a job with its key and arguments at each tick of `cron`."""

    id: int
    kind: str
    key: str
    cron: str
    time_zone: str
    arguments: T
    catch_up: CatchUp
    next_tick_at: datetime | None
    """None until an engine has seen the schedule, about a second after its commit."""
    last_tick_at: datetime | None
    last_job_id: int | None
    problem: str | None
    """Why it does not tick."""


def to_schedule(row: str) -> Schedule[Any]:
    fields = loads(row)
    for name in ("next_tick_at", "last_tick_at"):
        fields[name] = fields[name] and datetime.fromisoformat(fields[name])
    return Schedule(**{name: fields[name] for name in Schedule.__dataclass_fields__})
