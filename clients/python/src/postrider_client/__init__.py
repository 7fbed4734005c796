"""Record events, enqueue jobs and run workers with Postrider."""

from ._app import App, RunOptions
from ._child_step import ChildOptions
from ._children import Children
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
from ._event import Event, parse_event
from ._fleet import Database, Fleet
from ._inbox import AsyncInbox, Inbox
from ._json import dumps, loads
from ._messages import Batch, Delivery, Job
from ._outcomes import ChildFailed, Discard, Interrupted, Retry, Snooze, StepFailed, Suspended
from ._passwords import DatabaseLogin
from ._recorder import AsyncRecorder, Enqueued, EventOptions, JobOptions, NewEvent, NewJob, Recorder
from ._run_report import RunReport
from ._status import GroupStatus, JobStatus
from ._worker import Worker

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
    "RunReport",
    "SchemaError",
    "Snooze",
    "StaleError",
    "StepError",
    "StepFailed",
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
