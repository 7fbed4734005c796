"""The jobs, deliveries and batches that handlers receive."""

import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Generic
from uuid import UUID, uuid4, uuid5

from .._base.errors import EngineError, invalid
from .._base.fleet import Database
from .._base.outcomes import STOPS, Interrupted, Suspended
from .._base.threads import LazyEvent
from .._recording.drivers import (
    AsyncConnection,
    Call,
    Connection,
    run_in_transaction,
    run_in_transaction_async,
)
from .._recording.event import Event, T, to_event
from .._steps import requests
from .._steps.child_methods import ChildMethods
from .._steps.job_log import Level
from .._steps.lease import Lease

BATCH_MAX = 1000

# What an app's handler is working on, in its thread or task and in those that inherit its context.
RUNNING: "ContextVar[Job | Delivery | None]" = ContextVar("postrider_job", default=None)


@dataclass(kw_only=True)
class Message(ChildMethods):
    """What a job and a delivery have in common."""

    attempt: int = 1
    """The number of this attempt, 1 for the first."""
    is_last_attempt: bool = field(default=False, repr=False, compare=False)
    """Whether a failure would discard the job. Always false for a delivery over HTTP.

    Once a handler has read it as true, that holds even if the run stores a new step.
    """
    interrupted: threading.Event = field(default_factory=LazyEvent, repr=False, compare=False)
    """Set when the handler must stop. It must then raise, because returning completes the job."""
    database: Database = field(default=Database(), repr=False, compare=False)
    """The database that holds the job. `complete` and steps need a connection to this one."""
    idempotency_key: str = field(default_factory=lambda: str(uuid4()), compare=False)
    """A UUID for other systems. It is the same on every attempt, and no other job has it."""
    first_version: int = field(default=1, repr=False, compare=False)
    """The version of the kind or subscription whose code began this job's steps."""
    # Arguments, so that a copy from `dataclasses.replace` does not run its steps unstored.
    _lease: Lease | None = field(default=None, repr=False, compare=False)
    _is_pulled: bool = field(default=False, repr=False, compare=False)
    _first_names: dict[str, str] = field(default_factory=dict, repr=False, compare=False)

    def __sentry_repr__(self) -> str:
        """Keeps the payload out of the variables that Sentry sends with a stack."""
        return f"<{type(self).__name__}, attempt {self.attempt}>"

    def step_idempotency_key(self, name: str) -> str:
        """Returns the idempotency key of the step with this name, for one of several calls."""
        requests.text("name", name)
        if not self.idempotency_key:
            raise EngineError("this job came without an idempotency key", hint="Upgrade postrider.")
        return str(uuid5(UUID(self.idempotency_key), self._first_names.get(name, name)))

    def rename_step(self, former: str, name: str) -> None:
        """Says that the step, wait or race `name` was called `former`.

        It keeps its result and its idempotency key. Call this before the step and before reading
        its key, and raise the version.
        """
        notice = requests.rename(former, name)
        self._first_names[name] = self._first_names.get(former, former)
        if lease := self._lease_for_steps():
            lease.channel.tell(notice)

    def drop_step(self, name: str) -> None:
        """Says that the code no longer has a step, or has rolled back its transaction on purpose.

        An open wait ends, and its children are cancelled.
        """
        notice = requests.drop(name)
        if lease := self._lease_for_steps():
            lease.channel.tell(notice)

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
        if lease.needs_check:
            # A coroutine may call this too, with a connection that blocks anyway.
            lease.channel.checked(lease.channel.exchange(requests.COMPLETE))

        run_in_transaction(connection, lease.completion(output))
        lease.is_used = True

    async def complete_async(self, connection: AsyncConnection, output: object = None) -> None:
        """Like `complete`, on an asynchronous connection."""
        lease = self._held_alone()
        if lease.needs_check:
            await lease.channel.ask_async(requests.COMPLETE)

        await run_in_transaction_async(connection, lease.completion(output))
        lease.is_used = True

    def report_progress(self, value: object) -> None:
        """Stores up to 1 KiB of JSON, for `Recorder.job_status` and operators."""
        if lease := self._lease_for_progress():
            lease.channel.ask(requests.progress(value, lease.codec))

    async def report_progress_async(self, value: object) -> None:
        """Like `report_progress`, in a coroutine."""
        if lease := self._lease_for_progress():
            await lease.channel.ask_async(requests.progress(value, lease.codec))

    def log(self, value: object) -> None:
        """Appends text or any JSON value to the job's log. It never blocks, and never fails.

        It does nothing in a batch handler, over HTTP, or for a job that a test has built.
        """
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

    def _new_step(self) -> "NewStep":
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

    def _tenant(self) -> str:
        return self.event.tenant


class Batch(Generic[T]):
    """The deliveries for one call of a batch handler. Returning completes all but the failed.

    If the subscription is `pipelined`, a key's deliveries are in order, and a failure holds back
    the later ones.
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
        """Without those whose payload does not fit its definition, and those they hold back."""
        self.subscription = self._first.subscription
        self.database = self._first.database
        """The database that holds all of its deliveries."""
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

        It is not completed, cannot fail, and comes again after that one. This happens only in a
        `pipelined` subscription.
        """
        if id(delivery) not in self._errors:
            raise invalid("delivery", "must be one of this batch's deliveries")
        return id(delivery) in self._held_back

    def raise_if_interrupted(self) -> None:
        """Ends a handler that runs in a thread, if it must stop."""
        self._first.raise_if_interrupted()

    def complete(self, connection: Connection) -> None:
        """Completes all but the failed and held-back deliveries, in the connection's transaction.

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
class Job(Message, Generic[T]):
    """An attempt to run an enqueued job."""

    id: int
    kind: str
    arguments: T
    tenant: str = ""
    key: str | None = None
    tick_at: datetime | None = None
    """The scheduled time, if a periodic job or a schedule enqueued this job."""
    enqueued_at: datetime | None = field(default=None, repr=False, compare=False)
    """When it was enqueued, by the database's clock. None for a job that a test has built."""
    headers: Mapping[str, str] = field(default_factory=dict, compare=False)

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
