"""The jobs, deliveries and batches that handlers receive."""

import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any
from uuid import UUID, uuid4, uuid5

from .._base.errors import EngineError, invalid
from .._base.fleet import Database
from .._base.outcomes import STOPS, Interrupted, Suspended
from .._base.strict import warn_once
from .._base.threads import LazyEvent
from .._recording.drivers import (
    AsyncConnection,
    Call,
    Connection,
    run_in_transaction,
    run_in_transaction_async,
)
from .._recording.event import Event, to_event
from .._steps import requests
from .._steps.child_methods import ChildMethods
from .._steps.job_log import Level
from .._steps.lease import Lease

BATCH_MAX = 1000

# What an app's handler is working on, in its thread or task and in those that inherit its context.
RUNNING: ContextVar[Job | Delivery | None] = ContextVar("postrider_job", default=None)


@dataclass(kw_only=True)
class Message(ChildMethods):
    """What a job and a delivery have in common."""

    attempt: int = 1
    """The number of this attempt, 1 for the first. A snooze, sleep or wait uses no attempt."""
    is_last_attempt: bool = field(default=False, repr=False, compare=False)
    """Whether a failure of this attempt would discard the job.

    Storing a new step normally gives the job a full set of attempts again. After the handler has
    read this field as true, it does not, because the handler may already have undone its work.

    A process can die in the last attempt, so use `Policy.discard_event` for what must happen.
    """
    interrupted: threading.Event = field(default_factory=LazyEvent, repr=False, compare=False)
    """Is set when the handler must stop: after a timeout, a cancellation, a lost lease or a
    shutdown.

    A handler in a thread can pause with `interrupted.wait(seconds)` instead of `time.sleep`. Once
    this is set, the handler must raise, because returning completes the job. `raise_if_interrupted`
    does that.
    """
    database: Database = field(default=Database(), repr=False, compare=False)
    """The database that has the job, which matters with a `Fleet`.

    `complete` and `step` need a connection to this database. In a fleet, they refuse any other.
    """
    idempotency_key: str = field(default_factory=lambda: str(uuid4()), compare=False)
    """A UUID that is the same on every attempt, and that no other job or delivery has.

    A handler can run more than once. Give this key to another system, such as a payment provider,
    so that it can recognize the repeated call. For several calls, use `step_idempotency_key`.

    Each replay of an event has a key of its own, and a debounced job gets another key with each
    replacement of its arguments.
    """
    first_version: int = field(default=1, repr=False, compare=False)
    """The `Policy.version` of the code that began this job's steps.

    When you change a workflow, use it to keep the jobs that are under way on their old path:

    ```python
    if job.first_version >= 2:
        job.step("check fraud", check_fraud, job.arguments)
    ```
    """
    # Arguments, so that a copy from `dataclasses.replace` does not run its steps unstored.
    _lease: Lease | None = field(default=None, repr=False, compare=False)
    _is_pulled: bool = field(default=False, repr=False, compare=False)
    _first_names: dict[str, str] = field(default_factory=dict, repr=False, compare=False)

    def __sentry_repr__(self) -> str:
        """Keeps the payload out of the variables that Sentry sends with a stack."""
        return f"<{type(self).__name__}, attempt {self.attempt}>"

    def step_idempotency_key(self, name: str) -> str:
        """Returns a UUID that is the same on every attempt, and differs for each job and `name`.

        Use it when a handler makes several calls to other systems. The name is usually that of a
        step, but it need not be.

        ```python
        key = job.step_idempotency_key("charge")
        job.step("charge", charge, job.arguments, key)
        ```

        Raises:
            EngineError: The program `postrider` is too old to send idempotency keys.
        """
        requests.text("name", name)
        if not self.idempotency_key:
            raise EngineError("this job came without an idempotency key", hint="Upgrade postrider.")
        return str(uuid5(UUID(self.idempotency_key), self._first_names.get(name, name)))

    def rename_step(self, former: str, name: str) -> None:
        """Says that the step, sleep, wait, child or race `name` was called `former` in older code.

        A job that began under the former name keeps its result, its deadline and its idempotency
        key. Call this before the step, and before reading its key. Also raise `Policy.version`.

        ```python
        if job.first_version < 2:
            job.rename_step("charge", "charge card")
        job.step("charge card", charge, job.arguments)
        ```

        Raises:
            RuntimeError: This is a batch handler or a handler of a `Worker`, which have no steps.
        """
        notice = requests.rename(former, name)
        self._first_names[name] = self._first_names.get(former, former)
        if lease := self._lease_for_steps():
            lease.channel.tell(notice)

    def drop_step(self, name: str) -> None:
        """Says that the code no longer has a step which the job may have stored.

        Without this, a strict app holds a job whose handler skips a stored step. An open wait of
        this name ends, and its children are cancelled. Also raise `Policy.version`.

        Call it too if you roll back a step's transaction on purpose and go on. The next run then
        repeats the step.

        Raises:
            RuntimeError: This is a batch handler or a handler of a `Worker`, which have no steps.
        """
        notice = requests.drop(name)
        if lease := self._lease_for_steps():
            lease.channel.tell(notice)

    def raise_if_interrupted(self) -> None:
        """Raises `Interrupted` after a timeout, a cancellation, a lost lease or a shutdown.

        Python cannot end a thread, so a handler without `async` should call this between pieces of
        long work. A coroutine is cancelled instead, and does not need it.

        ```python
        for row in rows:
            job.raise_if_interrupted()
            export(row)
        ```
        """
        if self.interrupted.is_set():
            raise Interrupted

    def complete(self, connection: Connection, output: object = None) -> None:
        """Completes the job in the connection's transaction, so that its writes happen exactly
        once.

        The writes and the completion commit together or not at all. Call this last in the
        transaction, and commit before the handler returns. No step or progress report may come
        later. Declare the handler with `Policy.completes_in_transaction`.

        ```python
        @app.subscription("ledger", order_placed, completes_in_transaction=True)
        def book(delivery: Delivery[Order]) -> None:
            with Session(engine) as session, session.begin():
                session.add(Entry(amount=delivery.event.data.amount))
                delivery.complete(session)
        ```

        Args:
            connection: A connection or session with an open transaction, in the job's database.
            output: The job's output; none by default. Another value that the handler returns
                afterwards comes too late, and is dropped with a warning.

        Raises:
            StaleError: The job has gone to another worker (`PR005`). The transaction cannot commit.
            InvalidError: The connection is not in a transaction, or leads to another database of
                the fleet.
            TooLargeError: The output exceeds the limit, by default 256 KiB (`PR003`).
            RuntimeError: No `App` runs this job, as in a `Worker` or a unit test, or the delivery
                is part of a `Batch`.
        """
        lease = self._held_alone()
        if lease.needs_check:
            # A coroutine may call this too, with a connection that blocks anyway.
            lease.channel.checked(lease.channel.exchange(requests.COMPLETE))

        run_in_transaction(connection, lease.completion(output))
        lease.is_used = True

    async def complete_async(self, connection: AsyncConnection, output: object = None) -> None:
        """Completes the job in the transaction of an asynchronous connection.

        It has the rules, arguments and errors of `complete`.
        """
        lease = self._held_alone()
        if lease.needs_check:
            await lease.channel.ask_async(requests.COMPLETE)

        await run_in_transaction_async(connection, lease.completion(output))
        lease.is_used = True

    def report_progress(self, value: object) -> None:
        """Stores a value that says how far the job is, in place of the last one.

        Your application reads it from `JobStatus.progress`, and operators see it too. The call
        waits until the engine has stored the value, outside any transaction of yours.

        Args:
            value: Up to 1 KiB of JSON, such as `{"percent": 50}`.

        Raises:
            StepError: The engine refused the value, or could not store it.
            RuntimeError: It follows `complete`, is called on an event loop, or is called in a batch
                handler or a handler of a `Worker`.
        """
        if lease := self._lease_for_progress():
            lease.channel.ask(requests.progress(value, lease.codec))

    async def report_progress_async(self, value: object) -> None:
        """Stores a value that says how far the job is. It is `report_progress` for a coroutine."""
        if lease := self._lease_for_progress():
            await lease.channel.ask_async(requests.progress(value, lease.codec))

    def log(self, value: object) -> None:
        """Appends text or any JSON value to the job's log. It never blocks, and never fails.

        Your application reads a job's log with `JobKind.follow`, and operators with
        `postrider jobs log`. Only operators can read the log of a delivery.

        A log takes 10,000 entries and, by default, 1 MiB. One entry may have the database's
        `data_bytes_max`, by default 256 KiB, but never over 1 MiB. A value that does not fit, or
        cannot be stored as JSON, is dropped and counted in `LogEntry.dropped`.

        A batch handler and a `Worker` have no log, so there it warns once and stores nothing. It
        does nothing for a job that a test has built.
        """
        if self._is_pulled:
            warn_once("`log` stores nothing in a `Worker` over HTTP: use `logging`, or an `App`")
        elif self._lease and isinstance(self, Delivery) and self.batch:
            warn_once("`log` stores nothing in a batch handler: use `logging`, or `subscription`")
        else:
            self._append_to_log(value, None)

    def _append_to_log(self, value: object, level: Level | None) -> None:
        if self._lease and not (isinstance(self, Delivery) and self.batch):
            self._lease.log(value, level)

    def _lease_for_steps(self) -> Lease | None:
        """Returns None for a message that a test has built."""
        if self._is_pulled:
            raise RuntimeError("a `Worker` over HTTP has no steps or progress: use an `App`")
        if isinstance(self, Delivery) and self.batch:
            raise RuntimeError("a batch handler has no steps or progress: use `subscription`")
        return self._lease

    def _lease_for_progress(self) -> Lease | None:
        # The engine would wait for the handler's transaction, and the handler for the engine.
        if self._lease and self._lease.is_used:
            raise RuntimeError("the job is completed: report progress before `complete`")
        return self._lease_for_steps()

    def _new_step(self) -> NewStep:
        return NewStep(self)

    def _held_alone(self) -> Lease:
        if isinstance(self, Delivery) and self.batch:
            raise RuntimeError("this delivery is part of a batch: use the batch's `complete`")

        lease = self._held()
        if lease.opened and lease.opened.is_suspended:
            raise Suspended
        if lease.opened and lease.opened.flow.mistake:
            raise lease.opened.flow.mistake
        if lease.is_cut:
            raise Interrupted
        return lease

    def _held(self) -> Lease:
        if self._lease is None:
            raise RuntimeError("only a job that an `App` runs can be completed; use the inbox")
        return self._lease


class NewStep:
    """Surrounds a step or wait, and notes if an interruption stops it."""

    __slots__ = ("_message",)

    def __init__(self, message: Message) -> None:
        self._message = message

    def __enter__(self) -> Lease | None:
        if self._message.interrupted.is_set():
            self._note_cut()
            raise Interrupted
        return self._message._lease_for_steps()

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        if isinstance(error, STOPS) and self._message.interrupted.is_set():
            self._note_cut()

    def _note_cut(self) -> None:
        if lease := self._message._lease:
            lease.is_cut = True


class LastAttempt:
    """Notes a read of `is_last_attempt`: the handler may compensate, so no attempt may follow."""

    def __get__(self, message: Message | None, _: object = None) -> bool:
        if message is None:
            return False

        if lease := message._lease:
            if lease.opened and lease.opened.expects_another_run():
                return False
            lease.can_renew = False
        return bool(message.__dict__["is_last_attempt"])

    def __set__(self, message: Message, value: bool) -> None:
        message.__dict__["is_last_attempt"] = value


# After the class is made, so that the field keeps its type and its default.
Message.is_last_attempt = LastAttempt()  # type: ignore[assignment]


@dataclass(kw_only=True)
class Delivery[T = Any](Message):
    """What the handler of a subscription gets: one attempt to deliver an event.

    Annotate the parameter as `Delivery[T]`, where `T` is the type of the payload. A delivery is a
    job too, so it has the same methods as a `Job`, including steps and waits.

    In a unit test, build one around an `Event`, as in `Delivery(event=event)`. Its steps then
    behave as `Job` describes.
    """

    event: Event[T]
    """The event to handle. Its payload is in `Event.data`."""
    is_replay: bool = False
    """Whether an operator has sent the event again, by a replay or a manual redelivery."""
    replay_id: int | None = None
    """The id of the replay that sent the event, or None. `Inbox.first_time` takes it as `replay`.
    """
    subscription: str = field(default="", compare=False)
    """The name of the subscription, for example for a hook that serves many handlers."""
    batch: Batch[T] | None = field(default=None, init=False, repr=False, compare=False)
    """The batch that contains this delivery if a batch handler gets it, and otherwise None."""
    _job_id: int | None = field(default=None, repr=False, compare=False)

    def _tenant(self) -> str:
        return self.event.tenant


class Batch[T = Any]:
    """What the handler of `App.batch_subscription` gets: the deliveries of one call.

    | The handler | Effect |
    |---|---|
    | calls `fail` | That one delivery is retried alone, snoozed or discarded |
    | returns | All other deliveries are completed, without outputs |
    | raises `Snooze` | All other deliveries are postponed |
    | raises another error, or times out | Each runs again alone, without using an attempt |

    A call with a single delivery fails as an ordinary handler does.

    A loop over the batch gives its deliveries in order. It skips those that a failure holds back,
    also if that failure comes during the loop.

    ```python
    @app.batch_subscription("ledger", account_moved, pipelined=True)
    def book(batch: Batch[Move]) -> None:
        with psycopg.connect(DATABASE_URL) as connection:
            for delivery in batch:
                if not add_entry(connection, delivery.event):
                    batch.fail(delivery, Retry("the account is locked"))
            batch.complete(connection)
    ```

    In a unit test, build one yourself, call the handler, and read `failures`.

    Args:
        deliveries: At least one delivery.
        pipelined: Whether a failure holds back the later deliveries of its key, as in a
            subscription with `SubscriptionOptions.pipelined`.

    Raises:
        InvalidError: `deliveries` is empty.
    """

    def __init__(self, deliveries: Iterable[Delivery[T]], *, pipelined: bool = False) -> None:
        self._all = tuple(deliveries)
        if not self._all:
            raise invalid("deliveries", "a batch needs at least one")
        self._first = self._all[0]
        # By identity, because a replay can make two deliveries equal.
        self._errors: dict[int, Exception | None] = dict.fromkeys(map(id, self._all))
        self._held_back: set[int] = set()
        self._is_pipelined = pipelined
        self.deliveries: Sequence[Delivery[T]] = self._all
        """The deliveries to handle. In a pipelined subscription, those of a key are in order.

        A delivery whose payload does not fit its type has already failed, and is left out. So are
        those that it holds back. Those that `fail` holds back stay here, so loop over the batch
        itself if you call that.
        """
        self.subscription = self._first.subscription
        """The name of the subscription that all of the deliveries belong to."""
        self.database = self._first.database
        """The database that has all of the deliveries, which matters with a `Fleet`."""
        self.interrupted = self._first.interrupted
        """Is set when the handler must stop. It must then raise; see `raise_if_interrupted`."""
        for delivery in self._all:
            delivery.batch, delivery.interrupted = self, self.interrupted

    def __iter__(self) -> Iterator[Delivery[T]]:
        """Yields each delivery that is not held back when its turn comes."""
        return (each for each in self.deliveries if not self.is_held_back(each))

    @property
    def failures(self) -> list[tuple[Delivery[T], Exception]]:
        """The deliveries that have failed so far, each with its error, for hooks and tests."""
        return [(each, error) for each, error in self._results() if error is not None]

    def fail(self, delivery: Delivery[T], error: Exception) -> None:
        """Ends one delivery as if its own handler had raised `error`, while the others go on.

        In a pipelined subscription, this holds back the later deliveries of its key. It does
        nothing for a delivery that is itself held back.

        Args:
            delivery: One of this batch's `deliveries`.
            error: Any exception, which causes a retry, or a `Retry`, `Snooze` or `Discard`.

        Raises:
            InvalidError: `error` is no exception, or the delivery is not of this batch.
            RuntimeError: `complete` has already completed the delivery.
        """
        if not isinstance(error, Exception):
            raise invalid("error", 'must be an exception, such as Retry("reason")')
        if self.is_held_back(delivery):
            return

        lease = self._first._lease
        if lease and lease.is_used and self._errors[id(delivery)] is None:
            raise RuntimeError("this delivery is completed: call `fail` before `complete`")

        self._errors[id(delivery)] = error
        if self._is_pipelined:
            self._held_back.update(map(id, self._followers(delivery)))

    def is_held_back(self, delivery: Delivery[T]) -> bool:
        """Returns whether to skip a delivery, because an earlier one of its key has failed.

        Such a delivery is not completed, and comes again after the failed one. This happens only
        with `SubscriptionOptions.pipelined`. A loop over the batch skips such deliveries by itself.

        Raises:
            InvalidError: The delivery is not of this batch.
        """
        if id(delivery) not in self._errors:
            raise invalid("delivery", "must be one of this batch's deliveries")
        return id(delivery) in self._held_back

    def raise_if_interrupted(self) -> None:
        """Raises `Interrupted` if the handler must stop, as after a timeout or at a shutdown.

        A handler without `async` should call this between pieces of long work.
        """
        self._first.raise_if_interrupted()

    def complete(self, connection: Connection) -> None:
        """Completes the deliveries in the connection's transaction, so its writes happen exactly
        once.

        It leaves out the failed and the held-back deliveries. Call it last, after any `fail`, and
        commit before the handler returns.

        Raises:
            StaleError: The lease was lost, so another worker may have the deliveries (`PR005`). The
                transaction cannot commit.
            InvalidError: The connection is not in a transaction, or leads to another database of
                the fleet.
            RuntimeError: No `App` runs this batch, as in a `Worker` or a unit test.
        """
        run_in_transaction(connection, self._completion())
        self._first._held().is_used = True

    async def complete_async(self, connection: AsyncConnection) -> None:
        """Completes the deliveries in the transaction of an asynchronous connection.

        It has the rules and errors of `complete`.
        """
        await run_in_transaction_async(connection, self._completion())
        self._first._held().is_used = True

    def _results(self) -> Iterable[tuple[Delivery[T], Exception | None]]:
        """Leaves out the held-back deliveries, which have no result."""
        results = zip(self._all, self._errors.values(), strict=True)
        return [(each, error) for each, error in results if id(each) not in self._held_back]

    def _followers(self, delivery: Delivery[T]) -> list[Delivery[T]]:
        """Returns the later deliveries with the same tenant and key."""
        tenant, key = delivery.event.tenant, delivery.event.key
        later = self._all[list(self._errors).index(id(delivery)) + 1 :]
        return [each for each in later if each.event.key == key and each.event.tenant == tenant]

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
class Job[T = Any](Message):
    """What the handler of a job kind gets: one attempt to run an enqueued job.

    Annotate the parameter as `Job[T]`, where `T` is the type of the `arguments`.

    With `step`, `sleep`, `wait_for_event`, `wait_until`, `call`, `map` and `race`, a handler
    becomes a workflow. After a failure or a wait it runs again from its first line, and finished
    steps return their stored results at once. In a coroutine, use the methods that end in `_async`;
    the others raise `RuntimeError` there.

    In a unit test, build a job yourself and call the handler with it:

    ```python
    send_receipt(Job(id=1, kind="mail.receipt", arguments=Receipt(order_id=42)))
    ```

    Such a job needs no database. It runs each step, check and child once, without savepoints. Its
    sleeps return at once, `wait_for_event` returns None, and the first branch wins a race. Its
    idempotency key is random, and `complete` raises `RuntimeError`.
    """

    id: int
    """The job's id, as in `Enqueued.id`. In a fleet, it is unique only within its database."""
    kind: str
    """The name of the job's kind, such as `mail.receipt`."""
    arguments: T
    """What the job was enqueued with, parsed as `T`. Without a type, it is plain JSON."""
    tenant: str = ""
    """The customer who owns the job, or an empty string."""
    key: str | None = None
    """The job's `JobOptions.key`, or None.

    A periodic job gives its jobs its name as their key, and a schedule or a timer its key.
    """
    tick_at: datetime | None = None
    """The time of the tick if a periodic job or a schedule enqueued this job, and otherwise None.

    Use it instead of the current time to tell which period the job is for.
    """
    enqueued_at: datetime | None = field(default=None, repr=False, compare=False)
    """When the job was enqueued, by the database's clock. Use it to give up on old work.

    It is None for a job that a test has built.
    """
    headers: Mapping[str, str] = field(default_factory=dict, compare=False)
    """The `JobOptions.headers` with which it was enqueued, and any that Postrider has added."""

    def _tenant(self) -> str:
        return self.tenant


def check_batch(batch: object) -> None:
    if not isinstance(batch, int) or not 2 <= batch <= BATCH_MAX:
        raise invalid("batch", f"must be between 2 and {BATCH_MAX} events, got {batch!r}")


def to_delivery(fields: dict[str, Any]) -> Delivery:
    return Delivery(
        attempt=fields["attempt"],
        is_last_attempt=fields.get("is_last_attempt", False),
        idempotency_key=fields.get("idempotency_key", ""),
        event=to_event(fields["event"]),
        is_replay=fields["is_replay"],
        replay_id=fields.get("replay_id"),
        subscription=fields["subscription"],
        _job_id=fields.get("job_id", fields.get("id")),
    )


def to_job(fields: dict[str, Any]) -> Job:
    enqueued_at = fields.get("enqueued_at")
    return Job(
        attempt=fields["attempt"],
        is_last_attempt=fields.get("is_last_attempt", False),
        idempotency_key=fields.get("idempotency_key", ""),
        headers=fields.get("headers", {}),
        id=fields.get("job_id", fields["id"]),
        kind=fields["kind"],
        arguments=fields["arguments"],
        tenant=fields["tenant"],
        key=fields["key"],
        tick_at=fields["tick_at"] and datetime.fromisoformat(fields["tick_at"]),
        enqueued_at=datetime.fromisoformat(enqueued_at) if enqueued_at else None,
    )
