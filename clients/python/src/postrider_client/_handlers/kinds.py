"""A job kind together with its handler, and the methods that wait for one of its jobs."""

from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from typing import Any, TypeVar, overload

from .._base.duration import Duration
from .._base.fleet import Database
from .._recording.definitions import Kind
from .._values.annotations import output_type
from .following import Asker, FollowedJob, LogEntry
from .messages import Job

T = TypeVar("T")
R = TypeVar("R")
Awaited = TypeVar("Awaited")

RESULT_TIMEOUT = 30
FOLLOW_TIMEOUT = 300
PLAIN_OUTPUT = "Change it, or read plain JSON from `status(…).output`."


class JobKind(Kind[T, R]):
    """A job kind and its handler, from `App.job`. Calling it calls the handler."""

    function: Callable[[Job[T]], R]
    _follower: Asker

    def __call__(self, job: Job[T]) -> R:
        return self.function(job)

    @overload
    def result(
        self: Kind[T, Coroutine[Any, Any, Awaited]],
        job_id: int,
        *,
        tenant: str = ...,
        timeout: Duration = ...,
        database: Database | str | None = ...,
    ) -> Awaited: ...
    @overload
    def result(
        self,
        job_id: int,
        *,
        tenant: str = ...,
        timeout: Duration = ...,
        database: Database | str | None = ...,
    ) -> R: ...
    def result(
        self,
        job_id: int,
        *,
        tenant: str = "",
        timeout: Duration = RESULT_TIMEOUT,
        database: Database | str | None = None,
    ) -> Any:
        """Waits until a job of this kind and tenant has ended, and returns its output.

        Commit the job's transaction first. Raises `JobFailedError` if the job was discarded or
        cancelled, and `WaitTimeoutError` after `timeout`. `database` is for a job in another
        database of a fleet.
        """
        job = FollowedJob(self.name, job_id, tenant, timeout, database)
        parse = self._output_parser(PLAIN_OUTPUT)
        reply = self._follower.ask(job.result_request(), job.timeout)
        return parse(job.output(reply), "output")

    @overload
    async def result_async(
        self: Kind[T, Coroutine[Any, Any, Awaited]],
        job_id: int,
        *,
        tenant: str = ...,
        timeout: Duration = ...,
        database: Database | str | None = ...,
    ) -> Awaited: ...
    @overload
    async def result_async(
        self,
        job_id: int,
        *,
        tenant: str = ...,
        timeout: Duration = ...,
        database: Database | str | None = ...,
    ) -> R: ...
    async def result_async(
        self,
        job_id: int,
        *,
        tenant: str = "",
        timeout: Duration = RESULT_TIMEOUT,
        database: Database | str | None = None,
    ) -> Any:
        """Like `result`, in a coroutine."""
        job = FollowedJob(self.name, job_id, tenant, timeout, database)
        parse = self._output_parser(PLAIN_OUTPUT)
        reply = await self._follower.ask_async(job.result_request(), job.timeout)
        return parse(job.output(reply), "output")

    def follow(
        self,
        job_id: int,
        *,
        after: int = 0,
        tenant: str = "",
        timeout: Duration = FOLLOW_TIMEOUT,
        database: Database | str | None = None,
    ) -> Iterator[LogEntry]:
        """Yields the entries of a job's log whose number is above `after`, until the job has ended.

        Raises `WaitTimeoutError` after `timeout` without a new entry. `result` tells how it ended.
        """
        job = FollowedJob(self.name, job_id, tenant, timeout, database)
        while True:
            reply = self._follower.ask(job.log_request(after), job.timeout)
            for entry in job.entries(reply):
                after = entry.number
                yield entry
            if reply["is_last"]:
                return

    async def follow_async(
        self,
        job_id: int,
        *,
        after: int = 0,
        tenant: str = "",
        timeout: Duration = FOLLOW_TIMEOUT,
        database: Database | str | None = None,
    ) -> AsyncIterator[LogEntry]:
        """Like `follow`, for `async for`."""
        job = FollowedJob(self.name, job_id, tenant, timeout, database)
        while True:
            reply = await self._follower.ask_async(job.log_request(after), job.timeout)
            for entry in job.entries(reply):
                after = entry.number
                yield entry
            if reply["is_last"]:
                return

    def _output_type(self) -> Any:
        return output_type(self.function)

    def _call_directly(self, **fields: Any) -> R:
        return self(Job(kind=self.name, **fields))
