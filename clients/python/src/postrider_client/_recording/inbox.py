"""Deduplicates events in the consumer's transaction.

An inbox row that committed by itself would lose the event if the work then failed.
"""

from datetime import datetime
from typing import Any
from uuid import UUID

from .._base.errors import invalid
from .drivers import (
    AsyncConnection,
    Call,
    Connection,
    quote,
    run_in_transaction,
    run_in_transaction_async,
)
from .event import Event


class BaseInbox:
    def __init__(self, consumer: str, *, schema: str = "postrider") -> None:
        self._consumer, self._schema = consumer, quote(schema)

    def _call(
        self,
        event: Event[Any] | UUID | str,
        occurred_at: datetime | None,
        replay: int | str | None,
    ) -> Call:
        if isinstance(event, Event):
            occurred_at, event = event.occurred_at, event.id
        if occurred_at is not None and occurred_at.utcoffset() is None:
            raise invalid("occurred_at", "must have a time zone")
        expression = f"""{self._schema}.first_time(input ->> 'consumer', input ->> 'event',
            (input ->> 'at')::timestamptz, input ->> 'replay')"""
        fields = {"consumer": self._consumer, "event": event, "at": occurred_at, "replay": replay}
        return Call(expression, fields)


class Inbox(BaseInbox):
    """The events that a consumer has applied, on a synchronous connection."""

    def first_time(
        self,
        connection: Connection,
        event: Event[Any] | UUID | str,
        *,
        occurred_at: datetime | None = None,
        replay: int | str | None = None,
    ) -> bool:
        """Returns whether to apply the event in this transaction.

        An id other than a UUIDv7 needs `occurred_at`. Each `replay` applies the event once more.
        """
        return bool(run_in_transaction(connection, self._call(event, occurred_at, replay)))


class AsyncInbox(BaseInbox):
    """The events that a consumer has applied, on an asynchronous connection."""

    async def first_time(
        self,
        connection: AsyncConnection,
        event: Event[Any] | UUID | str,
        *,
        occurred_at: datetime | None = None,
        replay: int | str | None = None,
    ) -> bool:
        """Returns whether to apply the event in this transaction.

        An id other than a UUIDv7 needs `occurred_at`. Each `replay` applies the event once more.
        """
        call = self._call(event, occurred_at, replay)
        return bool(await run_in_transaction_async(connection, call))
