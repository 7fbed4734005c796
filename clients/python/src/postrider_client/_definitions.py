"""Job kinds and event types that know their payload's type."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Generic, Literal, TypedDict, TypeVar, Unpack
from uuid import UUID

from ._annotations import output_type
from ._arrival import checked_payload
from ._drivers import AsyncConnection, Connection
from ._duration import DAY, Duration, seconds
from ._errors import InvalidError, invalid, reject_unknown
from ._json import Encode, exact_float
from ._messages import Job
from ._models import Parser, parser
from ._recorder import (
    AsyncRecorder,
    Enqueued,
    EventOptions,
    JobOptions,
    NewJob,
    Recorder,
    type_name,
)
from ._status import Cancellation, JobStatus

T = TypeVar("T")
R = TypeVar("R")

BATCH_MAX = 1000


class Policy(TypedDict, total=False):
    """How the jobs of a kind or subscription run. The engine checks the values."""

    queue: str
    max_attempts: int
    timeout: Duration
    priority: Literal["high", "normal", "low", "bulk"]
    backoff: str | Sequence[Duration]
    """The delays between attempts, whose last repeats, or a doubling range such as `2s..6h`."""
    in_order: Literal["block", "park", "skip"]
    """Runs the jobs of each key in order, and says what follows when one fails for good."""
    lanes: Literal["key", "tenant", "subscription"]
    running_max: int
    rate: str
    """Jobs per lane and period, such as `100/1s`."""
    discard_event: "EventType[Any] | str"
    """The type of an event to record when a job is discarded, with the job's payload."""
    version: int
    """A declaration never overwrites one with a higher version."""
    completes_in_transaction: bool
    """Says that the handler calls `complete`, so that batched deliveries get a row each."""


class DeliveryOptions(Policy, total=False):
    """The options of a subscription, apart from `batch`, which a batch handler takes itself."""

    tenant: str
    filter: str
    """A JSON path such as `$.data.amount > 100`."""
    coalesce: bool
    pipelined: bool
    """Claims several events of a key at once. Implies `in_order="block"` and `batch=500`."""
    backfill: str
    """Where a new subscription starts: `beginning`, an age such as `2d`, or a time."""


class SubscriptionOptions(DeliveryOptions, total=False):
    batch: int
    """Stores up to this many deliveries as one batch, from 2 to 1,000."""


class PeriodicOptions(TypedDict, total=False):
    name: str
    """Defaults to the name of the job kind."""
    time_zone: str
    priority: Literal["high", "normal", "low", "bulk"]
    catch_up: Literal["skip", "once", "all"]
    catch_up_max: int
    version: int


def check_batch(batch: object) -> None:
    if not isinstance(batch, int) or not 2 <= batch <= BATCH_MAX:
        raise invalid("batch", f"must be between 2 and {BATCH_MAX} events, got {batch!r}")


def declaration(name: str, options: Mapping[str, Any]) -> dict[str, Any]:
    """Arranges options as the engine reads them."""
    rest = {key: value for key, value in options.items() if value is not None}

    def take(*keys: str) -> dict[str, Any]:
        return {key: rest.pop(key) for key in keys if key in rest}

    policy = take("queue", "max_attempts", "priority", "backoff")
    if not isinstance(policy.get("backoff", ""), str):
        waits = (
            policy["backoff"] if isinstance(policy["backoff"], Sequence) else [policy["backoff"]]
        )
        policy["backoff"] = ",".join(f"{round(seconds('backoff', w) * 1000)}ms" for w in waits)
    if "timeout" in rest:
        policy["timeout_ms"] = round(seconds("timeout", rest.pop("timeout"), 0.001, DAY) * 1000)
    policy["lanes"] = take("in_order", "running_max", "rate")
    if "lanes" in rest:
        policy["lanes"]["by"] = rest.pop("lanes")
    if "discard_event" in rest:
        rest["discard_event"] = type_name(rest["discard_event"])
    return {"name": name, "policy": policy, **rest}


class Definition:
    def __init__(
        self,
        name: str,
        parse: Parser,
        schema: str,
        encode: Encode | None,
        parse_float: Callable[[str], object] = exact_float,
    ) -> None:
        self.name, self._parse, self._encode = name, parse, encode
        self._parse_float = parse_float
        self._recorder = Recorder(schema=schema, encode=encode)
        self._async_recorder = AsyncRecorder(schema=schema, encode=encode)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    def _checked(self, value: object, place: Literal["arguments", "data"]) -> object:
        """Refuses a payload that the handler could not parse, or would get as something else."""
        return checked_payload(self._parse, value, place, self._encode, self._parse_float)


class JobKind(Definition, Generic[T, R]):
    """A job kind and its handler, from `App.job`. Calling it calls the handler."""

    function: Callable[[Job[T]], R]
    _parse_output: Parser | None = None

    def __call__(self, job: Job[T]) -> R:
        return self.function(job)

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

    def status(self, connection: Connection, job_id: int, *, tenant: str = "") -> JobStatus | None:
        """Returns the state of a job of this kind and tenant, or None if there is no such job."""
        return self._recorder.job_status(connection, job_id, tenant=tenant, kind=self.name)

    def cancel(self, connection: Connection, job_id: int, *, tenant: str = "") -> Cancellation:
        """Cancels a job of this kind and tenant in the connection's transaction."""
        return self._recorder.cancel_job(connection, job_id, tenant=tenant, kind=self.name)

    async def status_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> JobStatus | None:
        return await self._async_recorder.job_status(
            connection, job_id, tenant=tenant, kind=self.name
        )

    async def cancel_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> Cancellation:
        return await self._async_recorder.cancel_job(
            connection, job_id, tenant=tenant, kind=self.name
        )

    def _output_parser(self) -> Parser:
        """Reads the handler's return type on first use, because only a parent needs it."""
        if self._parse_output is None:
            try:
                self._parse_output = parser(output_type(self.function))
            except InvalidError as error:
                hint = f"This is the return type of {self.name}. `model=object` gives plain JSON."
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
