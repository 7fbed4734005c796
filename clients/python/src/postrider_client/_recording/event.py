"""A recorded event, as a handler receives it."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import TYPE_CHECKING, Any, Generic
from uuid import UUID

from .._values.json import loads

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

    def __sentry_repr__(self) -> str:
        """Keeps the payload out of the variables that Sentry sends with a stack."""
        return f"<Event {self.id} of {self.type}>"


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
