"""Record events, enqueue jobs and run workers with Postrider."""

from ._app import App, RunOptions
from ._definitions import EventType, JobKind, PeriodicOptions, Policy, SubscriptionOptions
from ._errors import (
    BackpressureError,
    EngineError,
    ForgottenError,
    IdTakenError,
    InvalidError,
    PostriderError,
    RejectedError,
    SchemaError,
    StaleError,
    StepError,
    TooLargeError,
    UndeclaredKindError,
    UndeclaredTypeError,
)
from ._fleet import Database, Fleet
from ._inbox import AsyncInbox, Inbox
from ._json import dumps, loads
from ._messages import Batch, Delivery, Event, Job, parse_event
from ._outcomes import Discard, Interrupted, Retry, Snooze, Suspended
from ._recorder import AsyncRecorder, Enqueued, EventOptions, JobOptions, NewEvent, NewJob, Recorder
from ._status import GroupStatus, JobStatus
from ._worker import Worker

__all__ = [
    "App",
    "AsyncInbox",
    "AsyncRecorder",
    "BackpressureError",
    "Batch",
    "Database",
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
    "JobKind",
    "JobOptions",
    "JobStatus",
    "NewEvent",
    "NewJob",
    "PeriodicOptions",
    "Policy",
    "PostriderError",
    "Recorder",
    "RejectedError",
    "Retry",
    "RunOptions",
    "SchemaError",
    "Snooze",
    "StaleError",
    "StepError",
    "SubscriptionOptions",
    "Suspended",
    "TooLargeError",
    "UndeclaredKindError",
    "UndeclaredTypeError",
    "Worker",
    "dumps",
    "loads",
    "parse_event",
]
