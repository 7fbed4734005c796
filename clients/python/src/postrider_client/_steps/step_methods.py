"""The methods with which a job or delivery runs steps, sleeps and waits."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from datetime import datetime
from typing import Any, overload

from .._base.duration import Duration
from .._base.errors import InvalidError, invalid
from .._recording.definitions import EventType
from .._recording.drivers import AsyncConnection, Connection
from .._recording.event import Event, to_event
from .._recording.recorder import type_name
from . import requests, waits
from .lease import Lease
from .race import Race, Winner
from .step import Step
from .work import StepWork

Types = EventType[Any] | str | Sequence[EventType[Any] | str]


class StepMethods:
    def raise_if_interrupted(self) -> None:
        raise NotImplementedError

    def _new_step(self) -> AbstractContextManager[Lease | None]:
        raise NotImplementedError

    @overload
    def step[R](
        self,
        name: str,
        function: Callable[[], object],
        *,
        connection: Connection | None = ...,
        model: type[R],
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[], object],
        *,
        connection: Connection | None = ...,
        model: Any = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> Any: ...
    @overload
    def step[*As, R](
        self,
        name: str,
        function: Callable[[*As], R],
        *arguments: *As,
        connection: Connection | None = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    @overload
    def step[*As, R](
        self,
        name: str,
        function: Callable[[*As], object],
        *arguments: *As,
        connection: Connection | None = ...,
        model: type[R],
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    def step(  # type: ignore[misc]  # mypy cannot match `*As` with `Any`.
        self,
        name: str,
        function: Callable[..., object],
        *arguments: Any,
        connection: Connection | None = None,
        model: Any = Any,
        max_attempts: int | None = None,
        timeout: Duration | None = None,
    ) -> Any:
        """Calls `function` and stores its result, or returns the result that an earlier run stored.

        ```python
        @app.job("order.fulfil")
        def fulfil(job: Job[int]) -> None:
            key = job.step_idempotency_key("charge")
            payment = job.step("charge", charge, job.arguments, key)
            job.step("ship", ship, job.arguments, payment.id)  # A retry does not charge again.
        ```

        A step runs at least once, because the process can die before the result is stored. So give
        other systems `step_idempotency_key`. If the function raises, you get its error, nothing is
        stored, and the next run repeats the step. Keep sleeps, waits and children out of the
        function.

        **The result passes through JSON**, also on the first run. It is read as `model`, or else as
        the return type that the function declares. An app that is not strict uses that return type
        only if you pass `arguments`. A lambda declares nothing, and gives plain JSON. Type checkers
        know the result if you pass `arguments` or a `model`.

        **With a `connection`**, the result is stored in its transaction, so the function's writes
        happen exactly once. Commit right after the step. After a rollback the step counts as not
        done, and in a strict app the attempt fails.

        ```python
        with Session(engine) as session, session.begin():
            job.step("refund", lambda: session.add(Refund(order=42)), connection=session)
        ```

        **With `max_attempts` or `timeout`**, the step has attempts of its own. A failure then
        suspends the job until the kind's backoff has passed, and the last failure raises
        `StepFailed`. Such a step runs in a savepoint of its `connection`, so a failure undoes only
        its own writes. Use that connection for nothing else meanwhile.

        Args:
            name: Identifies the step within the job, in up to 255 bytes. In a loop, add the item to
                it, as in `ship:7`. A job can have 1,000 steps, including its sleeps and waits.
            function: The work. It must not be `async`; see `step_async`.
            *arguments: Positional arguments for the function. They are not stored.
            connection: A connection or session with an open transaction, in the job's database. By
                default the engine stores the result on its own connection.
            model: The type to read the result as. `object` gives plain JSON.
            max_attempts: The step's own attempts, from 1 to 1,000. If only `timeout` is given, it
                has as many as the kind.
            timeout: The time for each of the step's own attempts, up to a day. If only
                `max_attempts` is given, it is the kind's. The job's timeout pauses meanwhile.

        Raises:
            StepFailed: The step has used up its own attempts.
            Suspended: The step has failed, and has attempts of its own left.
            Discard: The result cannot be stored, because it is not JSON, does not fit its type, or
                exceeds the limit, by default 256 KiB. A retry would only repeat the work.
            Interrupted: The handler was interrupted, so no further step begins.
            StepError: The engine refused the step, for example because this run has used its name.
            StaleError: With a `connection`, the job has gone to another worker (`PR005`).
            InvalidError: An argument is invalid, the connection is not in a transaction, or a
                stored result does not fit its type.
            RuntimeError: It is called on an event loop, in a batch handler, or in a `Worker`.
        """
        with self._new_step() as lease:
            work = StepWork(lease, name, checked_function("function", function), model, arguments)
            step = Step(lease, work, self.raise_if_interrupted, max_attempts, timeout)
            return step.run(connection)

    @overload
    async def step_async[R](
        self,
        name: str,
        function: Callable[[], object],
        *,
        connection: AsyncConnection | None = ...,
        model: type[R],
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    @overload
    async def step_async(
        self,
        name: str,
        function: Callable[[], object],
        *,
        connection: AsyncConnection | None = ...,
        model: Any = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> Any: ...
    @overload
    async def step_async[*As, R](
        self,
        name: str,
        function: Callable[[*As], Awaitable[R]],
        *arguments: *As,
        connection: AsyncConnection | None = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    @overload
    async def step_async[*As, R](
        self,
        name: str,
        function: Callable[[*As], R],
        *arguments: *As,
        connection: AsyncConnection | None = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    @overload
    async def step_async[*As, R](
        self,
        name: str,
        function: Callable[[*As], object],
        *arguments: *As,
        connection: AsyncConnection | None = ...,
        model: type[R],
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    async def step_async(  # type: ignore[misc]
        self,
        name: str,
        function: Callable[..., object],
        *arguments: Any,
        connection: AsyncConnection | None = None,
        model: Any = Any,
        max_attempts: int | None = None,
        timeout: Duration | None = None,
    ) -> Any:
        """Calls `function` and stores its result, or returns the result that an earlier run stored.

        It is `step` for a coroutine, with the same arguments and errors. The function is called on
        the event loop, and what it returns is awaited if it is awaitable. Several steps can run
        side by side:

        ```python
        flight, hotel = await asyncio.gather(
            job.step_async("flight", book_flight, job.arguments),
            job.step_async("hotel", book_hotel, job.arguments),
        )
        ```
        """
        with self._new_step() as lease:
            work = StepWork(lease, name, checked_function("function", function), model, arguments)
            step = Step(lease, work, self.raise_if_interrupted, max_attempts, timeout)
            return await step.run_async(connection)

    def sleep(self, name: str, duration: Duration) -> None:
        """Pauses the job for a time, during which it needs no worker, slot or connection.

        The first call sets the deadline and raises `Suspended`. After the deadline, the handler
        runs again from its first line, and this call returns at once. It uses no attempt. Commit
        first, because the exception rolls back an open transaction.

        ```python
        job.step("welcome", send_welcome, job.arguments)
        job.sleep("pause", timedelta(days=3))
        job.step("tips", send_tips, job.arguments)
        ```

        Args:
            name: Identifies the sleep among the job's steps.
            duration: Up to a year. A negative one counts as zero, so `date - datetime.now(UTC)`
                sleeps until a date.

        Raises:
            Suspended: The deadline has not passed. Let it end the handler.
            InvalidError: The duration is longer than a year.
            StepError: The engine refused the sleep, for example because a step has its name.
        """
        self._wait(name, requests.sleep(name, duration))

    async def sleep_async(self, name: str, duration: Duration) -> None:
        """Pauses the job for a time, during which it needs no worker, slot or connection.

        It is `sleep` for a coroutine, with the same arguments and errors.
        """
        await self._wait_async(name, requests.sleep(name, duration))

    @overload
    def wait_for_event[R](
        self,
        name: str,
        type: EventType[R],
        subject: str,
        *,
        timeout: Duration,
        since: datetime | None = ...,
        filter: str | None = ...,
        without_tenant: bool = ...,
    ) -> Event[R] | None: ...
    @overload
    def wait_for_event(
        self,
        name: str,
        type: str | Sequence[EventType[Any] | str],
        subject: str,
        *,
        timeout: Duration,
        since: datetime | None = ...,
        filter: str | None = ...,
        without_tenant: bool = ...,
    ) -> Event | None: ...
    def wait_for_event(
        self,
        name: str,
        type: Types,
        subject: str,
        *,
        timeout: Duration,
        since: datetime | None = None,
        filter: str | None = None,
        without_tenant: bool = False,
    ) -> Event | None:
        """Waits for an event about a subject, and returns it, or None after the timeout.

        It returns the oldest such event of the job's tenant that the job has not had yet. **An
        event from before the call counts too**, unless `since` excludes it. So you cannot miss a
        quick answer, and waits in a loop get one event after another.

        Until there is an event, the job is suspended and needs no worker. The outcome is stored, so
        each later run gets the same one. Commit first, because suspending rolls back an open
        transaction.

        ```python
        paid = job.wait_for_event("paid", order_paid, "order:42", timeout=timedelta(days=1))
        if paid is None:
            job.step("remind", send_reminder, 42)
        ```

        Args:
            name: Identifies the wait among the job's steps.
            type: An `EventType`, a name, a glob such as `payment.*`, or a list of up to 20 of them.
                The payload of an `EventType` is parsed as its model, and any other is plain JSON.
            subject: The subject that the event must have.
            timeout: How long to wait, counted from the first call, up to a year.
            since: Ignores the events from before this time, which needs a time zone. By default all
                events count that retention has kept.
            filter: Ignores the events that do not pass this JSON path, such as
                `$.data.amount > 100`.
            without_tenant: Whether events without a tenant count too. Those of other tenants never
                do.

        Raises:
            Suspended: No event has come yet. Let it end the handler.
            InvalidError: An argument is invalid, or the event's payload does not fit its model. The
                wait keeps that event, so each retry fails until you mend the code or pass over the
                event.
            StepError: The engine refused the wait, for example because a type is not declared.
        """
        selected = requests.selection(names_of(type), subject, timeout, without_tenant)
        request = requests.wait(name, selected, since, filter)
        return awaited(name, self._wait(name, request), type)

    @overload
    async def wait_for_event_async[R](
        self,
        name: str,
        type: EventType[R],
        subject: str,
        *,
        timeout: Duration,
        since: datetime | None = ...,
        filter: str | None = ...,
        without_tenant: bool = ...,
    ) -> Event[R] | None: ...
    @overload
    async def wait_for_event_async(
        self,
        name: str,
        type: str | Sequence[EventType[Any] | str],
        subject: str,
        *,
        timeout: Duration,
        since: datetime | None = ...,
        filter: str | None = ...,
        without_tenant: bool = ...,
    ) -> Event | None: ...
    async def wait_for_event_async(
        self,
        name: str,
        type: Types,
        subject: str,
        *,
        timeout: Duration,
        since: datetime | None = None,
        filter: str | None = None,
        without_tenant: bool = False,
    ) -> Event | None:
        """Waits for an event about a subject, and returns it, or None after the timeout.

        It is `wait_for_event` for a coroutine, with the same arguments and errors. Limit it with
        its own `timeout`: an `asyncio.timeout` around it counts only the time of one run.
        """
        selected = requests.selection(names_of(type), subject, timeout, without_tenant)
        request = requests.wait(name, selected, since, filter)
        return awaited(name, await self._wait_async(name, request), type)

    @overload
    def wait_until[R](
        self,
        name: str,
        check: Callable[[], object],
        type: Types,
        subject: str,
        *,
        timeout: Duration,
        without_tenant: bool = ...,
        model: type[R],
    ) -> R | None: ...
    @overload
    def wait_until(
        self,
        name: str,
        check: Callable[[], object],
        type: Types,
        subject: str,
        *,
        timeout: Duration,
        without_tenant: bool = ...,
        model: Any = ...,
    ) -> Any: ...
    def wait_until(
        self,
        name: str,
        check: Callable[[], object],
        type: Types,
        subject: str,
        *,
        timeout: Duration,
        without_tenant: bool = False,
        model: Any = Any,
    ) -> Any:
        """Waits until `check` returns a true value, and returns that, or None after the timeout.

        Use it instead of polling. The check runs at once, after each event with this type and
        subject, and once more at the deadline. In between, the job is suspended and needs no
        worker. The value is stored, so later runs do not check again.

        ```python
        if job.wait_until("paid", lambda: is_paid(42), invoice_changed, "invoice:42", timeout=3600):
            job.step("thank", send_thanks, 42)
        ```

        The check must read the latest committed data: no cache, no replica, and no transaction that
        began before the check. `App.watch` can record the events for a table.

        Args:
            name: Identifies the wait among the job's steps.
            check: A function without parameters. It must not be `async`; see `wait_until_async`.
            type: The events that cause another check: an `EventType`, a name, a glob, or a list of
                up to 20 of them.
            subject: The subject that those events must have.
            timeout: How long to wait, counted from the first call, up to a year.
            without_tenant: Whether events without a tenant count too, besides those of the job's
                tenant.
            model: The type to read the value as. By default it is plain JSON, or in a strict app
                the return type that `check` declares.

        Raises:
            Suspended: The check has returned a false value. Let it end the handler.
            Discard: The value cannot be stored as JSON, or is too large.
            InvalidError: An argument is invalid.
            StepError: The engine refused the wait, for example because it is inside a step.
        """
        selected = requests.selection(names_of(type), subject, timeout, without_tenant)
        request = requests.until(name, selected)

        with self._new_step() as lease:
            work = StepWork(lease, name, checked_function("check", check), model)
            return waits.wait_until(lease, work, request, self.raise_if_interrupted)

    @overload
    async def wait_until_async[R](
        self,
        name: str,
        check: Callable[[], object],
        type: Types,
        subject: str,
        *,
        timeout: Duration,
        without_tenant: bool = ...,
        model: type[R],
    ) -> R | None: ...
    @overload
    async def wait_until_async(
        self,
        name: str,
        check: Callable[[], object],
        type: Types,
        subject: str,
        *,
        timeout: Duration,
        without_tenant: bool = ...,
        model: Any = ...,
    ) -> Any: ...
    async def wait_until_async(
        self,
        name: str,
        check: Callable[[], object],
        type: Types,
        subject: str,
        *,
        timeout: Duration,
        without_tenant: bool = False,
        model: Any = Any,
    ) -> Any:
        """Waits until `check` returns a true value, and returns that, or None after the timeout.

        It is `wait_until` for a coroutine, with the same arguments and errors. What the check
        returns is awaited if it is awaitable.
        """
        selected = requests.selection(names_of(type), subject, timeout, without_tenant)
        request = requests.until(name, selected)

        with self._new_step() as lease:
            work = StepWork(lease, name, checked_function("check", check), model)
            return await waits.wait_until_async(lease, work, request, self.raise_if_interrupted)

    def race[R](self, name: str, branches: Mapping[str, Callable[[], R]]) -> Winner[R]:
        """Calls several functions side by side, each in a thread, and returns the one that ends
        first.

        Such a branch may use steps, sleeps, waits, children and races. The winner's name is stored,
        and later runs call only that branch. This takes a carrier's quote, or gives up after ten
        minutes:

        ```python
        winner = job.race(
            "price",
            {
                "quoted": lambda: job.call("quote", ask_carrier, job.arguments),
                "late": lambda: job.sleep("patience", timedelta(minutes=10)),
            },
        )
        price = winner.value if winner.branch == "quoted" else LIST_PRICE
        ```

        The waits of the other branches end, and their children are cancelled unless they are
        detached. A step that one of them has begun runs to its end. Give each branch a connection
        of its own, and let it make its calls on its own thread.

        An error in a branch ends the race too, and is raised here. That branch is stored as the
        winner only if its step or child has failed for good. Otherwise the next run races again.

        Args:
            name: Identifies the race among the job's steps.
            branches: From 1 to 100 functions without parameters, each under its name.

        Raises:
            Suspended: All branches are waiting. Let it end the handler.
            InvalidError: `branches` is empty, or has something other than functions.
            StepError: The engine refused the race, for example because it is inside a step.
        """
        with self._new_step() as lease:
            return Race(lease, name, branches).run()

    async def race_async[R](
        self, name: str, branches: Mapping[str, Callable[[], Awaitable[R]]]
    ) -> Winner[R]:
        """Runs several functions side by side, each in a task, and returns the one that ends first.

        It is `race` for a coroutine, with the same arguments and errors. The tasks that lose are
        cancelled, also in the middle of a step.

        Use this instead of `asyncio.wait`. With that, the engine cannot tell that a wait has lost,
        so the wait may use up an event that a later one needs.
        """
        with self._new_step() as lease:
            return await Race(lease, name, branches).run_async()

    def _wait(self, name: str, request: str) -> Any:
        with self._new_step() as lease:
            return waits.wait(lease, name, [request], self.raise_if_interrupted) if lease else None

    async def _wait_async(self, name: str, request: str) -> Any:
        with self._new_step() as lease:
            if lease is None:
                return None
            return await waits.wait_async(lease, name, [request], self.raise_if_interrupted)


def checked_function(field: str, function: Callable[..., object]) -> Callable[..., object]:
    if not callable(function):
        raise invalid(field, "must be a function; put `lambda:` in front of the call")
    return function


def listed(types: Types) -> Sequence[EventType[Any] | str]:
    return [types] if isinstance(types, str) or not isinstance(types, Sequence) else types


def names_of(types: Types) -> list[object]:
    return [type_name(each) for each in listed(types)]


def awaited(name: str, output: Any, types: Types) -> Event | None:
    """Parses the event's data if its type was given by its definition."""
    if output is None:
        return None

    event = to_event(output)
    parsers = {each.name: each._parse for each in listed(types) if not isinstance(each, str)}
    if parse := parsers.get(event.type):
        try:
            event.data = parse(event.data, "data")
        except InvalidError as error:
            # `jobs retry` looks for the words "passes over event" and the id.
            hint = (
                f"a retry with --from-step `{name}` passes over event {event.id} once a correct one"
                " is recorded. If the event is right, mend the code and retry without a step"
            )
            raise InvalidError(str(error), field=error.field, hint=hint) from None
    return event
