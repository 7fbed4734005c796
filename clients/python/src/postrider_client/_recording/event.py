"""A recorded event, as a handler receives it."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any
from uuid import UUID

from .._values.json import loads


@dataclass(kw_only=True)
class Event[T = Any]:
    """A recorded event, as found in `Delivery.event` and returned by `Job.wait_for_event`.

    `T` is the type of its payload.
    """

    id: UUID
    """The event's id. Every delivery and replay of the event has the same one."""
    seq: int
    """The number that the database gave the event. An event that is recorded later has a higher
    one.

    Numbers have gaps, and concurrent transactions can commit in another order.
    """
    type: str
    """The name of the event's type, such as `order.placed`."""
    subject: str
    """What the event is about, such as `order:42`."""
    key: str
    """The ordering key. It is the subject, unless the event was given an `EventOptions.key`."""
    occurred_at: datetime
    """When the event was recorded, by the database's clock and with a time zone."""
    data: T
    """The payload, parsed as its type if it has one. It is None if the event has a `body`."""
    tenant: str = ""
    """The customer who owns the event, or an empty string."""
    headers: Mapping[str, str] = field(default_factory=dict)
    """The `EventOptions.headers` with which it was recorded, and any that Postrider has added."""
    body: bytes | None = None
    """The payload if it is not JSON, and otherwise None."""
    content_type: str | None = None
    """The media type of `body`, such as `image/png`, or None."""

    def __sentry_repr__(self) -> str:
        """Keeps the payload out of the variables that Sentry sends with a stack."""
        return f"<Event {self.id} of {self.type}>"


def parse_event(text: str | bytes) -> Event:
    """Reads an event from one line of JSON, as `postrider tail` prints it.

    The event's `data` is plain JSON.

    Raises:
        ValueError: The text is not JSON, or its id or time is malformed.
        KeyError: A field of the event is missing.
    """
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
