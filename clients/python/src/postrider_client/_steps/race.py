"""Runs the branches of a race side by side, until the engine names the winner."""

import asyncio
import contextlib
import contextvars
import inspect
import threading
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future
from dataclasses import dataclass
from functools import partial
from typing import Any, Generic, TypeVar

from .._base.errors import invalid
from .._base.outcomes import Interrupted
from .._base.threads import clean_up, start_thread
from . import requests
from .channel import Channel
from .lease import Lease
from .open_call import PLACE, OpenCall, Place

Branch = Callable[[], Any]
# With a type parameter, pyright would not take a `Winner[int]` for a `Winner[object]`.
R_co = TypeVar("R_co", covariant=True)


@dataclass(frozen=True)
class Winner(Generic[R_co]):  # noqa: UP046
    """What `Job.race` returns: the branch that ended first."""

    branch: str
    """The name under which the winning function was given in `branches`."""
    value: R_co
    """What the winning function has returned. It is not stored: each run calls the function again.
    """


class Race:
    """Without a lease, as in a unit test, the first branch wins."""

    def __init__(self, lease: Lease | None, name: str, branches: Mapping[str, Branch]) -> None:
        if not isinstance(branches, Mapping) or not branches:
            raise invalid("branches", "must be a dictionary with a function for each name")
        if not all(map(callable, branches.values())):
            raise invalid("branches", "must be functions; put `lambda:` in front of each call")

        self._lease, self._name, self._branches = lease, name, dict(branches)
        self._request = requests.race(name, list(branches))

    def run(self) -> Winner[Any]:
        winner = next(iter(self._branches))
        if self._lease:
            channel = self._lease.channel
            with OpenCall(channel, self._name) as call:
                reply = call.ask(call.placed(self._request))
                if reply["result"] == "run":
                    ends = {each: self._start_thread(channel, each) for each in self._branches}
                    winner = call.ask(requests.winner(self._name))["output"]["winner"]
                    return Winner(winner, ends[winner].result())

            winner = reply["output"]["winner"]
        return Winner(winner, self._call(winner))

    async def run_async(self) -> Winner[Any]:
        winner = next(iter(self._branches))
        if self._lease:
            channel = self._lease.channel
            with OpenCall(channel, self._name, is_async=True) as call:
                reply = await call.ask_async(call.placed(self._request))
                if reply["result"] == "run":
                    return await self._run_tasks(channel, call)

            winner = reply["output"]["winner"]
        return Winner(winner, await self._call_async(winner))

    def _start_thread(self, channel: Channel, branch: str) -> Future[Any]:
        end: Future[Any] = Future()

        def run() -> None:
            channel.flow.own_threads.add(threading.get_ident())
            try:
                with self._inside(channel, branch):
                    value = self._call(branch)
                end.set_result(value)
            except BaseException as error:
                end.set_exception(error)
            finally:
                channel.flow.own_threads.discard(threading.get_ident())
                clean_up()

        if not start_thread(partial(contextvars.copy_context().run, run), "postrider-branch"):
            raise Interrupted("the process is exiting")
        return end

    async def _run_tasks(self, channel: Channel, call: OpenCall) -> Winner[Any]:
        async def run(branch: str) -> Any:
            with self._inside(channel, branch):
                return await self._call_async(branch)

        tasks = {branch: asyncio.create_task(run(branch)) for branch in self._branches}
        try:
            winner = (await call.ask_async(requests.winner(self._name)))["output"]["winner"]
        finally:
            for task in tasks.values():
                task.cancel()
            await asyncio.gather(*tasks.values(), return_exceptions=True)

        return Winner(winner, tasks[winner].result())

    @contextlib.contextmanager
    def _inside(self, channel: Channel, branch: str) -> Iterator[None]:
        """Surrounds a branch, which has a context of its own, and tells the engine of its end."""
        PLACE.set(Place(channel, branch=requests.in_branch(self._name, branch)))
        has_failed = True
        try:
            yield
            has_failed = False
        finally:
            channel.tell(requests.arrive(self._name, branch, has_failed))

    def _call(self, branch: str) -> Any:
        value = self._branches[branch]()
        if inspect.iscoroutine(value):
            value.close()
            raise TypeError(f"step `{self._name}`: `{branch}` is async, so use `race_async`")
        return value

    async def _call_async(self, branch: str) -> Any:
        value = self._branches[branch]()
        return await value if inspect.isawaitable(value) else value
