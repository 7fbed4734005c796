"""The events and jobs that handlers receive."""

import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import TYPE_CHECKING, Any, Generic
from uuid import UUID

from ._drivers import (
    AsyncConnection,
    Call,
    Connection,
    run_in_transaction,
    run_in_transaction_async,
)
from ._errors import invalid
from ._json import Encode, loads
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


@dataclass(slots=True)
class Lease:
    """What a handler needs to complete its job in its own transaction."""

    schema: str
    encode: Encode | None
    job_id: int
    token: str
    is_used: bool = False

    def completion(self, output: object) -> Call:
        arguments = "(input ->> 'job')::bigint, (input ->> 'token')::bigint, input -> 'output'"
        fields: dict[str, object] = {"job": self.job_id, "token": self.token}
        if output is not None:
            fields["output"] = output
        expression = f"(select true from {self.schema}.complete({arguments}))"
        return Call(expression, fields, encode=self.encode)

    def completion_of(self, job_ids: list[int]) -> Call:
        ids = "array(select jsonb_array_elements_text(input -> 'jobs')::bigint)"
        function = f"{self.schema}.complete_many({ids}, (input ->> 'token')::bigint)"
        return Call(f"(select true from {function})", {"jobs": job_ids, "token": self.token})


@dataclass(kw_only=True)
class Message:
    """What a job and a delivery have in common."""

    attempt: int = 1
    """The number of this attempt, 1 for the first."""
    interrupted: threading.Event = field(default_factory=threading.Event, repr=False, compare=False)
    """Set when the handler must stop. It must then raise, because returning completes the job."""
    _lease: Lease | None = field(default=None, init=False, repr=False, compare=False)

    def raise_if_interrupted(self) -> None:
        """Ends a handler that runs in a thread, if it must stop."""
        if self.interrupted.is_set():
            raise Interrupted

    def complete(self, connection: Connection, output: object = None) -> None:
        """Completes the job in the connection's transaction, so its writes happen exactly once.

        Call this last, and commit before the handler returns. Raises `StaleError` if the job's
        lease was lost; the transaction then cannot commit.
        """
        lease = self._held_alone()
        run_in_transaction(connection, lease.completion(output))
        lease.is_used = True

    async def complete_async(self, connection: AsyncConnection, output: object = None) -> None:
        """Like `complete`, on an asynchronous connection."""
        lease = self._held_alone()
        await run_in_transaction_async(connection, lease.completion(output))
        lease.is_used = True

    def _held_alone(self) -> Lease:
        if isinstance(self, Delivery) and self.batch:
            raise RuntimeError("this delivery is part of a batch: use the batch's `complete`")
        return self._held()

    def _held(self) -> Lease:
        if self._lease is None:
            raise RuntimeError("only a job that an `App` runs can be completed; use the inbox")
        return self._lease


@dataclass(kw_only=True)
class Delivery(Message, Generic[T]):
    """An attempt to deliver an event to a subscription."""

    event: Event[T]
    is_replay: bool = False
    """Whether this is a replay or a manual redelivery."""
    replay_id: int | None = None
    """The replay that sent the event, if any."""
    subscription: str = field(default="", compare=False)
    batch: "Batch[T] | None" = field(default=None, init=False, repr=False, compare=False)
    """The batch that contains this delivery, if a batch handler gets it."""


class Batch(Generic[T]):
    """The deliveries for one call of a batch handler. Returning completes all but the failed."""

    def __init__(self, deliveries: Iterable[Delivery[T]]) -> None:
        self._all = tuple(deliveries)
        if not self._all:
            raise invalid("deliveries", "a batch needs at least one")
        self._first = self._all[0]
        # By identity, because a replay can make two deliveries equal.
        self._errors: dict[int, Exception | None] = dict.fromkeys(map(id, self._all))
        self.deliveries: Sequence[Delivery[T]] = self._all
        """Without those whose payload does not fit its definition."""
        self.subscription = self._first.subscription
        self.interrupted = self._first.interrupted
        """Set when the handler must stop. It must then raise."""
        for delivery in self._all:
            delivery.batch, delivery.interrupted = self, self.interrupted

    @property
    def failures(self) -> list[tuple[Delivery[T], Exception]]:
        """The deliveries that failed alone, each with its error."""
        return [(each, error) for each, error in self._results() if error is not None]

    def fail(self, delivery: Delivery[T], error: Exception) -> None:
        """Ends one delivery as if its own handler had raised `error`, such as a `Discard`."""
        if id(delivery) not in self._errors:
            raise invalid("delivery", "must be one of this batch's deliveries")
        if not isinstance(error, Exception):
            raise invalid("error", 'must be an exception, such as Retry("reason")')
        lease = self._first._lease
        if lease and lease.is_used and self._errors[id(delivery)] is None:
            raise RuntimeError("this delivery is completed: call `fail` before `complete`")
        self._errors[id(delivery)] = error

    def raise_if_interrupted(self) -> None:
        """Ends a handler that runs in a thread, if it must stop."""
        self._first.raise_if_interrupted()

    def complete(self, connection: Connection) -> None:
        """Completes the deliveries that have not failed, in the connection's transaction.

        Call this last, and commit before the handler returns. Raises `StaleError` if the lease was
        lost; the transaction then cannot commit.
        """
        run_in_transaction(connection, self._completion())
        self._first._held().is_used = True

    async def complete_async(self, connection: AsyncConnection) -> None:
        """Like `complete`, on an asynchronous connection."""
        await run_in_transaction_async(connection, self._completion())
        self._first._held().is_used = True

    def _results(self) -> Iterable[tuple[Delivery[T], Exception | None]]:
        return zip(self._all, self._errors.values(), strict=True)

    def _remaining(self) -> list[Delivery[T]]:
        return [each for each, error in self._results() if error is None]

    def _completion(self) -> Call:
        job_ids = [each._held().job_id for each in self._remaining()]
        return self._first._held().completion_of(job_ids)

    def _prepare(self, prepare: Callable[[Delivery[T]], None]) -> None:
        """Parses the payloads, and leaves out the deliveries for which that fails."""
        for delivery in self._all:
            try:
                prepare(delivery)
            except Exception as error:
                self.fail(delivery, error)
        self.deliveries = self._remaining()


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
        subscription=fields["subscription"],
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
