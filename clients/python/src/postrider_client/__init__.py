"""Record events, enqueue jobs and run workers with Postrider."""

from ._errors import (
    BackpressureError,
    ForgottenError,
    IdTakenError,
    InvalidError,
    PostriderError,
    RejectedError,
    SchemaError,
    TooLargeError,
    UndeclaredKindError,
    UndeclaredTypeError,
)
from ._inbox import AsyncInbox, Inbox
from ._json import dumps, loads
from ._messages import Delivery, Event, Job, parse_event
from ._outcomes import Discard, Interrupted, Retry, Snooze
from ._recorder import AsyncRecorder, Enqueued, EventOptions, JobOptions, NewEvent, NewJob, Recorder
from ._worker import Worker

__all__ = [
    "AsyncInbox",
    "AsyncRecorder",
    "BackpressureError",
    "Delivery",
    "Discard",
    "Enqueued",
    "Event",
    "EventOptions",
    "ForgottenError",
    "IdTakenError",
    "Inbox",
    "Interrupted",
    "InvalidError",
    "Job",
    "JobOptions",
    "NewEvent",
    "NewJob",
    "PostriderError",
    "Recorder",
    "RejectedError",
    "Retry",
    "SchemaError",
    "Snooze",
    "TooLargeError",
    "UndeclaredKindError",
    "UndeclaredTypeError",
    "Worker",
    "dumps",
    "loads",
    "parse_event",
]
