"""Record events, enqueue jobs and run workers with Postrider.

An event or a job is a row that you write in your own PostgreSQL transaction, so it exists only if
that transaction commits. A worker then calls your handler for it, and retries the handler if it
fails.

```python
from dataclasses import dataclass

from postrider_client import App, Delivery, Job


@dataclass
class Order:
    id: int


app = App(strict=True)
order_placed = app.event("order.placed", Order)


@app.subscription("receipts", order_placed)
def send_receipt(delivery: Delivery[Order]) -> None:
    print("receipt for order", delivery.event.data.id)


@app.job("order.expire")
def expire(job: Job[Order]) -> None:
    print("order", job.arguments.id, "has expired")


def place_order(connection, order: Order) -> None:
    with connection.transaction():
        order_placed.record(connection, f"order:{order.id}", order)
        expire.enqueue(connection, order, delay=3600)
```

If this is `shop.py`, then `python -m postrider_client shop` runs its worker on the database in
`DATABASE_URL`.

## Where to start

| To | Start with | Then see |
|---|---|---|
| Record events | `App.event`, `EventType.record` | `EventOptions`, `App.watch` |
| Handle events | `App.subscription`, `Delivery` | `SubscriptionOptions`, `Batch` |
| Send events to a broker | `App.forward` | `SubscriptionOptions.pipelined` |
| Run jobs | `App.job`, `JobKind.enqueue`, `Job` | `JobOptions`, `JobKind.result` |
| Run jobs at set times | `App.periodic` | `JobKind.set_schedule`, `App.timer` |
| Control retries and order | `Policy` | `Retry`, `Snooze`, `Discard` |
| Apply a change exactly once | `Job.complete`, `Delivery.complete` | `Inbox` |
| Write workflows | `Job.step`, `Job.sleep`, `Job.wait_for_event` | `Job.call`, `Job.race` |
| Run a worker | `App.run`, `RunOptions` | `App.running`, `App.start`, `Worker` |
| Record without an app | `Recorder`, `AsyncRecorder` | `NewEvent`, `NewJob` |
| Write tests | `postrider_client.testing` | `Job`, to call a handler directly |
| Integrate a framework | `postrider_client.django` | `postrider_client.sentry` |

## Connections

A call that takes a `connection` runs on it, in whatever transaction it has open. The package never
begins or commits your transaction. The signatures name two kinds of connection:

| Driver | `Connection` | `AsyncConnection` |
|---|---|---|
| psycopg 3 | `Connection` | `AsyncConnection` |
| psycopg2 | `connection` | |
| SQLAlchemy 2 | `Session`, `Connection` | `AsyncSession`, `AsyncConnection` |
| asyncpg | | `Connection`, also from a pool |
| Django | `django.db.connection` | |

An `AsyncConnection` goes to `AsyncRecorder`, to `AsyncInbox`, and to the methods whose names end in
`_async`. A connection of the wrong kind raises `TypeError`.

## Conventions

- A duration is a `timedelta` or a number of seconds. A `datetime` must have a time zone.
- A payload's type is a dataclass, a pydantic model, a `TypedDict` or a plain type such as `int`.
  Without a type, a payload is plain JSON. `dumps` lists the conversions.
- A parameter such as `**options: Unpack[JobOptions]` takes the fields of that class as keyword
  arguments.
- A tenant is the customer who owns an event or a job. If you have no tenants, leave it empty.
- Postrider's errors derive from `PostriderError`. Any call that takes a `connection` raises
  `SchemaError` if Postrider is not installed in that database.
- The *engine* is the program `postrider`, which a worker runs as its child process. It comes with
  the package `postrider-server`. Recording and enqueueing do not need it.

[The manual](https://github.com/postrider/postrider/blob/main/docs/libraries/python.md)
explains what spans several calls, and leads to the guides.
"""

from . import _former_modules
from ._app.app import App
from ._app.declarations import (
    PeriodicOptions,
    Policy,
    SubscriptionOptions,
    TimerOptions,
    WatchOptions,
)
from ._app.passwords import DatabaseLogin
from ._app.rehearsal import Rehearsal, RehearsalFinding
from ._app.run_options import RunOptions
from ._app.run_report import RunReport
from ._base.errors import (
    BackpressureError,
    EngineError,
    ForgottenError,
    IdTakenError,
    InvalidError,
    JobFailedError,
    JobNotFoundError,
    OutputLostError,
    PostriderError,
    RejectedError,
    RolledBackError,
    SchemaError,
    StaleError,
    StepError,
    TooLargeError,
    UndeclaredKindError,
    UndeclaredTypeError,
    WaitTimeoutError,
)
from ._base.fleet import Database, Fleet
from ._base.outcomes import ChildFailed, Discard, Interrupted, Retry, Snooze, StepFailed, Suspended
from ._handlers.following import LogEntry
from ._handlers.kinds import JobKind
from ._handlers.log_handler import JobLogHandler
from ._handlers.messages import Batch, Delivery, Job
from ._http.worker import Worker
from ._recording.definitions import EventType
from ._recording.event import Event, parse_event
from ._recording.inbox import AsyncInbox, Inbox
from ._recording.recorder import (
    AsyncRecorder,
    Enqueued,
    EventOptions,
    JobOptions,
    NewEvent,
    NewJob,
    Recorder,
)
from ._recording.schedule import Schedule, ScheduleOptions
from ._recording.status import GroupStatus, JobStatus
from ._steps.child_step import ChildOptions
from ._steps.children import Children
from ._steps.race import Winner
from ._values.json import dumps, loads

__all__ = [
    "App",
    "AsyncInbox",
    "AsyncRecorder",
    "BackpressureError",
    "Batch",
    "ChildFailed",
    "ChildOptions",
    "Children",
    "Database",
    "DatabaseLogin",
    "Delivery",
    "Discard",
    "EngineError",
    "Enqueued",
    "Event",
    "EventOptions",
    "EventType",
    "Fleet",
    "ForgottenError",
    "GroupStatus",
    "IdTakenError",
    "Inbox",
    "Interrupted",
    "InvalidError",
    "Job",
    "JobFailedError",
    "JobKind",
    "JobLogHandler",
    "JobNotFoundError",
    "JobOptions",
    "JobStatus",
    "LogEntry",
    "NewEvent",
    "NewJob",
    "OutputLostError",
    "PeriodicOptions",
    "Policy",
    "PostriderError",
    "Recorder",
    "Rehearsal",
    "RehearsalFinding",
    "RejectedError",
    "Retry",
    "RolledBackError",
    "RunOptions",
    "RunReport",
    "Schedule",
    "ScheduleOptions",
    "SchemaError",
    "Snooze",
    "StaleError",
    "StepError",
    "StepFailed",
    "SubscriptionOptions",
    "Suspended",
    "TimerOptions",
    "TooLargeError",
    "UndeclaredKindError",
    "UndeclaredTypeError",
    "WaitTimeoutError",
    "WatchOptions",
    "Winner",
    "Worker",
    "dumps",
    "loads",
    "parse_event",
]

_former_modules.register()
