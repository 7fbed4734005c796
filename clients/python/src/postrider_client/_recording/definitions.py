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

T = TypeVar("T")
R_co = TypeVar("R_co", covariant=True)
Awaited = TypeVar("Awaited")


class Definition:
    def __init__(self, name: str, parse: Parser, schema: str, codec: Codec) -> None:
        self.name, self._parse, self._codec = name, parse, codec
        self._recorder = Recorder(schema=schema, encode=codec.encode, strict=codec.strict)
        self._async_recorder = AsyncRecorder(
            schema=schema, encode=codec.encode, strict=codec.strict
        )

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    def _checked(self, value: object, place: Literal["arguments", "data"]) -> object:
        """Refuses a payload that the handler could not parse, or would get as something else."""
        return checked_payload(self._parse, value, place, self._codec)


class Kind(Definition, Generic[T, R_co]):
    """What a `JobKind` is without its handler, which takes a `T` and returns `R_co`."""

    _parse_output: Parser | None = None

    def enqueue(
        self, connection: Connection, arguments: T | None = None, **options: Unpack[JobOptions]
    ) -> Enqueued:
        """Enqueues a job in the connection's transaction."""
        return self._recorder.enqueue_many(connection, self._jobs([arguments], options))[0]

    def enqueue_many(
        self, connection: Connection, arguments: Iterable[T], **options: Unpack[JobOptions]
    ) -> list[Enqueued]:
        """Enqueues up to 10,000 jobs with the same options, in one statement."""
        return self._recorder.enqueue_many(connection, self._jobs(arguments, options))

    async def enqueue_async(
        self, connection: AsyncConnection, arguments: T | None = None, **options: Unpack[JobOptions]
    ) -> Enqueued:
        jobs = self._jobs([arguments], options)
        return (await self._async_recorder.enqueue_many(connection, jobs))[0]

    async def enqueue_many_async(
        self, connection: AsyncConnection, arguments: Iterable[T], **options: Unpack[JobOptions]
    ) -> list[Enqueued]:
        return await self._async_recorder.enqueue_many(connection, self._jobs(arguments, options))

    @overload
    def status(
        self: "Kind[Any, Coroutine[Any, Any, Awaited]]",
        connection: Connection,
        job_id: int,
        *,
        tenant: str = "",
    ) -> JobStatus[Awaited] | None: ...
    @overload
    def status(
        self, connection: Connection, job_id: int, *, tenant: str = ""
    ) -> JobStatus[R_co] | None: ...
    def status(self, connection: Connection, job_id: int, *, tenant: str = "") -> JobStatus | None:
        """Returns the state of a job of this kind and tenant, or None if there is no such job."""
        status = self._recorder.job_status(connection, job_id, tenant=tenant, kind=self.name)
        return status and status._read_by(self._output_parser)

    def cancel(self, connection: Connection, job_id: int, *, tenant: str = "") -> Cancellation:
        """Cancels a job of this kind and tenant in the connection's transaction."""
        return self._recorder.cancel_job(connection, job_id, tenant=tenant, kind=self.name)

    @overload
    async def status_async(
        self: "Kind[Any, Coroutine[Any, Any, Awaited]]",
        connection: AsyncConnection,
        job_id: int,
        *,
        tenant: str = "",
    ) -> JobStatus[Awaited] | None: ...
    @overload
    async def status_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> JobStatus[R_co] | None: ...
    async def status_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> JobStatus | None:
        status = await self._async_recorder.job_status(
            connection, job_id, tenant=tenant, kind=self.name
        )
        return status and status._read_by(self._output_parser)

    async def cancel_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> Cancellation:
        return await self._async_recorder.cancel_job(
            connection, job_id, tenant=tenant, kind=self.name
        )

    def find(self, connection: Connection, key: str, *, tenant: str = "") -> int | None:
        """Returns the id of the newest unfinished job with this key, or else of the newest one."""
        return self._recorder.find_job(connection, self.name, key, tenant=tenant)

    def set_schedule(
        self,
        connection: Connection,
        key: str,
        cron: str,
        arguments: T | None = None,
        **options: Unpack[ScheduleOptions],
    ) -> ScheduleChange:
        """Has a job with this key enqueued at each tick of `cron`, once the transaction commits.

        It replaces the schedule that has the same tenant, kind and key.
        """
        checked = self._checked(arguments, "arguments")
        return self._recorder.set_schedule(connection, self.name, key, cron, checked, **options)

    def delete_schedule(self, connection: Connection, key: str, *, tenant: str = "") -> bool:
        """Returns whether there was such a schedule."""
        return self._recorder.delete_schedule(connection, self.name, key, tenant=tenant)

    def schedules(
        self, connection: Connection, *, tenant: str = "", key: str | None = None
    ) -> list[Schedule[T]]:
        """Returns a tenant's schedules of this kind, or the one with this key."""
        listed = self._recorder.list_schedules(connection, tenant=tenant, kind=self.name, key=key)
        return [self._typed_schedule(each) for each in listed]

    async def find_async(
        self, connection: AsyncConnection, key: str, *, tenant: str = ""
    ) -> int | None:
        return await self._async_recorder.find_job(connection, self.name, key, tenant=tenant)

    async def set_schedule_async(
        self,
        connection: AsyncConnection,
        key: str,
        cron: str,
        arguments: T | None = None,
        **options: Unpack[ScheduleOptions],
    ) -> ScheduleChange:
        checked = self._checked(arguments, "arguments")
        return await self._async_recorder.set_schedule(
            connection, self.name, key, cron, checked, **options
        )

    async def delete_schedule_async(
        self, connection: AsyncConnection, key: str, *, tenant: str = ""
    ) -> bool:
        return await self._async_recorder.delete_schedule(connection, self.name, key, tenant=tenant)

    async def schedules_async(
        self, connection: AsyncConnection, *, tenant: str = "", key: str | None = None
    ) -> list[Schedule[T]]:
        listed = await self._async_recorder.list_schedules(
            connection, tenant=tenant, kind=self.name, key=key
        )
        return [self._typed_schedule(each) for each in listed]

    def _typed_schedule(self, schedule: Schedule[Any]) -> Schedule[T]:
        place = f"schedule {schedule.id}: arguments"
        return replace(schedule, arguments=self._parse(schedule.arguments, place))

    def _output_type(self) -> Any:
        raise NotImplementedError

    def _call_directly(self, **fields: Any) -> R_co:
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


class EventType(Definition, Generic[T]):
    """An event type, from `App.event`."""

    def record(
        self,
        connection: Connection,
        subject: str,
        data: T | None = None,
        **options: Unpack[EventOptions],
    ) -> UUID:
        """Records an event in the connection's transaction, and returns its id."""
        checked = self._checked(data, "data")
        return self._recorder.record(connection, self.name, subject, checked, **options)

    async def record_async(
        self,
        connection: AsyncConnection,
        subject: str,
        data: T | None = None,
        **options: Unpack[EventOptions],
    ) -> UUID:
        checked = self._checked(data, "data")
        return await self._async_recorder.record(connection, self.name, subject, checked, **options)
