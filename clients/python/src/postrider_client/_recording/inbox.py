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
    """Remembers which events a consumer has applied, so that a repeated event changes nothing.

    Use it where `Delivery.complete` is not available: in another database, in a `Worker`, or behind
    a webhook or a broker. Postrider's schema must be installed in the consumer's database. On an
    asynchronous connection, use `AsyncInbox`.

    ```python
    with Session(engine) as session, session.begin():
        if Inbox("ledger").first_time(session, delivery.event):
            session.add(Entry(amount=delivery.event.data["amount"]))
    ```

    Args:
        consumer: A name that you choose. Each consumer applies each event once, whatever the other
            consumers do.
        schema: The PostgreSQL schema in which Postrider is installed.
    """

    def first_time(
        self,
        connection: Connection,
        event: Event[Any] | UUID | str,
        *,
        occurred_at: datetime | None = None,
        replay: int | str | None = None,
    ) -> bool:
        """Returns true if the consumer has not applied the event yet, and notes that it now does.

        Do the work in the same transaction, so that the note commits only with it. If another open
        transaction has asked about the same event, the call waits for its end.

        Args:
            connection: The connection or session of your transaction.
            event: The `Event`, or its id, as from the header `webhook-id` or `ce-id`.
            occurred_at: The event's time. It is needed only with an id that is not a UUIDv7, such
                as one from an adopted outbox.
            replay: By default a replayed event counts as a duplicate. Pass `Delivery.replay_id` to
                apply it once more for each replay.

        Raises:
            InvalidError: The connection is not in a transaction, the id is malformed, or
                `occurred_at` is missing (`PR002`).
            ForgottenError: The event is older than the inbox's retention, by default 30 days
                (`PR009`).
        """
        return bool(run_in_transaction(connection, self._call(event, occurred_at, replay)))


class AsyncInbox(BaseInbox):
    """Remembers which events a consumer has applied, on an asynchronous connection.

    It has the purpose and the arguments of `Inbox`.

    ```python
    async with pool.acquire() as connection, connection.transaction():
        if await AsyncInbox("ledger").first_time(connection, delivery.event):
            await add_entry(connection, delivery.event.data)
    ```
    """

    async def first_time(
        self,
        connection: AsyncConnection,
        event: Event[Any] | UUID | str,
        *,
        occurred_at: datetime | None = None,
        replay: int | str | None = None,
    ) -> bool:
        """Returns true if the consumer has not applied the event yet, and notes that it now does.

        Do the work in the same transaction. It has the arguments and errors of `Inbox.first_time`.
        """
        call = self._call(event, occurred_at, replay)
        return bool(await run_in_transaction_async(connection, call))
