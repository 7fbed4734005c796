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
    """How the jobs of a kind, or the deliveries of a subscription, are run and retried.

    These are keyword arguments of `App.job`, `App.subscription` and `App.forward`. They are stored
    in the database when a worker starts, or by `App.declare`, and then apply to all workers. The
    engine checks most values only then, and an invalid one raises `EngineError`.

    ```python
    @app.job("mail.send", queue="mail", max_attempts=5, timeout=30, rate="100/1m")
    def send_mail(job: Job[Mail]) -> None: ...
    ```
    """

    queue: str
    """The name of the queue that the jobs run in; `default` by default.

    The jobs of a queue share a worker's `RunOptions.concurrency`. Give slow jobs a queue of their
    own, so that they cannot take all slots. A queue needs no declaration.
    """
    max_attempts: int
    """How many attempts a job gets before it is discarded, from 1 to 1,000; 20 by default.

    The first attempt counts too, so 1 means no retry. A run that stores a step or begins to wait
    gives the job a full set of attempts again.
    """
    timeout: Duration
    """How long one attempt may take, from a millisecond to a day; 60 seconds by default.

    The handler is then interrupted: a coroutine is cancelled, and a thread must notice it with
    `Job.raise_if_interrupted`. In a strict app, each stored step restarts the timeout.
    """
    priority: Literal["high", "normal", "low", "bulk"]
    """Which due jobs of a queue start first; `normal` by default.

    The order is `high`, `normal`, `low`, `bulk`. So that no job waits for ever, every eighth claim
    prefers jobs that have been due for a minute.
    """
    backoff: str | Sequence[Duration]
    """The delays between attempts; `"2s..6h"` by default. Each delay varies by a tenth.

    - A range such as `"2s..6h"` begins with the first delay, and doubles it up to the second.
    - A list such as `[5, 60, timedelta(hours=1)]` or `"5s,1m,1h"` gives each delay in turn, and
      repeats the last.

    The units in a string are `ms`, `s`, `m`, `h` and `d`.
    """
    in_order: Literal["block", "park", "skip"]
    """Runs the jobs of each tenant and key one at a time and in order. By default there is no
    order.

    Different keys do not delay each other. An event's key is its subject, unless it has an
    `EventOptions.key`. A job's key is `JobOptions.key`, and the jobs without one count as one key.
    Jobs keep the order in which they were enqueued, so a delayed job blocks those behind it.

    The value says what happens when a job has used up its attempts or raises `Discard`:

    - `block`: The job is retried at the longest backoff. Its key waits until the job succeeds or is
      cancelled.
    - `park`: The job is discarded. Its key waits until an operator releases it with
      `postrider keys release`, or retries the job.
    - `skip`: The job is discarded, and its key goes on with the next job.

    ```python
    @app.subscription("ledger", account_moved, in_order="park")
    def book(delivery: Delivery[Move]) -> None: ...
    ```
    """
    lanes: Literal["key", "tenant", "subscription"]
    """Divides the jobs into lanes, to each of which `running_max` and `rate` apply.

    There is one lane for each key of a tenant, one for each tenant, or one for the whole
    subscription or job kind. The lane that has waited longest goes next, so one tenant's backlog
    barely delays another. By default there are no lanes. `in_order` implies `"key"`, and allows no
    other value.

    A lane runs one job at a time unless you raise `running_max`. Here each tenant runs five:

    ```python
    @app.job("export", lanes="tenant", running_max=5)
    def export(job: Job[Export]) -> None: ...
    ```
    """
    running_max: int
    """How many jobs of one lane run at once across all workers, from 1 to 1,000; 1 by default.

    It needs `lanes`. For one limit on all jobs of a kind, use `lanes="subscription"`. With
    `in_order`, it must be 1.
    """
    rate: str
    """How many jobs of one lane may start in a period, such as `"100/1s"`; no limit by default.

    The limit applies across all workers, and allows a burst of that many jobs. Without `lanes` or
    `in_order`, it applies to all jobs together. With `in_order`, it applies to each key.
    """
    discard_event: EventType[Any] | str
    """The type of an event to record when a job is discarded; none by default.

    Subscribe to it to compensate for work that has failed for good. The event commits with the
    discard, and has the job's tenant, key and payload. Its headers are `postrider-discarded-job`
    with the job's id, `postrider-discarded-from` with the kind or subscription, `postrider-reason`
    with `JobStatus.reason`, `postrider-error` with the error's first line, and those that name its
    steps, as for `cancel_event`.
    """
    cancel_event: EventType[Any] | str
    """The type of an event to record when a job is cancelled; none by default.

    A cancelled job does not run again, so undo its steps in a subscriber of this type. The event
    has the job's tenant, key and payload. Its headers are `postrider-cancelled-job` with the job's
    id, `postrider-cancelled-from` with the kind or subscription, `postrider-reason`, and
    `postrider-finished-steps` with a JSON array of step names. `postrider-unfinished-steps` has
    those that failed or were interrupted.
    """
    version: int
    """The version of this declaration; 1 by default. A lower one never overwrites a higher one.

    Raise it when you change the policy, so that an older worker cannot undo the change. Also raise
    it when you change the handler's steps. Once this workflow version has continued a job, workers
    with a lower version do not run that job. See `Job.first_version`.
    """
    completes_in_transaction: bool
    """Says that the handler calls `Job.complete` or `Delivery.complete`; false by default.

    It matters for a subscription with `SubscriptionOptions.batch`, whose deliveries then get a row
    each before the handler runs. Without it, the handlers' transactions compete for the batch's
    row, and can deadlock. Do not pass it to `App.forward`, which has no handler.
    """


class DeliveryOptions(Policy, total=False):
    """The options of a subscription, apart from `batch`, which a batch handler takes itself."""

    tenant: str
    """The only tenant whose events the subscription receives; by default, all tenants."""
    filter: str
    """A PostgreSQL JSON path that an event must pass, such as `$.data.amount > 100`; none by
    default.

    It can read `$.type`, `$.subject`, `$.key`, `$.tenant`, `$.occurred_at`, `$.data` and
    `$.headers`. An event passes if the first result is neither false nor null. If the path fails on
    an event, that event becomes a discarded delivery, which you can retry.
    """
    coalesce: bool
    """Whether to deliver only the latest of several events about a subject; false by default.

    It merges the events of one tenant and subject that the relay fans out together. Use it only for
    a handler that reads the current state, such as one that refreshes a cache.
    """
    pipelined: bool
    """Whether to keep each key's order and take many of its events at once; false by default.

    With `in_order` alone, each event waits until the outcome of the last is stored, which limits a
    key to about a hundred events a second. Pipelining removes that wait. In return, a crash can
    repeat several events of a key, in their order.

    Use it with `App.forward` and `App.batch_subscription`. It implies `in_order="block"` and
    `batch=500`, unless you set others.
    """
    backfill: str
    """Which past events the subscription gets when it is first stored; none by default.

    It is `"beginning"` for all that retention has kept, an age such as `"2d"`, or a time such as
    `"2027-01-31T06:00:00Z"`. It has no effect on a subscription that exists, so it can stay in the
    code.
    """


class SubscriptionOptions(DeliveryOptions, total=False):
    """The keyword arguments of `App.subscription`, `App.batch_subscription` and `App.forward`.

    They are those of a `Policy`, and some that select events and say how to deliver them.
    """

    batch: int
    """How many deliveries may share a row in the database, from 2 to 1,000; by default, none do.

    Batches cost the database less when events come in bursts, and no delivery waits for its batch
    to fill. The handler of `App.subscription` still gets one delivery at a time. It cannot be
    combined with `rate`, or with `lanes` that are not ordered.
    """


class PeriodicOptions(TypedDict, total=False):
    """The keyword arguments of `App.periodic`."""

    name: str
    """The periodic job's name, which its jobs get as their key; by default, that of the kind.

    Set it if one kind has several periodic jobs. It may have letters, digits, `.`, `_` and `-`.
    """
    time_zone: str
    """The IANA time zone of the cron expression, such as `Europe/Berlin`; `UTC` by default.

    If the hour and minute are numbers or lists, each time ticks once, also when the clocks change.
    Any other expression misses the times that are skipped, and ticks twice at repeated ones.
    """
    priority: Literal["high", "normal", "low", "bulk"]
    """The priority of the jobs; by default, the kind's `Policy.priority`."""
    catch_up: Literal["skip", "once", "all"]
    """Which of the ticks that were missed while no relay ran get a job; `once` by default.

    - `skip`: None that is over a minute late.
    - `once`: The latest.
    - `all`: Each of them, up to `catch_up_max`.
    """
    catch_up_max: int
    """How many missed ticks get a job under `catch_up="all"`, from 1 to 1,000; 100 by default."""
    version: int
    """The version of this declaration; 1 by default. A lower one never overwrites a higher one.

    Raise it with each change, so that an older worker cannot undo the change.
    """


class WatchOptions(TypedDict, total=False):
    """The keyword arguments of `App.watch`."""

    columns: Sequence[str]
    """The columns whose changes cause an event, besides the primary key.

    By default these are all but the virtual columns, including those that are added later.
    """
    include: Literal["none", "new", "old", "both"]
    """Which values of the row an event carries, in its fields `new` and `old`; `none` by default.
    """
    key: str
    """A template for the event's ordering key, such as `customer:{customer_id}`.

    By default the key is the event's subject.
    """
    tenant: str
    """A template for the event's tenant, such as `{shop_id}`; no tenant by default."""
    named_only: bool
    """Whether to examine only the updates that name a watched column; false by default.

    Other updates then cost nothing. It would miss the changes that `BEFORE` triggers make, so a
    table with such a trigger cannot use it.
    """
    tombstones: bool
    """Whether to mark deletions as tombstones, for a compacted topic.

    An update that changes a row's subject, key or tenant then first records a deletion under the
    old ones. By default a watch keeps what it has, and a new one has none.
    """


class TimerOptions(TypedDict, total=False):
    """The keyword arguments of `App.timer`."""

    before: Duration
    """How long before the column's time the job is due, up to ten years.

    Without `before` and `after`, the job is due at that time. A day counts as 24 hours.
    """
    after: Duration
    """How long after the column's time the job is due, up to ten years. It excludes `before`."""
    key: str
    """A template for the job's key, over columns that are NOT NULL.

    By default it has the table's name and the primary key, as in `appointments:{id}`.
    `JobKind.find` finds a row's job by this key.
    """
    tenant: str
    """A template for the job's tenant, such as `{clinic}`; none by default."""
    time_zone: str
    """The zone of a `timestamp` or `date` column, such as `Europe/Berlin`; UTC by default."""
    include_past: bool
    """Whether the rows that exist when the timer is set get a job if it is overdue; false by
    default.

    Without it, an existing row gets no job if both its time and its job's due time have passed. Set
    it if such rows are work that is still to do, such as carts to expire. A row that is written
    later gets a job without it. `expires_after` limits both.
    """
    expires_after: Duration
    """How long after its time a row can still get a run, from a second to ten years.

    It counts from the row's time, or from the job's due time if that is later. A row that is
    written with an older time gets no job, and a job that has not started by then expires. By
    default no time is too old.
    """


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

    for option in given.keys() & {"before", "after", "expires_after"}:
        shortest = 1 if option == "expires_after" else 0
        span = seconds(option, given[option], shortest, TIMER_OFFSET_MAX)
        given[option] = f"{round(span * 1000)}ms"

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
