"""The events and jobs that handlers receive."""

import threading
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import TYPE_CHECKING, Any, Generic
from uuid import UUID

from ._json import loads
from ._outcomes import Interrupted

if TYPE_CHECKING:
    # `typing` supports defaults only from Python 3.13.
    from typing_extensions import TypeVar

    T = TypeVar("T", default=Any)
else:
    from typing import TypeVar

    T = TypeVar("T")


@dataclass(kw_only=True)
class Event(Generic[T]):
    """A recorded event. If its payload is not JSON, `data` is None and `body` has the bytes."""

    id: UUID
    seq: int
    type: str
    subject: str
    key: str
    occurred_at: datetime
    data: T
    tenant: str = ""
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes | None = None
    content_type: str | None = None


@dataclass(kw_only=True)
class Message:
    attempt: int = 1
    """The number of this attempt, 1 for the first."""
    interrupted: threading.Event = field(default_factory=threading.Event, repr=False, compare=False)
    """Set when the handler must stop. It must then raise, because returning completes the job."""

    def raise_if_interrupted(self) -> None:
        """Ends a handler that runs in a thread, if it must stop."""
        if self.interrupted.is_set():
            raise Interrupted


@dataclass(kw_only=True)
class Delivery(Message, Generic[T]):
    """An attempt to deliver an event to a subscription."""

    event: Event[T]
    is_replay: bool = False
    """Whether this is a replay or a manual redelivery."""
    replay_id: int | None = None
    """The replay that sent the event, if any."""


@dataclass(kw_only=True)
class Job(Message, Generic[T]):
    """An attempt to run an enqueued job."""

    id: int
    kind: str
    arguments: T
    tenant: str = ""
    key: str | None = None
    tick_at: datetime | None = None
    """The scheduled time, if a periodic job enqueued this job."""


def parse_event(text: str | bytes) -> Event:
    """Reads an event as `postrider tail` prints it."""
    return to_event(loads(text))


def to_event(fields: dict[str, Any]) -> Event:
    return Event(
        id=UUID(fields["id"]),
        seq=fields["seq"],
        type=fields["type"],
        subject=fields["subject"],
        key=fields["key"],
        occurred_at=datetime.fromisoformat(fields["occurred_at"]),
        data=fields.get("data"),
        tenant=fields["tenant"],
        headers=fields["headers"],
        body=bytes.fromhex(fields["body"]) if "body" in fields else None,
        content_type=fields.get("content_type"),
    )


def to_delivery(fields: dict[str, Any]) -> Delivery:
    return Delivery(
        attempt=fields["attempt"],
        event=to_event(fields["event"]),
        is_replay=fields["is_replay"],
        replay_id=fields.get("replay_id"),
    )


def to_job(fields: dict[str, Any]) -> Job:
    return Job(
        attempt=fields["attempt"],
        id=fields["id"],
        kind=fields["kind"],
        arguments=fields["arguments"],
        tenant=fields["tenant"],
        key=fields["key"],
        tick_at=fields["tick_at"] and datetime.fromisoformat(fields["tick_at"]),
    )
