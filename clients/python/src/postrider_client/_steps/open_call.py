"""The exchange with the engine for one step, sleep, wait or race."""

import asyncio
from contextvars import ContextVar
from typing import NamedTuple, Self

from .._base.outcomes import StepFailed
from . import requests
from .channel import Channel, Reply, refuse_on_event_loop


class Place(NamedTuple):
    """Where in its handler the running code is, as fields of a request."""

    channel: Channel | None = None
    step: str = ""
    branch: str = ""


PLACE: ContextVar[Place] = ContextVar("postrider_place", default=Place())  # noqa: B039


class OpenCall:
    """Surrounds a call, and tells the engine if the handler leaves it before its last reply.

    A class, because `contextmanager` costs several times as much.
    """

    __slots__ = ("_channel", "_is_open", "_name", "_outer", "_place", "_task")

    def __init__(self, channel: Channel, name: str, *, is_async: bool = False) -> None:
        if not is_async:
            refuse_on_event_loop()

        self._channel, self._name = channel, name
        self._task = asyncio.current_task() if is_async else None
        self._is_open = False
        self._outer = PLACE.get()
        self._place = self._outer if self._outer.channel is channel else Place(channel)

    def __enter__(self) -> Self:
        self._channel.flow.begin(self, self._task)
        PLACE.set(Place(self._channel, requests.inside(self._name), self._place.branch))
        return self

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        PLACE.set(self._outer)
        if self._is_open:
            self._channel.tell(requests.leave(self._name, isinstance(error, Exception)))
        self._channel.flow.end(self, self._name, error)

    def placed(self, request: str) -> str:
        """Says in the call's first request where it begins."""
        alone = ',"alone":true' if self._is_alone() else ""
        return f"{request[:-1]}{self._place.step}{self._place.branch}{alone}}}"

    def ask(self, request: str, cause: BaseException | None = None) -> Reply:
        """Returns the reply `run` or `finished`. `cause` is that of a stored failure."""
        self._is_open = True
        return self._taken(self._channel.exchange(request), cause)

    async def ask_async(self, request: str, cause: BaseException | None = None) -> Reply:
        self._is_open = True
        return self._taken(await self._channel.exchange_async(request), cause)

    def announce(self, request: str, *, is_last: bool = False) -> None:
        """Makes a request whose reply matters only if other calls are open."""
        if not self._told_alone(request, is_last):
            self.ask(request)

    async def announce_async(self, request: str, *, is_last: bool = False) -> None:
        if not self._told_alone(request, is_last):
            await self.ask_async(request)

    def _told_alone(self, request: str, is_last: bool) -> bool:
        if is_alone := self._is_alone():
            self._is_open = not is_last
            self._channel.tell(request)
        return is_alone

    def _is_alone(self) -> bool:
        return self._channel.flow.count() == 1

    def _taken(self, reply: Reply, cause: BaseException | None) -> Reply:
        self._is_open = reply["result"] == "run"
        if reply["result"] == "step_failed":
            raise StepFailed(self._name, reply["error"], reply["attempts"]) from cause
        return self._channel.checked(reply)
