"""Records events and enqueues jobs in the caller's transaction. The database validates them."""

import dataclasses
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime
from typing import (
    Any,
    Literal,
    NamedTuple,
    NotRequired,
    Protocol,
    TypedDict,
    TypeVar,
    Unpack,
    cast,
)
from uuid import UUID

from .._base.duration import Duration, seconds
from .._base.errors import invalid, reject_unknown
from .._base.strict import is_strict
from .._values.json import Codec, Encode, loads
from .drivers import AsyncConnection, Call, Connection, quote, run, run_async
from .propagation import add_trace
from .schedule import SCHEDULES_PER_PAGE, Schedule, ScheduleChange, ScheduleOptions, to_schedule
from .status import Cancellation, GroupCancellation, GroupStatus, JobState, JobStatus

Status = TypeVar("Status", JobStatus, GroupStatus)

ID_TENANT_KIND = "(input ->> 0)::bigint, input ->> 1, input ->> 2"
KIND_KEY_TENANT = "input ->> 0, input ->> 1, input ->> 2"


class AnyEventType(Protocol):
    """An `EventType`, whatever its payload."""

    name: str

    @property
    def record(self) -> Callable[..., UUID]: ...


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
    """The optional arguments of a job in `postrider.enqueue_many`."""

    run_at: datetime | None
    delay: Duration | None
    expires_at: datetime | None
    """The job is discarded if it has not started by then."""
    expires_after: Duration | None
    """The same, counted from when the job is due."""
    priority: Literal["high", "normal", "low", "bulk"] | None
    max_attempts: int | None
    tenant: str | None
    key: str | None
    unique_by: Sequence[str] | None
    unique_states: Sequence[JobState] | None
    unique_for: Duration | None
    debounce: Duration | None
    debounce_max: Duration | None
    group: str | None
    headers: Mapping[str, str] | None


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
    for name in fields.keys() & {
        "delay",
        "expires_after",
        "unique_for",
        "debounce",
        "debounce_max",
    }:
        fields[name] = f"{seconds(name, fields[name]):f} seconds"
    for name in fields.keys() & {"unique_by", "unique_states"}:
        if isinstance(fields[name], str):
            raise invalid(name, f"must be a list, such as [{fields[name]!r}]")
    for name in fields.keys() & {"run_at", "expires_at"}:
        if not isinstance(fields[name], datetime) or fields[name].utcoffset() is None:
            raise invalid(name, "must be a datetime with a time zone, such as datetime.now(UTC)")
    if "body" in fields:
        if not isinstance(fields["body"], bytes | bytearray | memoryview):
            raise invalid("body", "must be bytes")
        fields["body"] = fields["body"].hex()
    return fields


def type_name(type: AnyEventType | str) -> object:
    """Leaves any other value for its receiver to refuse."""
    return type if isinstance(type, str) else getattr(type, "name", type)


def status(model: type[Status], rows: list[str]) -> Status | None:
    if not rows:
        return None
    row = loads(rows[0])
    return model(**{each.name: row[each.name] for each in dataclasses.fields(model)})


class BaseRecorder:
    def __init__(
        self, *, schema: str = "postrider", encode: Encode | None = None, strict: bool | None = None
    ) -> None:
        self._schema, self._codec = quote(schema), Codec(encode, strict=is_strict(strict))

    def _record(self, events: Iterable[NewEvent]) -> Call:
        batch = [element(event) for event in events]
        add_trace(batch)
        return Call(f"{self._schema}.record_many(input)", batch, len(batch) > 1, self._codec)

    def _enqueue(self, jobs: Iterable[NewJob]) -> Call:
        batch = [element(job) for job in jobs]
        add_trace(batch)
        rows = f"select json_build_array(job_id, result) from {self._schema}.enqueue_many(input)"
        return Call(f"array({rows} order by batch_place)", batch, len(batch) > 1, self._codec)

    def _lock_key(self, key: str, tenant: str) -> Call:
        return Call(f"{self._schema}.lock_key(input ->> 0, input ->> 1)", [key, tenant])

    def _job_status(self, job_id: int, tenant: str, kind: str | None) -> Call:
        return self._rows(f"job_status({ID_TENANT_KIND})", [job_id, tenant, kind])

    def _cancel_job(self, job_id: int, tenant: str, kind: str | None) -> Call:
        return Call(f"{self._schema}.cancel_job({ID_TENANT_KIND})", [job_id, tenant, kind])

    def _find_job(self, kind: str, key: str, tenant: str) -> Call:
        # In an array, because a driver's null would not be JSON.
        found = f"{self._schema}.find_job({KIND_KEY_TENANT})"
        return Call(f"json_build_array({found})", [kind, key, tenant])

    def _set_schedule(
        self, kind: str, key: str, cron: str, arguments: object, options: ScheduleOptions
    ) -> Call:
        reject_unknown(options, ScheduleOptions)
        defaults = {"arguments": {}, "time_zone": "UTC", "tenant": "", "catch_up": "once"}
        given = element({"kind": kind, "key": key, "cron": cron, "arguments": arguments, **options})
        parameters = (
            "input ->> 'kind', input ->> 'key', input ->> 'cron', input -> 'arguments', "
            "input ->> 'time_zone', input ->> 'tenant', input ->> 'catch_up'"
        )
        function = f"{self._schema}.set_schedule({parameters})"
        return Call(function, {**defaults, **given}, codec=self._codec)

    def _delete_schedule(self, kind: str, key: str, tenant: str) -> Call:
        return Call(f"{self._schema}.delete_schedule({KIND_KEY_TENANT})", [kind, key, tenant])

    def _next_schedules(
        self, earlier: list[Schedule], tenant: str, kind: str | None, key: str | None
    ) -> Call:
        function = "list_schedules(input ->> 0, input ->> 1, input ->> 2, (input ->> 3)::bigint)"
        return self._rows(function, [tenant, kind, key, earlier[-1].id if earlier else 0])

    def _close_group(self, name: str, type: object, tenant: str) -> Call:
        function = f"{self._schema}.close_group(input ->> 0, input ->> 1, input ->> 2)"
        rules = " from set_config('postrider.strict', 'on', true)" if self._codec.strict else ""
        return Call(f"(select {function} is null{rules})", [name, type, tenant])

    def _cancel_group(self, name: str, tenant: str) -> Call:
        return Call(f"{self._schema}.cancel_group(input ->> 0, input ->> 1)", [name, tenant])

    def _group_status(self, name: str, tenant: str) -> Call:
        return self._rows("group_status(input ->> 0, input ->> 1)", [name, tenant])

    def _rows(self, function: str, arguments: list[object]) -> Call:
        # As text, so that numbers keep their digits.
        return Call(f"array(select to_json(r)::text from {self._schema}.{function} r)", arguments)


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

    def job_status(
        self, connection: Connection, job_id: int, *, tenant: str = "", kind: str | None = None
    ) -> JobStatus | None:
        """Returns the state of a job of this tenant and kind, or None if there is no such job."""
        return status(JobStatus, run(connection, self._job_status(job_id, tenant, kind)))

    def cancel_job(
        self, connection: Connection, job_id: int, *, tenant: str = "", kind: str | None = None
    ) -> Cancellation:
        """Cancels a job of this tenant and kind at the commit, and locks it until then."""
        return cast(Cancellation, run(connection, self._cancel_job(job_id, tenant, kind)))

    def find_job(
        self, connection: Connection, kind: str, key: str, *, tenant: str = ""
    ) -> int | None:
        """Returns the id of the newest unfinished job with this key, or else of the newest one."""
        [job_id] = run(connection, self._find_job(kind, key, tenant))
        return cast(int | None, job_id)

    def set_schedule(
        self,
        connection: Connection,
        kind: str,
        key: str,
        cron: str,
        arguments: object = None,
        **options: Unpack[ScheduleOptions],
    ) -> ScheduleChange:
        """Creates or replaces the schedule of this tenant, kind and key."""
        call = self._set_schedule(kind, key, cron, arguments, options)
        return cast(ScheduleChange, run(connection, call))

    def delete_schedule(
        self, connection: Connection, kind: str, key: str, *, tenant: str = ""
    ) -> bool:
        """Returns whether there was such a schedule."""
        return bool(run(connection, self._delete_schedule(kind, key, tenant)))

    def list_schedules(
        self,
        connection: Connection,
        *,
        tenant: str = "",
        kind: str | None = None,
        key: str | None = None,
    ) -> list[Schedule]:
        """Returns all schedules of a tenant, or those with this kind or key, the oldest first."""
        schedules: list[Schedule] = []
        while True:
            page = run(connection, self._next_schedules(schedules, tenant, kind, key))
            schedules += map(to_schedule, page)
            if len(page) < SCHEDULES_PER_PAGE:
                return schedules

    def close_group(
        self, connection: Connection, name: str, type: AnyEventType | str, *, tenant: str = ""
    ) -> None:
        """Has one event of this type recorded, once all jobs of the group have ended."""
        run(connection, self._close_group(name, type_name(type), tenant))

    def cancel_group(
        self, connection: Connection, name: str, *, tenant: str = ""
    ) -> GroupCancellation:
        """Cancels the unfinished jobs of a group, which then refuses new ones."""
        return cast(GroupCancellation, run(connection, self._cancel_group(name, tenant)))

    def group_status(
        self, connection: Connection, name: str, *, tenant: str = ""
    ) -> GroupStatus | None:
        """Counts the jobs of a group, or returns None if there is no such group."""
        return status(GroupStatus, run(connection, self._group_status(name, tenant)))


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

    async def job_status(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = "", kind: str | None = None
    ) -> JobStatus | None:
        """Returns the state of a job of this tenant and kind, or None if there is no such job."""
        return status(
            JobStatus, await run_async(connection, self._job_status(job_id, tenant, kind))
        )

    async def cancel_job(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = "", kind: str | None = None
    ) -> Cancellation:
        """Cancels a job of this tenant and kind at the commit, and locks it until then."""
        return cast(
            Cancellation, await run_async(connection, self._cancel_job(job_id, tenant, kind))
        )

    async def find_job(
        self, connection: AsyncConnection, kind: str, key: str, *, tenant: str = ""
    ) -> int | None:
        """Returns the id of the newest unfinished job with this key, or else of the newest one."""
        [job_id] = await run_async(connection, self._find_job(kind, key, tenant))
        return cast(int | None, job_id)

    async def set_schedule(
        self,
        connection: AsyncConnection,
        kind: str,
        key: str,
        cron: str,
        arguments: object = None,
        **options: Unpack[ScheduleOptions],
    ) -> ScheduleChange:
        """Creates or replaces the schedule of this tenant, kind and key."""
        call = self._set_schedule(kind, key, cron, arguments, options)
        return cast(ScheduleChange, await run_async(connection, call))

    async def delete_schedule(
        self, connection: AsyncConnection, kind: str, key: str, *, tenant: str = ""
    ) -> bool:
        """Returns whether there was such a schedule."""
        return bool(await run_async(connection, self._delete_schedule(kind, key, tenant)))

    async def list_schedules(
        self,
        connection: AsyncConnection,
        *,
        tenant: str = "",
        kind: str | None = None,
        key: str | None = None,
    ) -> list[Schedule]:
        """Returns all schedules of a tenant, or those with this kind or key, the oldest first."""
        schedules: list[Schedule] = []
        while True:
            page = await run_async(connection, self._next_schedules(schedules, tenant, kind, key))
            schedules += map(to_schedule, page)
            if len(page) < SCHEDULES_PER_PAGE:
                return schedules

    async def close_group(
        self,
        connection: AsyncConnection,
        name: str,
        type: AnyEventType | str,
        *,
        tenant: str = "",
    ) -> None:
        """Has one event of this type recorded, once all jobs of the group have ended."""
        await run_async(connection, self._close_group(name, type_name(type), tenant))

    async def cancel_group(
        self, connection: AsyncConnection, name: str, *, tenant: str = ""
    ) -> GroupCancellation:
        """Cancels the unfinished jobs of a group, which then refuses new ones."""
        return cast(
            GroupCancellation, await run_async(connection, self._cancel_group(name, tenant))
        )

    async def group_status(
        self, connection: AsyncConnection, name: str, *, tenant: str = ""
    ) -> GroupStatus | None:
        """Counts the jobs of a group, or returns None if there is no such group."""
        return status(GroupStatus, await run_async(connection, self._group_status(name, tenant)))
