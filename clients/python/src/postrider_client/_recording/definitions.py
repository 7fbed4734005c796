"""Job kinds and event types that know their payload's type."""

from collections.abc import Coroutine, Iterable
from dataclasses import replace
from typing import Any, Generic, Literal, TypeVar, Unpack, overload
from uuid import UUID

from .._base.errors import InvalidError, reject_unknown
from .._values.arrival import checked_payload
from .._values.json import Codec
from .._values.models import Parser, parser
from .drivers import AsyncConnection, Connection
from .recorder import (
    AsyncRecorder,
    Enqueued,
    EventOptions,
    JobOptions,
    NewJob,
    Recorder,
)
from .schedule import Schedule, ScheduleChange, ScheduleOptions
from .status import Cancellation, JobStatus

# With a type parameter, an `EventType[object]` would pass for an `EventType[int]`.
T = TypeVar("T")


class Definition:
    def __init__(self, name: str, parse: Parser, schema: str, codec: Codec) -> None:
        self.name = name
        """The name under which it is declared, as given to `App.event` or `App.job`."""
        self._parse = parse
        self._codec = codec
        self._recorder = Recorder(schema=schema, encode=codec.encode, strict=codec.strict)
        self._async_recorder = AsyncRecorder(
            schema=schema, encode=codec.encode, strict=codec.strict
        )

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    def _checked(self, value: object, place: Literal["arguments", "data"]) -> object:
        """Refuses a payload that the handler could not parse, or would get as something else."""
        return checked_payload(self._parse, value, place, self._codec)


class Kind[T, R](Definition):
    """What a `JobKind` is without its handler, which takes a `T` and returns `R`."""

    _parse_output: Parser | None = None

    def enqueue(
        self, connection: Connection, arguments: T | None = None, **options: Unpack[JobOptions]
    ) -> Enqueued:
        """Enqueues a job in the connection's transaction, and returns its id and the result.

        The job exists, and can start, only once that transaction commits.

        ```python
        with connection.transaction():
            save_order(connection, order)
            job = send_receipt.enqueue(connection, Receipt(order.id), delay=timedelta(minutes=5))
        ```

        Args:
            connection: The connection or session of your transaction.
            arguments: One value of the handler's type `T`, not keyword arguments; `{}` by default.
            **options: A delay, uniqueness, the tenant and more; see `JobOptions`.

        Raises:
            InvalidError: The arguments do not fit `T`, or an option is invalid (`PR002`).
            UndeclaredKindError: No worker or `App.declare` has stored the kind yet (`PR007`).
            TooLargeError: The arguments exceed the limit, by default 256 KiB (`PR003`).
        """
        return self._recorder.enqueue_many(connection, self._jobs([arguments], options))[0]

    def enqueue_many(
        self, connection: Connection, arguments: Iterable[T], **options: Unpack[JobOptions]
    ) -> list[Enqueued]:
        """Enqueues a job for each of up to 10,000 `arguments`, and returns the results in order.

        It enqueues all or none, in one statement of the connection's transaction, and raises the
        errors of `enqueue`. All jobs get the same options; for different ones, use
        `Recorder.enqueue_many`.
        """
        return self._recorder.enqueue_many(connection, self._jobs(arguments, options))

    async def enqueue_async(
        self, connection: AsyncConnection, arguments: T | None = None, **options: Unpack[JobOptions]
    ) -> Enqueued:
        """Enqueues a job in the transaction of an asynchronous connection.

        It has the arguments, result and errors of `enqueue`.
        """
        jobs = self._jobs([arguments], options)
        return (await self._async_recorder.enqueue_many(connection, jobs))[0]

    async def enqueue_many_async(
        self, connection: AsyncConnection, arguments: Iterable[T], **options: Unpack[JobOptions]
    ) -> list[Enqueued]:
        """Enqueues up to 10,000 jobs in the transaction of an asynchronous connection.

        It has the arguments, results and errors of `enqueue_many`.
        """
        return await self._async_recorder.enqueue_many(connection, self._jobs(arguments, options))

    @overload
    def status[Awaited](
        self: Kind[Any, Coroutine[Any, Any, Awaited]],
        connection: Connection,
        job_id: int,
        *,
        tenant: str = "",
    ) -> JobStatus[Awaited] | None: ...
    @overload
    def status(
        self, connection: Connection, job_id: int, *, tenant: str = ""
    ) -> JobStatus[R] | None: ...
    def status(self, connection: Connection, job_id: int, *, tenant: str = "") -> JobStatus | None:
        """Returns the state of a job, or None if this kind and tenant have no job with the id.

        It reads on the connection, and does not wait; `result` waits for the job's end. By default,
        retention deletes a completed job after a day, and any other finished job after seven days.

        ```python
        status = build_report.status(connection, job_id)
        if status and status.state == "completed":
            print(status.typed_output)
        ```
        """
        status = self._recorder.job_status(connection, job_id, tenant=tenant, kind=self.name)
        return status and status._read_by(self._output_parser)

    def cancel(self, connection: Connection, job_id: int, *, tenant: str = "") -> Cancellation:
        """Cancels a job of this kind and tenant when the connection's transaction commits.

        The job is locked until then, so call this last, and for several jobs in the order of their
        ids. Its children are cancelled too, unless they are `ChildOptions.detached`. To undo its
        steps, see `Policy.cancel_event`.

        Returns:
            `cancelled`, `already_finished`, `not_found`, or `asked_to_stop` if the job is running.
                Its handler is then interrupted within five seconds of the commit.
        """
        return self._recorder.cancel_job(connection, job_id, tenant=tenant, kind=self.name)

    @overload
    async def status_async[Awaited](
        self: Kind[Any, Coroutine[Any, Any, Awaited]],
        connection: AsyncConnection,
        job_id: int,
        *,
        tenant: str = "",
    ) -> JobStatus[Awaited] | None: ...
    @overload
    async def status_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> JobStatus[R] | None: ...
    async def status_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> JobStatus | None:
        """Returns the state of a job, or None, as `status` does, on an asynchronous connection."""
        status = await self._async_recorder.job_status(
            connection, job_id, tenant=tenant, kind=self.name
        )
        return status and status._read_by(self._output_parser)

    async def cancel_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> Cancellation:
        """Cancels a job when the transaction of an asynchronous connection commits.

        It has the effects and results of `cancel`.
        """
        return await self._async_recorder.cancel_job(
            connection, job_id, tenant=tenant, kind=self.name
        )

    def find(self, connection: Connection, key: str, *, tenant: str = "") -> int | None:
        """Returns the id of a job of this kind with this `JobOptions.key` and tenant, or None.

        That is the newest unfinished job, or else the newest finished one that retention has kept.
        With it, a page that is loaded again can find its job without a stored id.

        Raises:
            UndeclaredKindError: No worker or `App.declare` has stored the kind yet (`PR007`).
            InvalidError: An argument is invalid (`PR002`).
        """
        return self._recorder.find_job(connection, self.name, key, tenant=tenant)

    def set_schedule(
        self,
        connection: Connection,
        key: str,
        cron: str,
        arguments: T | None = None,
        **options: Unpack[ScheduleOptions],
    ) -> ScheduleChange:
        """Creates or replaces a schedule, which enqueues a job at each tick of a cron expression.

        Use it for times that your users choose; for fixed times, see `App.periodic`. The tenant,
        the kind and the key name the schedule. It takes effect when the connection's transaction
        commits. Setting it again keeps its next tick, unless the times change.

        ```python
        digest.set_schedule(
            connection, "user:7", "0 8 * * MON", Digest(user_id=7), time_zone="Europe/Berlin"
        )
        ```

        Args:
            connection: The connection or session of your transaction.
            key: What the schedule is for, such as `user:7`. Its jobs get this key.
            cron: Minute, hour, day of month, month and weekday, or a name such as `@daily`.
            arguments: The arguments of each job; `{}` by default.
            **options: The time zone, the tenant and more; see `ScheduleOptions`.

        Returns:
            `created`, `changed` or `unchanged`.

        Raises:
            InvalidError: The arguments do not fit the kind, or the expression or the time zone is
                invalid (`PR002`).
            UndeclaredKindError: No worker or `App.declare` has stored the kind yet (`PR007`).
            TooLargeError: The arguments exceed the limit, by default 256 KiB (`PR003`).
        """
        checked = self._checked(arguments, "arguments")
        return self._recorder.set_schedule(connection, self.name, key, cron, checked, **options)

    def delete_schedule(self, connection: Connection, key: str, *, tenant: str = "") -> bool:
        """Deletes the schedule of this kind, key and tenant, and returns whether there was one.

        It takes effect when the connection's transaction commits. The jobs that the schedule has
        enqueued stay.

        Raises:
            InvalidError: An argument is invalid (`PR002`).
        """
        return self._recorder.delete_schedule(connection, self.name, key, tenant=tenant)

    def schedules(
        self, connection: Connection, *, tenant: str = "", key: str | None = None
    ) -> list[Schedule[T]]:
        """Returns one tenant's schedules of this kind, the oldest first.

        Args:
            connection: The connection or session to read on.
            tenant: Whose schedules to list. The default lists those without a tenant.
            key: If given, the list has only the schedule with this key, or is empty.

        Raises:
            InvalidError: The stored arguments of a schedule do not fit the kind's type.
        """
        listed = self._recorder.list_schedules(connection, tenant=tenant, kind=self.name, key=key)
        return [self._typed_schedule(each) for each in listed]

    async def find_async(
        self, connection: AsyncConnection, key: str, *, tenant: str = ""
    ) -> int | None:
        """Returns the id of a job with this key, or None, on an asynchronous connection.

        It chooses the job, and raises errors, as `find` does.
        """
        return await self._async_recorder.find_job(connection, self.name, key, tenant=tenant)

    async def set_schedule_async(
        self,
        connection: AsyncConnection,
        key: str,
        cron: str,
        arguments: T | None = None,
        **options: Unpack[ScheduleOptions],
    ) -> ScheduleChange:
        """Creates or replaces a schedule in the transaction of an asynchronous connection.

        It has the arguments, results and errors of `set_schedule`.
        """
        checked = self._checked(arguments, "arguments")
        return await self._async_recorder.set_schedule(
            connection, self.name, key, cron, checked, **options
        )

    async def delete_schedule_async(
        self, connection: AsyncConnection, key: str, *, tenant: str = ""
    ) -> bool:
        """Deletes a schedule in the transaction of an asynchronous connection.

        It has the effects, result and errors of `delete_schedule`.
        """
        return await self._async_recorder.delete_schedule(connection, self.name, key, tenant=tenant)

    async def schedules_async(
        self, connection: AsyncConnection, *, tenant: str = "", key: str | None = None
    ) -> list[Schedule[T]]:
        """Returns one tenant's schedules of this kind, on an asynchronous connection.

        It has the arguments and errors of `schedules`.
        """
        listed = await self._async_recorder.list_schedules(
            connection, tenant=tenant, kind=self.name, key=key
        )
        return [self._typed_schedule(each) for each in listed]

    def _typed_schedule(self, schedule: Schedule[Any]) -> Schedule[T]:
        place = f"schedule {schedule.id}: arguments"
        return replace(schedule, arguments=self._parse(schedule.arguments, place))

    def _output_type(self) -> Any:
        raise NotImplementedError

    def _call_directly(self, **fields: Any) -> R:
        """Calls the handler with a job of these fields, which no engine knows."""
        raise NotImplementedError

    def _output_parser(self, advice: str = "`model=object` gives plain JSON.") -> Parser:
        """Reads the handler's return type on first use, because few programs need it."""
        if self._parse_output is None:
            try:
                self._parse_output = parser(self._output_type())
            except InvalidError as error:
                hint = f"This is the return type of {self.name}. {advice}"
                raise InvalidError(str(error), field="model", hint=hint) from None
        return self._parse_output

    def _jobs(self, arguments: Iterable[T | None], options: JobOptions) -> list[NewJob]:
        try:
            checked = [self._checked(each, "arguments") for each in arguments]
        except InvalidError:
            # Arguments that were passed as keywords, as in Celery, are the likelier mistake.
            reject_unknown(options, JobOptions)
            raise

        return [{"kind": self.name, "arguments": each, **options} for each in checked]


class EventType(Definition, Generic[T]):  # noqa: UP046
    """An event type whose payload is a `T`. Get one from `App.event`.

    Record events with it, and pass it to `App.subscription` and `Job.wait_for_event`, which then
    parse the payload as a `T`.
    """

    def record(
        self,
        connection: Connection,
        subject: str,
        data: T | None = None,
        **options: Unpack[EventOptions],
    ) -> UUID:
        """Records an event in the connection's transaction, and returns the event's id.

        The event exists, and is delivered, only once that transaction commits.

        ```python
        with connection.transaction():
            connection.execute("insert into orders values (42)")
            order_placed.record(connection, "order:42", Order(amount=12))
        ```

        Args:
            connection: The connection or session of your transaction.
            subject: What the event is about, such as `order:42`, in up to 1,024 bytes. It is also
                the ordering key, unless you pass `key`.
            data: The payload, a `T`; `{}` by default.
            **options: The key, the tenant, headers and more; see `EventOptions`.

        Raises:
            InvalidError: The payload does not fit `T` or the type's JSON Schema, or another
                argument is invalid (`PR002`).
            UndeclaredTypeError: No worker or `App.declare` has stored the type yet (`PR001`).
            TooLargeError: The payload exceeds the limit, by default 256 KiB (`PR003`).
            IdTakenError: The `id` was recorded with different content (`PR004`).
            BackpressureError: The backlog of the tenant or type is at its limit (`PR010`).
        """
        checked = self._checked(data, "data")
        return self._recorder.record(connection, self.name, subject, checked, **options)

    async def record_async(
        self,
        connection: AsyncConnection,
        subject: str,
        data: T | None = None,
        **options: Unpack[EventOptions],
    ) -> UUID:
        """Records an event in the transaction of an asynchronous connection, and returns its id.

        It has the arguments and errors of `record`.
        """
        checked = self._checked(data, "data")
        return await self._async_recorder.record(connection, self.name, subject, checked, **options)
