"""Helpers for an application's tests. With pytest, the fixture `postrider` provides them."""

import contextlib
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any, Generic, Literal, Protocol, TypeVar, overload, runtime_checkable

from ._app.app import App
from ._app.program import Program, failure
from ._app.session import Session
from ._base.duration import DAY, Duration, seconds
from ._base.outcomes import Snooze, Suspended
from ._base.platform import run_on_new_loop
from ._handlers.call import Call
from ._handlers.following import LogEntry, to_log_entry
from ._handlers.kinds import JobKind
from ._handlers.messages import Delivery, Job
from ._recording import drivers
from ._recording.definitions import EventType
from ._recording.drivers import AsyncConnection, Connection
from ._recording.event import Event, to_event

__all__ = ["EnqueuedJob", "Run", "Testing", "temporary_database"]

T = TypeVar("T")


@dataclass(frozen=True, kw_only=True)
class EnqueuedJob(Generic[T]):
    id: int
    kind: str
    arguments: T
    tenant: str
    key: str | None
    state: Literal["pending", "running", "completed", "discarded", "cancelled"]
    due_at: datetime | None
    """None once the job has finished."""
    output: Any
    headers: Mapping[str, str] = field(default_factory=dict, compare=False)
    expires_at: datetime | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Run:
    """One call of a handler, or one delivery in the call of a batch handler, unless held back."""

    name: str
    """The job kind or subscription."""
    message: Job | Delivery
    output: Any
    error: BaseException | None
    """A `Suspended` if the job now sleeps or waits, or the error of a step that will be retried."""
    failed_steps: Mapping[str, BaseException] = field(default_factory=dict, compare=False)
    """What steps with their own attempts raised in this run, also if the handler went on."""


def _run_of(name: str, call: Call) -> Run:
    channel, error = call.message._held().opened, call.error
    if channel is None:
        return Run(name, call.message, call.output, error)

    if call.is_timed_out and channel.cut_steps:
        error = TimeoutError(f"the run timed out in step `{'`, `'.join(channel.cut_steps)}`")
        error.__cause__ = call.error

    failed_steps = {each.step: each.error for each in channel.failed_attempts}
    return Run(name, call.message, call.output, error, failed_steps)


@runtime_checkable
class KnowsConnections(Protocol):
    """An app that knows the test's connections, as Django's does."""

    def _require_commit(self) -> None: ...
    async def _require_commit_async(self) -> None: ...


@contextlib.contextmanager
def temporary_database(
    server_url: str | None = None, *, schema: str | None = None
) -> Iterator[str]:
    """Yields the URL of a new, migrated database on the server of DATABASE_URL, then drops it."""
    with Program(App(schema=schema).schema, server_url).start("testing", "database") as process:
        assert process.stdout
        if not (url := process.stdout.readline().decode().strip()):
            raise failure(process.wait())
        yield url


class Testing:
    """Tests an app in a database that has the word `test` in its name, and never in its fleet."""

    __test__ = False

    def __init__(self, app: App) -> None:
        self.app = app

    def reset(self) -> None:
        """Deletes all events and jobs, and stores the app's declarations."""
        self._program().run("testing", "clear")
        self.app._store(self._program(), migrate=False)

    def advance(self, time: Duration) -> None:
        """Lets time pass for delays, waits, backoffs, rates, unique keys, expiry and all ticks."""
        span = seconds("time", time, 0, 3650 * DAY)
        self._program().run("testing", "advance", f"{round(span * 1000)}ms")

    def run_due(self, *, raise_errors: bool = True) -> list[Run]:
        """Runs the due handlers in this process, and those that they cause, until none is left.

        Only committed events and jobs count. Then raises the first error of a handler.
        """
        if isinstance(self.app, KnowsConnections):
            self.app._require_commit()

        # A thread of its own works whether or not this one has a running event loop.
        with ThreadPoolExecutor(1) as thread:
            running = self._run_due(raise_errors)
            return thread.submit(run_on_new_loop, running).result()

    async def run_due_async(self, *, raise_errors: bool = True) -> list[Run]:
        """Like `run_due`, with async handlers on the caller's event loop."""
        if isinstance(self.app, KnowsConnections):
            await self.app._require_commit_async()
        return await self._run_due(raise_errors)

    async def _run_due(self, raise_errors: bool) -> list[Run]:
        runs: list[Run] = []

        def note(call: Call) -> None:
            message = call.message
            name = message.kind if isinstance(message, Job) else message.subscription
            if not call.batch:
                runs.append(_run_of(name, call))
                return
            for delivery, error in call.batch._results():
                runs.append(Run(name, delivery, None, call.error if error is None else error))

        work = self.app._work({"concurrency": 1, "migrate": False}, owns_process=False)
        flags = [*work.flags, "--until-idle"]
        await Session(replace(work, program=self._program(), flags=flags, on_end=note)).serve()
        for run in runs if raise_errors else []:
            if run.error and not isinstance(run.error, Snooze | Suspended):
                raise run.error
        return runs

    @overload
    def recorded(self, connection: Connection, of: EventType[T]) -> list[Event[T]]: ...
    @overload
    def recorded(self, connection: Connection, of: str | None = None) -> list[Event]: ...
    def recorded(self, connection: Connection, of: Any = None) -> list[Event]:
        """Returns the events that the connection sees, uncommitted ones too, or those of a type."""
        return self._events(drivers.run(connection, self._list("recorded")), of)

    @overload
    async def recorded_async(
        self, connection: AsyncConnection, of: EventType[T]
    ) -> list[Event[T]]: ...
    @overload
    async def recorded_async(
        self, connection: AsyncConnection, of: str | None = None
    ) -> list[Event]: ...
    async def recorded_async(self, connection: AsyncConnection, of: Any = None) -> list[Event]:
        """Like `recorded`, on an asynchronous connection."""
        return self._events(await drivers.run_async(connection, self._list("recorded")), of)

    @overload
    def enqueued(self, connection: Connection, of: JobKind[T, Any]) -> list[EnqueuedJob[T]]: ...
    @overload
    def enqueued(self, connection: Connection, of: str | None = None) -> list[EnqueuedJob[Any]]: ...
    def enqueued(self, connection: Connection, of: Any = None) -> list[EnqueuedJob[Any]]:
        """Returns the jobs that the connection sees, finished ones too, or those of a kind."""
        return self._jobs(drivers.run(connection, self._list("enqueued")), of)

    @overload
    async def enqueued_async(
        self, connection: AsyncConnection, of: JobKind[T, Any]
    ) -> list[EnqueuedJob[T]]: ...
    @overload
    async def enqueued_async(
        self, connection: AsyncConnection, of: str | None = None
    ) -> list[EnqueuedJob[Any]]: ...
    async def enqueued_async(
        self, connection: AsyncConnection, of: Any = None
    ) -> list[EnqueuedJob[Any]]:
        """Like `enqueued`, on an asynchronous connection."""
        return self._jobs(await drivers.run_async(connection, self._list("enqueued")), of)

    def logged(self, connection: Connection, job_id: int, *, tenant: str = "") -> list[LogEntry]:
        """Returns what a job has logged so far, in all its attempts."""
        entries: list[LogEntry] = []
        while page := drivers.run(connection, self._next_entries(entries, job_id, tenant)):
            entries += (to_log_entry(self.app._codec.loads(row)) for row in page)
        return entries

    async def logged_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> list[LogEntry]:
        """Like `logged`, on an asynchronous connection."""
        entries: list[LogEntry] = []
        while page := await drivers.run_async(
            connection, self._next_entries(entries, job_id, tenant)
        ):
            entries += (to_log_entry(self.app._codec.loads(row)) for row in page)
        return entries

    def _next_entries(self, earlier: list[LogEntry], job_id: int, tenant: str) -> drivers.Call:
        function = "job_log((input ->> 0)::bigint, (input ->> 1)::integer, input ->> 2)"
        rows = f"select to_json(r)::text from {drivers.quote(self.app.schema)}.{function} r"
        return drivers.Call(
            f"array({rows})", [job_id, earlier[-1].number if earlier else 0, tenant]
        )

    def _program(self) -> Program:
        return self.app._program().without_fleet()

    def _list(self, function: str) -> drivers.Call:
        # As text, so that numbers are read as for a handler.
        return drivers.Call(f"{drivers.quote(self.app.schema)}.{function}()::text")

    def _select(self, text: str, field: str, payload: str, of: Any) -> list[dict[str, Any]]:
        """Keeps the entries of a name or definition, and parses their payload with the latter."""
        entries = self.app._codec.loads(text)
        selected = [
            each for each in entries if of is None or each[field] == getattr(of, "name", of)
        ]
        for each in selected if hasattr(of, "_parse") else []:
            each[payload] = of._parse(each.get(payload), payload)
        return selected

    def _events(self, text: str, of: Any) -> list[Event]:
        return [to_event(each) for each in self._select(text, "type", "data", of)]

    def _jobs(self, text: str, of: Any) -> list[EnqueuedJob[Any]]:
        jobs = self._select(text, "kind", "arguments", of)
        for job in jobs:
            for name in job.keys() & {"due_at", "expires_at"}:
                job[name] = job[name] and datetime.fromisoformat(job[name])
        names = EnqueuedJob.__dataclass_fields__.keys()
        return [EnqueuedJob(**{name: job[name] for name in names & job.keys()}) for job in jobs]
