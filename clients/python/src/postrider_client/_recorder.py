"""Records events and enqueues jobs in the caller's transaction. The database validates them."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from typing import Any, Literal, NamedTuple, NotRequired, TypedDict, Unpack
from uuid import UUID

from ._drivers import AsyncConnection, Call, Connection, quote, run, run_async
from ._duration import Duration, seconds
from ._errors import invalid
from ._json import Encode

JobState = Literal["pending", "running", "completed", "discarded", "cancelled"]


class EventOptions(TypedDict, total=False):
    """The optional arguments of `postrider.record`."""

    key: str | None
    tenant: str | None
    headers: Mapping[str, str] | None
    id: UUID | str | None
    body: bytes | None
    content_type: str | None


class NewEvent(EventOptions):
    """An element of `record_many`."""

    type: str
    subject: str
    data: NotRequired[object]


class JobOptions(TypedDict, total=False):
    """The optional arguments of `postrider.enqueue`."""

    run_at: datetime | None
    delay: Duration | None
    priority: Literal["high", "normal", "low", "bulk"] | None
    max_attempts: int | None
    tenant: str | None
    key: str | None
    unique_by: Sequence[str] | None
    unique_states: Sequence[JobState] | None
    unique_for: Duration | None
    debounce: Duration | None
    debounce_max: Duration | None


class NewJob(JobOptions):
    """An element of `enqueue_many`."""

    kind: str
    arguments: NotRequired[object]


class Enqueued(NamedTuple):
    """The new job, or the unique job that was found instead."""

    id: int
    result: Literal["inserted", "exists", "replaced"]


def element(item: Mapping[str, Any]) -> dict[str, object]:
    """Converts an event or job to the form that the batch functions read."""
    fields = {name: value for name, value in item.items() if value is not None}
    for name in fields.keys() & {"delay", "unique_for", "debounce", "debounce_max"}:
        fields[name] = f"{seconds(name, fields[name]):f} seconds"
    for name in fields.keys() & {"unique_by", "unique_states"}:
        if isinstance(fields[name], str):
            raise invalid(name, f"must be a list, such as [{fields[name]!r}]")
    run_at = fields.get("run_at")
    if run_at is not None and (not isinstance(run_at, datetime) or run_at.utcoffset() is None):
        raise invalid("run_at", "must be a datetime with a time zone, such as datetime.now(UTC)")
    if "body" in fields:
        if not isinstance(fields["body"], bytes | bytearray | memoryview):
            raise invalid("body", "must be bytes")
        fields["body"] = fields["body"].hex()
    return fields


class BaseRecorder:
    def __init__(self, *, schema: str = "postrider", encode: Encode | None = None) -> None:
        self._schema, self._encode = quote(schema), encode

    def _record(self, events: Iterable[NewEvent]) -> Call:
        batch = [element(event) for event in events]
        return Call(f"{self._schema}.record_many(input)", batch, len(batch) > 1, self._encode)

    def _enqueue(self, jobs: Iterable[NewJob]) -> Call:
        batch = [element(job) for job in jobs]
        rows = f"select json_build_array(job_id, result) from {self._schema}.enqueue_many(input)"
        return Call(f"array({rows} order by batch_place)", batch, len(batch) > 1, self._encode)

    def _lock_key(self, key: str, tenant: str) -> Call:
        return Call(f"{self._schema}.lock_key(input ->> 0, input ->> 1)", [key, tenant])


class Recorder(BaseRecorder):
    """Records events and enqueues jobs on a synchronous connection."""

    def record(
        self,
        connection: Connection,
        type: str,
        subject: str,
        data: object = None,
        **options: Unpack[EventOptions],
    ) -> UUID:
        """Records an event and returns its id. Without `data`, the payload is `{}`."""
        event: NewEvent = {"type": type, "subject": subject, "data": data, **options}
        [event_id] = self.record_many(connection, [event])
        return event_id

    def record_many(self, connection: Connection, events: Iterable[NewEvent]) -> list[UUID]:
        """Records up to 10,000 events in one statement."""
        return [UUID(text) for text in run(connection, self._record(events))]

    def enqueue(
        self,
        connection: Connection,
        kind: str,
        arguments: object = None,
        **options: Unpack[JobOptions],
    ) -> Enqueued:
        """Enqueues a job. Without `arguments`, they are `{}`."""
        job: NewJob = {"kind": kind, "arguments": arguments, **options}
        [enqueued] = self.enqueue_many(connection, [job])
        return enqueued

    def enqueue_many(self, connection: Connection, jobs: Iterable[NewJob]) -> list[Enqueued]:
        """Enqueues up to 10,000 jobs in one statement."""
        return [Enqueued(*row) for row in run(connection, self._enqueue(jobs))]

    def lock_key(self, connection: Connection, key: str, *, tenant: str = "") -> str:
        """Locks an ordering key until the transaction ends, so that its events commit in order."""
        return str(run(connection, self._lock_key(key, tenant)))


class AsyncRecorder(BaseRecorder):
    """Records events and enqueues jobs on an asynchronous connection."""

    async def record(
        self,
        connection: AsyncConnection,
        type: str,
        subject: str,
        data: object = None,
        **options: Unpack[EventOptions],
    ) -> UUID:
        """Records an event and returns its id. Without `data`, the payload is `{}`."""
        event: NewEvent = {"type": type, "subject": subject, "data": data, **options}
        [event_id] = await self.record_many(connection, [event])
        return event_id

    async def record_many(
        self, connection: AsyncConnection, events: Iterable[NewEvent]
    ) -> list[UUID]:
        """Records up to 10,000 events in one statement."""
        return [UUID(text) for text in await run_async(connection, self._record(events))]

    async def enqueue(
        self,
        connection: AsyncConnection,
        kind: str,
        arguments: object = None,
        **options: Unpack[JobOptions],
    ) -> Enqueued:
        """Enqueues a job. Without `arguments`, they are `{}`."""
        job: NewJob = {"kind": kind, "arguments": arguments, **options}
        [enqueued] = await self.enqueue_many(connection, [job])
        return enqueued

    async def enqueue_many(
        self, connection: AsyncConnection, jobs: Iterable[NewJob]
    ) -> list[Enqueued]:
        """Enqueues up to 10,000 jobs in one statement."""
        return [Enqueued(*row) for row in await run_async(connection, self._enqueue(jobs))]

    async def lock_key(self, connection: AsyncConnection, key: str, *, tenant: str = "") -> str:
        """Locks an ordering key until the transaction ends, so that its events commit in order."""
        return str(await run_async(connection, self._lock_key(key, tenant)))
