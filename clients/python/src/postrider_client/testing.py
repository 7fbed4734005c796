"""Helpers for an application's tests, which use a real database and the real engine.

No worker runs in the background. The test says when handlers run and how much time passes, so it
never sleeps.

With pytest, name your app in the settings, as in `postrider_app = shop:app` in `pytest.ini`. The
package's plugin then creates a database on the server of `DATABASE_URL`, and points that variable
to it. Its fixture `postrider` is a `Testing` without the events and jobs of earlier tests.

```python
def test_an_unpaid_order_expires(postrider: Testing) -> None:
    with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
        place_order(connection, Order(id=1))
        assert postrider.recorded(connection, order_placed)[0].subject == "order:1"

    assert [run.name for run in postrider.run_due()] == ["receipts"]
    postrider.advance(timedelta(hours=1))
    assert [run.name for run in postrider.run_due()] == ["order.expire"]
```

- To use a migrated database of your own, set `postrider_create_database = false`.
- With pytest-django, the fixture uses Django's test database, and needs no settings.
- Without pytest, use `temporary_database` and `Testing` directly.
"""

import contextlib
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any, Literal, Protocol, overload, runtime_checkable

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


@dataclass(frozen=True, kw_only=True)
class EnqueuedJob[T]:
    """A job in the test's database, finished or not, as `Testing.enqueued` returns it."""

    id: int
    """The job's id, as in `Enqueued.id`."""
    kind: str
    """The name of the job's kind, such as `mail.receipt`."""
    arguments: T
    """The arguments, parsed as their type if `Testing.enqueued` got a `JobKind`, or else plain
    JSON.
    """
    tenant: str
    """The customer who owns the job, or an empty string."""
    key: str | None
    """The job's `JobOptions.key`, or None."""
    state: Literal["pending", "running", "completed", "discarded", "cancelled"]
    """Where the job stands; `JobStatus.state` explains the values."""
    due_at: datetime | None
    """When the job is due, or None once it has finished. `Testing.advance` moves this time back."""
    output: Any
    """What the handler has returned, as plain JSON, or None while the job has no output."""
    headers: Mapping[str, str] = field(default_factory=dict, compare=False)
    """The `JobOptions.headers` with which it was enqueued, and any that Postrider has added."""
    expires_at: datetime | None = field(default=None, compare=False)
    """The time by which the job must start, or None if it has no deadline or has finished."""


@dataclass(frozen=True)
class Run:
    """One call of a handler, as `Testing.run_due` returns it.

    The call of a batch handler gives one run for each delivery that was not held back.
    """

    name: str
    """The name of the job kind or subscription."""
    message: Job | Delivery
    """The job or delivery that the handler got."""
    output: Any
    """What the handler returned, before any conversion to JSON. It is None for a batch handler."""
    error: BaseException | None
    """What the handler raised, or None if it returned.

    It is a `Suspended` if the job sleeps or waits. If a step has failed and will be retried, it is
    the error of that step.
    """
    failed_steps: Mapping[str, BaseException] = field(default_factory=dict, compare=False)
    """What steps with their own attempts raised in this run, by the name of the step.

    It includes the failures that the handler caught as `StepFailed`.
    """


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
    """Creates a database with Postrider's schema, yields its URL, and then drops it.

    ```python
    with temporary_database() as url:
        app.database_url = url
        testing = Testing(app)
        testing.reset()
    ```

    Args:
        server_url: A URL of the server to create it on, whose user needs `CREATEDB`. The default is
            the variable `DATABASE_URL`.
        schema: The schema to install Postrider in. The default is the variable `POSTRIDER_SCHEMA`,
            or else `postrider`.

    Raises:
        EngineError: The program `postrider` is missing, or could not create the database.
    """
    with Program(App(schema=schema).schema, server_url).start("testing", "database") as process:
        assert process.stdout
        if not (url := process.stdout.readline().decode().strip()):
            raise failure(process.wait())
        yield url


class Testing:
    """Runs an app's handlers on demand, lets time pass, and shows what was recorded and enqueued.

    It works on the app's own database, and never on its fleet. So that it cannot delete real data,
    it changes only a database from `temporary_database`, or one that has the word `test` in its
    name. It needs the role that owns Postrider's schema.

    With pytest, the fixture `postrider` is one of these. Otherwise, call `reset` before each test.

    Args:
        app: The app whose handlers to run.
    """

    __test__ = False

    def __init__(self, app: App) -> None:
        self.app = app
        """The app whose handlers `run_due` runs."""

    def reset(self) -> None:
        """Deletes all events, jobs and schedules, and stores the app's declarations.

        It does not touch your own tables.

        Raises:
            EngineError: The database is not a test database, or a declaration is invalid.
        """
        self._program().run("testing", "clear")
        self.app._store(self._program(), migrate=False)

    def advance(self, time: Duration) -> None:
        """Lets time pass for the work that is waiting. Call `run_due` afterwards to run it.

        This covers delays, sleeps, waits, backoffs, rates, unique jobs, expiry, and the ticks of
        periodic jobs and schedules. It moves their stored times back, so your own clock and that of
        the database do not change.

        Args:
            time: How much time passes, up to ten years. A backoff varies by a tenth, so add that.

        Raises:
            InvalidError: The time is negative or too long.
            EngineError: The database is not a test database.
        """
        span = seconds("time", time, 0, 3650 * DAY)
        self._program().run("testing", "advance", f"{round(span * 1000)}ms")

    def run_due(self, *, raise_errors: bool = True) -> list[Run]:
        """Runs the due handlers in this process until none is left, and returns their runs.

        That includes the work that those handlers cause. Each queue runs one job at a time.
        **Commit first**, because the engine has connections of its own. Nothing is sent to brokers
        or webhook endpoints.

        To test a retry, keep the error from being raised, and let the backoff pass:

        ```python
        [run] = postrider.run_due(raise_errors=False)
        assert isinstance(run.error, ConnectionError)
        postrider.advance(60)
        postrider.run_due()
        ```

        Args:
            raise_errors: Whether to raise the first `Run.error` after all handlers have run. That
                includes the error of a child, and of a step that will be retried. `Snooze` and
                `Suspended` are never raised.

        Raises:
            EngineError: The engine could not start, or the handlers took over two minutes.
            InvalidError: In Django, the test has rows that it has not committed.
        """
        if isinstance(self.app, KnowsConnections):
            self.app._require_commit()

        # A thread of its own works whether or not this one has a running event loop.
        with ThreadPoolExecutor(1) as thread:
            running = self._run_due(raise_errors)
            return thread.submit(run_on_new_loop, running).result()

    async def run_due_async(self, *, raise_errors: bool = True) -> list[Run]:
        """Runs the due handlers until none is left, with async handlers on the caller's event loop.

        It has the arguments, result and errors of `run_due`.
        """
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
    def recorded[T](self, connection: Connection, of: EventType[T]) -> list[Event[T]]: ...
    @overload
    def recorded(self, connection: Connection, of: str | None = None) -> list[Event]: ...
    def recorded(self, connection: Connection, of: Any = None) -> list[Event]:
        """Returns the events that the connection sees, the oldest first.

        That includes those which its own transaction has not committed.

        Args:
            connection: The connection or session to read on.
            of: An `EventType` or its name, to get only events of that type. With an `EventType`,
                the payloads are parsed. By default you get all events, with plain JSON.
        """
        return self._events(drivers.run(connection, self._list("recorded")), of)

    @overload
    async def recorded_async[T](
        self, connection: AsyncConnection, of: EventType[T]
    ) -> list[Event[T]]: ...
    @overload
    async def recorded_async(
        self, connection: AsyncConnection, of: str | None = None
    ) -> list[Event]: ...
    async def recorded_async(self, connection: AsyncConnection, of: Any = None) -> list[Event]:
        """Returns the events that an asynchronous connection sees, as `recorded` does."""
        return self._events(await drivers.run_async(connection, self._list("recorded")), of)

    @overload
    def enqueued[T](self, connection: Connection, of: JobKind[T, Any]) -> list[EnqueuedJob[T]]: ...
    @overload
    def enqueued(self, connection: Connection, of: str | None = None) -> list[EnqueuedJob[Any]]: ...
    def enqueued(self, connection: Connection, of: Any = None) -> list[EnqueuedJob[Any]]:
        """Returns the enqueued jobs that the connection sees, the oldest first.

        That includes finished jobs, and those which its own transaction has not committed. It does
        not include deliveries of events.

        Args:
            connection: The connection or session to read on.
            of: A `JobKind` or its name, to get only jobs of that kind. With a `JobKind`, the
                arguments are parsed. By default you get all jobs, with plain JSON.
        """
        return self._jobs(drivers.run(connection, self._list("enqueued")), of)

    @overload
    async def enqueued_async[T](
        self, connection: AsyncConnection, of: JobKind[T, Any]
    ) -> list[EnqueuedJob[T]]: ...
    @overload
    async def enqueued_async(
        self, connection: AsyncConnection, of: str | None = None
    ) -> list[EnqueuedJob[Any]]: ...
    async def enqueued_async(
        self, connection: AsyncConnection, of: Any = None
    ) -> list[EnqueuedJob[Any]]:
        """Returns the jobs that an asynchronous connection sees, as `enqueued` does."""
        return self._jobs(await drivers.run_async(connection, self._list("enqueued")), of)

    def logged(self, connection: Connection, job_id: int, *, tenant: str = "") -> list[LogEntry]:
        """Returns the log of a job, with the entries of all its attempts so far.

        The list is empty if the job has logged nothing, or if the tenant has no job with this id.
        """
        entries: list[LogEntry] = []
        while page := drivers.run(connection, self._next_entries(entries, job_id, tenant)):
            entries += (to_log_entry(self.app._codec.loads(row)) for row in page)
        return entries

    async def logged_async(
        self, connection: AsyncConnection, job_id: int, *, tenant: str = ""
    ) -> list[LogEntry]:
        """Returns the log of a job, as `logged` does, on an asynchronous connection."""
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
