"""The methods with which a job or delivery runs steps, sleeps and waits."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from datetime import datetime
from typing import Any, TypeAlias, TypeVar, TypeVarTuple, overload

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

R = TypeVar("R")
As = TypeVarTuple("As")

Types: TypeAlias = EventType[Any] | str | Sequence[EventType[Any] | str]


class StepMethods:
    def raise_if_interrupted(self) -> None:
        raise NotImplementedError

    def _new_step(self) -> AbstractContextManager[Lease | None]:
        raise NotImplementedError

    @overload
    def step(
        self,
        name: str,
        function: Callable[[], object],
        *,
        connection: "Connection | None" = ...,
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
        connection: "Connection | None" = ...,
        model: Any = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> Any: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[*As], R],
        *arguments: *As,
        connection: "Connection | None" = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    @overload
    def step(
        self,
        name: str,
        function: Callable[[*As], object],
        *arguments: *As,
        connection: "Connection | None" = ...,
        model: type[R],
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    def step(  # type: ignore[misc]  # mypy cannot match `*As` with `Any`.
        self,
        name: str,
        function: Callable[..., object],
        *arguments: Any,
        connection: "Connection | None" = None,
        model: Any = Any,
        max_attempts: int | None = None,
        timeout: Duration | None = None,
    ) -> Any:
        """Calls `function` and stores its result, or returns the result of an earlier run.

        The result is read back from JSON: as a `model` if one is given, and otherwise as the type
        that the function declares. That needs `arguments` for the function, or a strict app.

        With a `connection`, the result is stored in that transaction, so the function's writes
        happen exactly once. Commit right afterwards.

        With `max_attempts` or `timeout`, the step has attempts of its own. A failure then undoes
        its writes on the `connection`, and raises `Suspended`, or `StepFailed` if it was the last.
        """
        with self._new_step() as lease:
            work = StepWork(lease, name, checked_function("function", function), model, arguments)
            step = Step(lease, work, self.raise_if_interrupted, max_attempts, timeout)
            return step.run(connection)

    @overload
    async def step_async(
        self,
        name: str,
        function: Callable[[], object],
        *,
        connection: "AsyncConnection | None" = ...,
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
        connection: "AsyncConnection | None" = ...,
        model: Any = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> Any: ...
    @overload
    async def step_async(
        self,
        name: str,
        function: Callable[[*As], Awaitable[R]],
        *arguments: *As,
        connection: "AsyncConnection | None" = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    @overload
    async def step_async(
        self,
        name: str,
        function: Callable[[*As], R],
        *arguments: *As,
        connection: "AsyncConnection | None" = ...,
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    @overload
    async def step_async(
        self,
        name: str,
        function: Callable[[*As], object],
        *arguments: *As,
        connection: "AsyncConnection | None" = ...,
        model: type[R],
        max_attempts: int | None = ...,
        timeout: Duration | None = ...,
    ) -> R: ...
    async def step_async(  # type: ignore[misc]
        self,
        name: str,
        function: Callable[..., object],
        *arguments: Any,
        connection: "AsyncConnection | None" = None,
        model: Any = Any,
        max_attempts: int | None = None,
        timeout: Duration | None = None,
    ) -> Any:
        """Like `step`, in a coroutine. It awaits the function's result if that is awaitable."""
        with self._new_step() as lease:
            work = StepWork(lease, name, checked_function("function", function), model, arguments)
            step = Step(lease, work, self.raise_if_interrupted, max_attempts, timeout)
            return await step.run_async(connection)

    def sleep(self, name: str, duration: Duration) -> None:
        """Raises `Suspended` until `duration` has passed since the first call with this name."""
        self._wait(name, requests.sleep(name, duration))

    async def sleep_async(self, name: str, duration: Duration) -> None:
        """Like `sleep`, in a coroutine."""
        await self._wait_async(name, requests.sleep(name, duration))

    @overload
    def wait_for_event(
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
        """Returns the oldest event with this type and subject that the job has not had yet.

        Earlier events count too, from `since` on. Raises `Suspended` until there is one, and
        returns None after the timeout.

        `type` may be a glob or a list, and `filter` is a JSON path such as `$.data.amount > 100`.
        With `without_tenant`, events that have no tenant count too.
        """
        selected = requests.selection(names_of(type), subject, timeout, without_tenant)
        request = requests.wait(name, selected, since, filter)
        return awaited(name, self._wait(name, request), type)

    @overload
    async def wait_for_event_async(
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
        """Like `wait_for_event`, in a coroutine."""
        selected = requests.selection(names_of(type), subject, timeout, without_tenant)
        request = requests.wait(name, selected, since, filter)
        return awaited(name, await self._wait_async(name, request), type)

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
        """Stores and returns the first true value of `check`, or None after the timeout.

        The check runs now, after each event with this type and subject, and at the deadline. In
        between, this raises `Suspended`. The check must read the latest committed data: no cache,
        replica or earlier snapshot.
        """
        selected = requests.selection(names_of(type), subject, timeout, without_tenant)
        request = requests.until(name, selected)

        with self._new_step() as lease:
            work = StepWork(lease, name, checked_function("check", check), model)
            return waits.wait_until(lease, work, request, self.raise_if_interrupted)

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
        """Like `wait_until`, in a coroutine. It awaits the check's result if that is awaitable."""
        selected = requests.selection(names_of(type), subject, timeout, without_tenant)
        request = requests.until(name, selected)

        with self._new_step() as lease:
            work = StepWork(lease, name, checked_function("check", check), model)
            return await waits.wait_until_async(lease, work, request, self.raise_if_interrupted)

    def race(self, name: str, branches: Mapping[str, Callable[[], R]]) -> Winner[R]:
        """Calls functions side by side, each in a thread, and returns the first that ends.

        A branch may use steps, sleeps, waits, children and races. The winner's name is stored, and
        later runs call only that branch. The waits of the others end, and their children are
        cancelled. A step that one of them has begun runs to its end.

        The error of a branch ends the race too. It counts as the winner only if its step or child
        has failed for good.
        """
        with self._new_step() as lease:
            return Race(lease, name, branches).run()

    async def race_async(
        self, name: str, branches: Mapping[str, Callable[[], Awaitable[R]]]
    ) -> Winner[R]:
        """Like `race`, in a coroutine. Each branch is a task, and those that lose are cancelled."""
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
