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

ID_TENANT_KIND = "(input ->> 0)::bigint, input ->> 1, input ->> 2"
KIND_KEY_TENANT = "input ->> 0, input ->> 1, input ->> 2"


class AnyEventType(Protocol):
    """An `EventType`, whatever its payload."""

    name: str

    @property
    def record(self) -> Callable[..., UUID]: ...


class EventOptions(TypedDict, total=False):
    """The keyword arguments of `EventType.record` and `Recorder.record`.

    None stands for an option's default.
    """

    key: str | None
    """The ordering key, up to 1,024 bytes; by default, the event's subject.

    An ordered subscription gets the events of one tenant and key in order. Set it to order events
    of several subjects together, such as all orders of `customer:7`. See `Policy.in_order`.
    """
    tenant: str | None
    """The customer who owns the event, up to 255 bytes; none by default.

    Only this tenant's webhook endpoints get the event. Limits and order can apply by tenant.
    """
    headers: Mapping[str, str] | None
    """Strings that travel with the event, up to 8 KiB in all; none by default.

    Use them for what is not part of the payload, such as a language. The name `content-type` and
    the prefixes `postrider-`, `webhook-` and `ce-` are reserved. An active OpenTelemetry span adds
    `traceparent` and `tracestate`.
    """
    id: UUID | str | None
    """The event's id; by default, a fresh UUIDv7.

    Give one to make the call safe to repeat. A second call with the same id records nothing, or
    raises `IdTakenError` if its content differs. The database remembers ids for its
    `idempotency_window`, which is 7 days by default. A UUIDv7 whose time is older than that, or
    over a day ahead, raises `InvalidError`.
    """
    body: bytes | None
    """A payload that is not JSON, in place of `data`; none by default. It needs `content_type`.

    Declare the type of such events without a model. A handler finds the bytes in `Event.body`.
    """
    content_type: str | None
    """The media type of `body`, such as `image/png`. Give both or neither."""


class NewEvent(EventOptions):
    """One event for `Recorder.record_many`, as a dictionary.

    It needs `type` and `subject`, and may have `data` and the fields of `EventOptions`.
    """

    type: str
    """The name of a declared event type, such as `order.placed`."""
    subject: str
    """What the event is about, such as `order:42`, in up to 1,024 bytes."""
    data: NotRequired[object]
    """The payload, which can be any value that `dumps` writes; `{}` by default."""


class JobOptions(TypedDict, total=False):
    """The keyword arguments of `JobKind.enqueue` and `Recorder.enqueue`.

    None stands for an option's default. Without options, a job is due at once, and runs under its
    kind's `Policy`.
    """

    run_at: datetime | None
    """The earliest time at which the job starts, with a time zone; by default, at once.

    A time in the past makes the job due at once. Give only one of `run_at`, `delay` and `debounce`.
    """
    delay: Duration | None
    """How long after this call the job is due, up to a year; by default, at once.

    Give only one of `run_at`, `delay` and `debounce`.
    """
    expires_at: datetime | None
    """The latest time at which the job may first start, with a time zone; none by default.

    A job that has not started by then is discarded, with the error `expired before it started`.
    Retries of a job that has started go on after this time. It must be after `run_at`, and it
    excludes `expires_after`.
    """
    expires_after: Duration | None
    """How long after it is due the job may first start, up to a year; no limit by default.

    A job that has not started by then is discarded. Use it for work that is useless when late, such
    as sending a sign-in code. It must be above zero, and it excludes `expires_at`.
    """
    priority: Literal["high", "normal", "low", "bulk"] | None
    """This job's priority within its queue; by default, the kind's `Policy.priority`."""
    max_attempts: int | None
    """This job's attempts, from 1 to 1,000; by default, the kind's `Policy.max_attempts`.

    It is stored as a difference from the kind's number, so it shifts when that changes.
    """
    tenant: str | None
    """The customer who owns the job, up to 255 bytes; none by default.

    Pass the same tenant to the calls that look for the job, such as `JobKind.status` and
    `JobKind.result`, or they do not find it.
    """
    key: str | None
    """What the job is about, such as `order:42`, in up to 1,024 bytes; none by default.

    `JobKind.find` finds the job by it, and `Policy.in_order` and `Policy.lanes` group jobs by it.
    It does not make the job unique; `unique_by` does.
    """
    unique_by: Sequence[str] | None
    """The names of the arguments that make the job unique. By default, a job is not unique.

    If a pending job of the same kind and tenant was enqueued with the same values for these
    arguments, the call adds nothing. It returns that job's id, with the result `exists`.

    ```python
    first = sync.enqueue(connection, Sync(user_id=7, reason="login"), unique_by=["user_id"])
    again = sync.enqueue(connection, Sync(user_id=7, reason="edit"), unique_by=["user_id"])
    assert again == (first.id, "exists")  # The job keeps the reason "login".
    ```

    - List up to 20 top-level arguments. A name that the arguments lack raises `InvalidError`.
    - `["*"]` compares all arguments, and `[]` allows one job for each kind and tenant. The job's
      `key` and `headers` are never compared.
    - Only jobs that were enqueued with the same `unique_by` count.
    - A running job does not count, because it may have read older data than yours. `unique_states`
      changes that. A job that awaits a retry is pending, and keeps its due time.
    - The existing job cannot start until your transaction ends, so it sees your writes.
    - The call waits for another transaction that is inserting the same job. At REPEATABLE READ it
      can then fail with a serialization error.
    """
    unique_states: Sequence[JobState] | None
    """The states in which an existing job counts as a duplicate; `["pending"]` by default.

    It has an effect only with `unique_by`. An unfinished job with steps counts as `running`, also
    while it sleeps. A finished job counts until retention deletes it, unless `unique_for` sets a
    time. This allows one welcome mail a week for each user:

    ```python
    welcome.enqueue(
        connection,
        Welcome(user_id=7),
        unique_by=["user_id"],
        unique_states=["pending", "running", "completed"],
        unique_for=timedelta(days=7),
    )
    ```
    """
    unique_for: Duration | None
    """How long after it was enqueued a job counts as a duplicate, up to a year; no limit by
    default.

    It needs `unique_by`, and the job must also be in one of the `unique_states`. If those include a
    finished state, the job counts for this long even after retention has deleted it.
    """
    debounce: Duration | None
    """A delay that each duplicate restarts, up to a year; none by default. It needs `unique_by`.

    Use it to run once after a burst of changes. While the job is pending, each call replaces its
    arguments and headers, gives it another idempotency key, and returns the result `replaced`. This
    job runs five seconds after the last edit, or a minute after the first:

    ```python
    reindex.enqueue(connection, Page(id=7), unique_by=["id"], debounce=5, debounce_max=60)
    ```

    Once the job has started, a call adds another. The two can overlap, unless all workers of the
    kind are strict. Give only one of `run_at`, `delay` and `debounce`.
    """
    debounce_max: Duration | None
    """How long after the first call a debounced job is due at the latest, up to a year.

    It needs `debounce`. By default there is no limit, so steady calls put the job off for ever.
    """
    group: str | None
    """The name of a group for the job to join, up to 1,024 bytes; none by default.

    A group tells you when all its jobs have ended; see `Recorder.close_group`. It is created with
    its first job, and belongs to that job's tenant. A group that has finished or was cancelled
    raises `InvalidError`.
    """
    headers: Mapping[str, str] | None
    """Strings for the handler's `Job.headers`, up to 8 KiB in all; none by default.

    Use them for what is not an argument, such as a language. The name `content-type` and the
    prefixes `postrider-`, `webhook-` and `ce-` are reserved. An active OpenTelemetry span adds
    `traceparent` and `tracestate`.
    """


class NewJob(JobOptions):
    """One job for `Recorder.enqueue_many`, as a dictionary.

    It needs `kind`, and may have `arguments` and the fields of `JobOptions`.
    """

    kind: str
    """The name of a declared job kind, such as `mail.receipt`."""
    arguments: NotRequired[object]
    """The job's arguments, which can be any value that `dumps` writes; `{}` by default."""


class Enqueued(NamedTuple):
    """What enqueueing returns: a named tuple with the job's id, and whether the job was added."""

    id: int
    """The id of the added job, or of the unique job that was found instead."""
    result: Literal["inserted", "exists", "replaced"]
    """What the call has done.

    - `inserted`: It added a job.
    - `exists`: It found a duplicate under `JobOptions.unique_by`, and left that as it was.
    - `replaced`: It found a duplicate under `JobOptions.debounce`, and gave that these arguments.
    """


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


def status[Status: (JobStatus, GroupStatus)](model: type[Status], rows: list[str]) -> Status | None:
    if not rows:
        return None
    row = loads(rows[0])
    found = model(**{each.name: row.pop(each.name) for each in dataclasses.fields(model)})
    if model is JobStatus:
        object.__setattr__(found, "_details", row)
    return found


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
        return self._rows(f"job_details({ID_TENANT_KIND})", [job_id, tenant, kind])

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
    """Records events and enqueues jobs by name, on a synchronous connection.

    It needs neither an `App` nor the program `postrider`, so use it for types and kinds that are
    declared elsewhere. It also has the calls for groups and for locking a key. It does not know
    your payloads' types, which `EventType` and `JobKind` check.

    A recorder uses no connection, so all threads can share one. Each call runs in the transaction
    of the connection that you pass, and takes effect when you commit.

    ```python
    recorder = Recorder(strict=True)

    with Session(engine) as session, session.begin():
        session.add(order)
        recorder.record(session, "order.placed", "order:42", {"amount": 12})
        recorder.enqueue(session, "mail.receipt", {"order_id": 42}, delay=300)
    ```

    Args:
        schema: The PostgreSQL schema in which Postrider is installed. Unlike an `App`, a recorder
            does not read `POSTRIDER_SCHEMA`.
        encode: Converts a value that `dumps` does not support into one that it does, or raises
            `TypeError`. By default such a value is refused.
        strict: Whether to refuse two likely mistakes instead of warning: a secret that pydantic
            would mask, and closing an empty group whose tenant seems forgotten. The default is the
            variable `POSTRIDER_STRICT`, or else false.

    Raises:
        InvalidError: `schema` or `strict` is invalid.
    """

    def record(
        self,
        connection: Connection,
        type: str,
        subject: str,
        data: object = None,
        **options: Unpack[EventOptions],
    ) -> UUID:
        """Records an event in the connection's transaction, and returns the event's id.

        Args:
            connection: The connection or session of your transaction.
            type: The name of a declared event type, such as `order.placed`.
            subject: What the event is about, such as `order:42`, in up to 1,024 bytes.
            data: The payload, which can be any value that `dumps` writes; `{}` by default.
            **options: The key, the tenant, headers and more; see `EventOptions`.

        Raises:
            UndeclaredTypeError: The database does not know the type (`PR001`).
            InvalidError: An argument is invalid, or the payload violates its JSON Schema (`PR002`).
            TooLargeError: The payload exceeds the limit, by default 256 KiB (`PR003`).
            IdTakenError: The `id` was recorded with different content (`PR004`).
            BackpressureError: The backlog of the tenant or type is at its limit (`PR010`).
        """
        event: NewEvent = {"type": type, "subject": subject, "data": data, **options}
        [event_id] = self.record_many(connection, [event])
        return event_id

    def record_many(self, connection: Connection, events: Iterable[NewEvent]) -> list[UUID]:
        """Records up to 10,000 events in one statement, and returns their ids in the same order.

        It records all or none, in the connection's transaction. It raises the errors of `record`,
        whose message then gives the event's position, counted from 1.

        ```python
        recorder.record_many(
            connection,
            [{"type": "order.shipped", "subject": f"order:{id}"} for id in order_ids],
        )
        ```
        """
        return [UUID(text) for text in run(connection, self._record(events))]

    def enqueue(
        self,
        connection: Connection,
        kind: str,
        arguments: object = None,
        **options: Unpack[JobOptions],
    ) -> Enqueued:
        """Enqueues a job in the connection's transaction, and returns its id and the result.

        Args:
            connection: The connection or session of your transaction.
            kind: The name of a declared job kind, such as `mail.receipt`.
            arguments: Any value that `dumps` writes; `{}` by default.
            **options: A delay, uniqueness, the tenant and more; see `JobOptions`.

        Raises:
            UndeclaredKindError: The database does not know the kind (`PR007`).
            InvalidError: An argument or option is invalid (`PR002`).
            TooLargeError: The arguments exceed the limit, by default 256 KiB (`PR003`).
        """
        job: NewJob = {"kind": kind, "arguments": arguments, **options}
        [enqueued] = self.enqueue_many(connection, [job])
        return enqueued

    def enqueue_many(self, connection: Connection, jobs: Iterable[NewJob]) -> list[Enqueued]:
        """Enqueues up to 10,000 jobs in one statement, and returns their results in the same order.

        Each job has its own kind and options. It enqueues all or none, in the connection's
        transaction. It raises the errors of `enqueue`, whose message then gives the job's position,
        counted from 1.

        ```python
        recorder.enqueue_many(
            connection,
            [{"kind": "mail.digest", "arguments": id, "key": f"user:{id}"} for id in user_ids],
        )
        ```
        """
        return [Enqueued(*row) for row in run(connection, self._enqueue(jobs))]

    def lock_key(self, connection: Connection, key: str, *, tenant: str = "") -> str:
        """Locks an ordering key until the connection's transaction ends, and returns the key.

        It waits for any other transaction that has locked the same key and tenant. Events that are
        recorded under the lock are therefore in the order of their commits. You do not need it if
        all writers first update a common row.

        ```python
        key = recorder.lock_key(connection, "account:7")
        recorder.record(connection, "account.moved", "transfer:93", {"amount": 5}, key=key)
        ```

        Lock several keys in a consistent order, or two transactions can deadlock.
        """
        return str(run(connection, self._lock_key(key, tenant)))

    def job_status(
        self, connection: Connection, job_id: int, *, tenant: str = "", kind: str | None = None
    ) -> JobStatus | None:
        """Returns the state of an enqueued job, or None if there is no such job.

        Args:
            connection: The connection or session to read on.
            job_id: The id that `enqueue` has returned.
            tenant: The job's tenant. A job of another tenant is not found.
            kind: If given, a job of another kind is not found. Ids can be guessed, so pass it if
                the id comes from a user.
        """
        return status(JobStatus, run(connection, self._job_status(job_id, tenant, kind)))

    def cancel_job(
        self, connection: Connection, job_id: int, *, tenant: str = "", kind: str | None = None
    ) -> Cancellation:
        """Cancels a job when the connection's transaction commits.

        The job is locked until then, so call this last, and for several jobs in the order of their
        ids. Its children are cancelled too, unless they are `ChildOptions.detached`.

        Args:
            connection: The connection or session of your transaction.
            job_id: The id that `enqueue` has returned.
            tenant: The job's tenant. A job of another tenant is not found.
            kind: If given, a job of another kind is not found. Ids can be guessed, so pass it if
                the id comes from a user.

        Returns:
            `cancelled`, `already_finished`, `not_found`, or `asked_to_stop` if the job is running.
                Its handler is then interrupted within five seconds of the commit.
        """
        return cast(Cancellation, run(connection, self._cancel_job(job_id, tenant, kind)))

    def find_job(
        self, connection: Connection, kind: str, key: str, *, tenant: str = ""
    ) -> int | None:
        """Returns the id of a job with this kind, `JobOptions.key` and tenant, or None.

        That is the newest unfinished job, or else the newest finished one that retention has kept.

        Raises:
            UndeclaredKindError: The database does not know the kind (`PR007`).
            InvalidError: An argument is invalid (`PR002`).
        """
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
        """Creates or replaces a schedule, which enqueues a job at each tick of a cron expression.

        The tenant, the kind and the key name the schedule. It takes effect when the connection's
        transaction commits.

        Args:
            connection: The connection or session of your transaction.
            kind: The name of a declared job kind.
            key: What the schedule is for, such as `user:7`. Its jobs get this key.
            cron: Minute, hour, day of month, month and weekday, or a name such as `@daily`.
            arguments: The arguments of each job; `{}` by default.
            **options: The time zone, the tenant and more; see `ScheduleOptions`.

        Returns:
            `created`, `changed` or `unchanged`.

        Raises:
            UndeclaredKindError: The database does not know the kind (`PR007`).
            InvalidError: The expression, the time zone or another argument is invalid (`PR002`).
            TooLargeError: The arguments exceed the limit, by default 256 KiB (`PR003`).
        """
        call = self._set_schedule(kind, key, cron, arguments, options)
        return cast(ScheduleChange, run(connection, call))

    def delete_schedule(
        self, connection: Connection, kind: str, key: str, *, tenant: str = ""
    ) -> bool:
        """Deletes the schedule of this kind, key and tenant, and returns whether there was one.

        It takes effect when the connection's transaction commits. The jobs that the schedule has
        enqueued stay.

        Raises:
            InvalidError: An argument is invalid (`PR002`).
        """
        return bool(run(connection, self._delete_schedule(kind, key, tenant)))

    def list_schedules(
        self,
        connection: Connection,
        *,
        tenant: str = "",
        kind: str | None = None,
        key: str | None = None,
    ) -> list[Schedule]:
        """Returns the schedules of one tenant, the oldest first, with their arguments as plain
        JSON.

        Args:
            connection: The connection or session to read on.
            tenant: Whose schedules to list. The default lists those without a tenant.
            kind: If given, only the schedules of this job kind.
            key: If given, only the schedules with this key.
        """
        schedules: list[Schedule] = []
        while True:
            page = run(connection, self._next_schedules(schedules, tenant, kind, key))
            schedules += map(to_schedule, page)
            if len(page) < SCHEDULES_PER_PAGE:
                return schedules

    def close_group(
        self, connection: Connection, name: str, type: AnyEventType | str, *, tenant: str = ""
    ) -> None:
        """Closes a group of jobs, so that one event is recorded when all of them have ended.

        Jobs join a group through `JobOptions.group`. The event's subject is the group's name, and
        its payload has the counts `total`, `completed`, `discarded` and `cancelled`.

        ```python
        with connection.transaction():
            import_file.enqueue_many(connection, files, group="import:42")
            recorder.close_group(connection, "import:42", import_finished)
        ```

        Until the group has finished, its jobs can add more. Closing it again changes nothing, and
        closing an empty group finishes it.

        Args:
            connection: The connection or session of your transaction.
            name: The group's name.
            type: A declared `EventType`, or its name.
            tenant: The tenant of the group's jobs.

        Raises:
            UndeclaredTypeError: The database does not know the type (`PR001`).
            InvalidError: The group was closed with another type (`PR002`). A strict recorder also
                raises this for an empty group if an open one of the same name suggests that
                `tenant` was forgotten.
        """
        run(connection, self._close_group(name, type_name(type), tenant))

    def cancel_group(
        self, connection: Connection, name: str, *, tenant: str = ""
    ) -> GroupCancellation:
        """Cancels the unfinished jobs of a tenant's group, which then refuses further jobs.

        The connection's transaction cancels up to 1,000 jobs, and engines cancel the rest after the
        commit. A closed group still finishes with its event.

        Returns:
            `cancelled`, `already_finished` or `not_found`.
        """
        return cast(GroupCancellation, run(connection, self._cancel_group(name, tenant)))

    def group_status(
        self, connection: Connection, name: str, *, tenant: str = ""
    ) -> GroupStatus | None:
        """Returns the state and the counts of a tenant's group, or None if there is no such group.

        It reads all jobs of the group, so avoid calling it often for a large one.
        """
        return status(GroupStatus, run(connection, self._group_status(name, tenant)))


class AsyncRecorder(BaseRecorder):
    """Records events and enqueues jobs by name, on an asynchronous connection.

    It has the arguments and the methods of `Recorder`. Each call runs in the transaction of the
    connection that you pass, and takes effect when you commit.

    ```python
    recorder = AsyncRecorder(strict=True)

    async with pool.acquire() as connection, connection.transaction():
        await recorder.record(connection, "order.paid", "order:42", tenant="acme")
    ```
    """

    async def record(
        self,
        connection: AsyncConnection,
        type: str,
        subject: str,
        data: object = None,
        **options: Unpack[EventOptions],
    ) -> UUID:
        """Records an event in the connection's transaction, and returns the event's id.

        It has the arguments and errors of `Recorder.record`.
        """
        event: NewEvent = {"type": type, "subject": subject, "data": data, **options}
        [event_id] = await self.record_many(connection, [event])
        return event_id

    async def record_many(
        self, connection: AsyncConnection, events: Iterable[NewEvent]
    ) -> list[UUID]:
        """Records up to 10,000 events in one statement, and returns their ids in the same order.

        It has the arguments and errors of `Recorder.record_many`.
        """
        return [UUID(text) for text in await run_async(connection, self._record(events))]

    async def enqueue(
        self,
        connection: AsyncConnection,
        kind: str,
        arguments: object = None,
        **options: Unpack[JobOptions],
    ) -> Enqueued:
        """Enqueues a job in the connection's transaction, and returns its id and the result.

        It has the arguments and errors of `Recorder.enqueue`.
        """
        job: NewJob = {"kind": kind, "arguments": arguments, **options}
        [enqueued] = await self.enqueue_many(connection, [job])
        return enqueued

    async def enqueue_many(
        self, connection: AsyncConnection, jobs: Iterable[NewJob]
    ) -> list[Enqueued]:
        """Enqueues up to 10,000 jobs in one statement, and returns their results in the same order.

        It has the arguments and errors of `Recorder.enqueue_many`.
        """
        return [Enqueued(*row) for row in await run_async(connection, self._enqueue(jobs))]

    async def lock_key(self, connection: AsyncConnection, key: str, *, tenant: str = "") -> str:
        """Locks an ordering key until the connection's transaction ends, and returns the key.

        `Recorder.lock_key` explains when you need that.
        """
        return str(await run_async(connection, self._lock_key(key, tenant)))

    async def job_status(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = "", kind: str | None = None
    ) -> JobStatus | None:
        """Returns the state of an enqueued job, or None if there is no such job.

        It has the arguments of `Recorder.job_status`.
        """
        return status(
            JobStatus, await run_async(connection, self._job_status(job_id, tenant, kind))
        )

    async def cancel_job(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = "", kind: str | None = None
    ) -> Cancellation:
        """Cancels a job when the connection's transaction commits, and locks it until then.

        It has the arguments and results of `Recorder.cancel_job`.
        """
        return cast(
            Cancellation, await run_async(connection, self._cancel_job(job_id, tenant, kind))
        )

    async def find_job(
        self, connection: AsyncConnection, kind: str, key: str, *, tenant: str = ""
    ) -> int | None:
        """Returns the id of a job with this kind, key and tenant, or None.

        It chooses the job, and raises errors, as `Recorder.find_job` does.
        """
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
        """Creates or replaces a schedule, which enqueues a job at each tick of a cron expression.

        It has the arguments, results and errors of `Recorder.set_schedule`.
        """
        call = self._set_schedule(kind, key, cron, arguments, options)
        return cast(ScheduleChange, await run_async(connection, call))

    async def delete_schedule(
        self, connection: AsyncConnection, kind: str, key: str, *, tenant: str = ""
    ) -> bool:
        """Deletes the schedule of this kind, key and tenant, and returns whether there was one.

        It has the effects and errors of `Recorder.delete_schedule`.
        """
        return bool(await run_async(connection, self._delete_schedule(kind, key, tenant)))

    async def list_schedules(
        self,
        connection: AsyncConnection,
        *,
        tenant: str = "",
        kind: str | None = None,
        key: str | None = None,
    ) -> list[Schedule]:
        """Returns the schedules of one tenant, the oldest first.

        It has the arguments of `Recorder.list_schedules`.
        """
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
        """Closes a group of jobs, so that one event is recorded when all of them have ended.

        It has the arguments and errors of `Recorder.close_group`.
        """
        await run_async(connection, self._close_group(name, type_name(type), tenant))

    async def cancel_group(
        self, connection: AsyncConnection, name: str, *, tenant: str = ""
    ) -> GroupCancellation:
        """Cancels the unfinished jobs of a tenant's group, which then refuses further jobs.

        It has the effects and results of `Recorder.cancel_group`.
        """
        return cast(
            GroupCancellation, await run_async(connection, self._cancel_group(name, tenant))
        )

    async def group_status(
        self, connection: AsyncConnection, name: str, *, tenant: str = ""
    ) -> GroupStatus | None:
        """Returns the state and the counts of a tenant's group, or None if there is no such group.

        It reads all jobs of the group, so avoid calling it often for a large one.
        """
        return status(GroupStatus, await run_async(connection, self._group_status(name, tenant)))
