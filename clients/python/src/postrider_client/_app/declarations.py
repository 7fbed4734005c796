"""The options of what an app declares, and how the engine gets them."""

from collections.abc import Mapping, Sequence
from typing import Any, Literal, TypedDict

from .._base.duration import DAY, Duration, seconds
from .._base.errors import invalid, reject_unknown
from .._handlers.kinds import JobKind
from .._recording.definitions import EventType
from .._recording.recorder import type_name

TIMER_OFFSET_MAX = 3650 * DAY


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
    discard_event: EventType[Any] | str
    """The type of an event to record when a job is discarded, with the job's payload."""
    cancel_event: EventType[Any] | str
    """The same for a cancelled job. The event's headers name its finished steps."""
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


class WatchOptions(TypedDict, total=False):
    columns: Sequence[str]
    """The columns whose changes are recorded; all by default."""
    include: Literal["none", "new", "old", "both"]
    """Which values an event carries."""
    key: str
    """The ordering key, a template like the subject, which is its default."""
    tenant: str
    """A template for the tenant."""
    named_only: bool
    """Spares updates that name no watched column."""


class TimerOptions(TypedDict, total=False):
    before: Duration
    """How long before the column's time the job is due, up to ten years; by default, at it."""
    after: Duration
    """How long after that time the job is due, up to ten years. Not together with `before`."""
    key: str
    """The job's key, a template over NOT NULL columns; by default like `appointments:{id}`."""
    tenant: str
    """A template for the job's tenant, such as `{clinic}`; none by default."""
    time_zone: str
    """The zone of a `timestamp` or `date` column, such as `Europe/Berlin`; UTC by default."""
    include_past: bool
    """Whether existing rows get a job if their time and due time have passed; false by default."""


def watch_of(
    table: str, type: EventType[Any] | str, subject: str, options: WatchOptions
) -> dict[str, object]:
    reject_unknown(options, WatchOptions)
    if isinstance(options.get("columns"), str):
        raise invalid("columns", 'must be a list, such as ["state"]')

    given = {key: value for key, value in options.items() if value is not None}
    return {"table": table, "type": type_name(type), "subject": subject, **given}


def timer_of(kind: object, table: str, column: str, options: TimerOptions) -> dict[str, object]:
    reject_unknown(options, TimerOptions)
    if not isinstance(kind, JobKind):
        raise invalid("kind", "must be a handler with @app.job, as in app.timer(remind, …)")

    given: dict[str, Any] = {key: value for key, value in options.items() if value is not None}
    if "before" in given and "after" in given:
        raise invalid("after", "cannot be combined with `before`")
    for offset in given.keys() & {"before", "after"}:
        given[offset] = f"{round(seconds(offset, given[offset], 0, TIMER_OFFSET_MAX) * 1000)}ms"
    return {"kind": kind.name, "table": table, "column": column, **given}


def subscription_to(
    name: str, types: Sequence[EventType[Any] | str], options: Mapping[str, Any]
) -> dict[str, Any]:
    if not types:
        raise invalid("types", f"{name} needs an event type, or a glob such as 'order.*'")
    globs = [each if isinstance(each, str) else each.name for each in types]
    return {**declaration(name, options), "globs": globs}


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
    for option in rest.keys() & {"discard_event", "cancel_event"}:
        rest[option] = type_name(rest[option])
    return {"name": name, "policy": policy, **rest}


def named(name: object) -> str:
    if not isinstance(name, str):
        raise invalid("name", 'must come first, as in @app.job("mail.receipt")')
    return name
