"""Record events, enqueue jobs and run workers with Postrider."""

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
