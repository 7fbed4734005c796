"""Deduplicates events in the consumer's transaction.

An inbox row that committed by itself would lose the event if the work then failed. The row is
therefore written only if two statements see the same transaction id, which works with any driver.
"""

from datetime import datetime
from typing import Any
from uuid import UUID

from ._drivers import AsyncConnection, Call, Connection, quote, run, run_async
from ._errors import invalid
from ._messages import Event

TRANSACTION = Call("pg_current_xact_id()::text")


def is_first(output: str) -> bool:
    if output == "autocommit":
        raise invalid("connection", "is not in a transaction; begin one that also does the work")
    return output == "true"


class BaseInbox:
    def __init__(self, consumer: str, *, schema: str = "postrider") -> None:
        self._consumer, self._schema = consumer, quote(schema)

    def _call(
        self,
        transaction: str,
        event: Event[Any] | UUID | str,
        occurred_at: datetime | None,
        replay: int | str | None,
    ) -> Call:
        if isinstance(event, Event):
            occurred_at, event = event.occurred_at, event.id
        if occurred_at is not None and occurred_at.utcoffset() is None:
            raise invalid("occurred_at", "must have a time zone")
        expression = f"""case when {TRANSACTION.expression} = input ->> 0
            then {self._schema}.first_time(
              input ->> 1, input ->> 2, (input ->> 3)::timestamptz, input ->> 4)::text
            else 'autocommit' end"""
        return Call(expression, [transaction, self._consumer, event, occurred_at, replay])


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
        call = self._call(run(connection, TRANSACTION), event, occurred_at, replay)
        return is_first(run(connection, call))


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
        call = self._call(await run_async(connection, TRANSACTION), event, occurred_at, replay)
        return is_first(await run_async(connection, call))
