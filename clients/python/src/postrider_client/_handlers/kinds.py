"""A job kind together with its handler, and the methods that wait for one of its jobs."""

from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from typing import Any, overload

from .._base.duration import Duration
from .._base.fleet import Database
from .._recording.definitions import Kind
from .._values.annotations import output_type
from .following import Asker, FollowedJob, LogEntry
from .messages import Job

RESULT_TIMEOUT = 30
FOLLOW_TIMEOUT = 300
PLAIN_OUTPUT = "Change it, or read plain JSON from `status(…).output`."


class JobKind[T, R](Kind[T, R]):
    """A job kind whose handler takes arguments of type `T` and returns an `R`.

    The decorator `App.job` puts this in the place of the handler. With it you enqueue, find,
    cancel, schedule and await the kind's jobs.

    Calling it with a `Job` calls the handler directly, as a unit test does. That enqueues nothing.
    """

    function: Callable[[Job[T]], R]
    """The function that was decorated with `App.job`."""
    _follower: Asker

    def __call__(self, job: Job[T]) -> R:
        return self.function(job)

    @overload
    def result[Awaited](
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
        """Waits until a job has ended, and returns its output as the handler's return type.

        Commit the job's transaction first. The job may run in any worker. Inside a handler, use
        `Job.call` instead, which frees the worker while it waits.

        ```python
        with connection.transaction():
            job = build_report.enqueue(connection, month)

        report = build_report.result(job.id, timeout=10)
        ```

        It needs the program `postrider`, from the package `postrider-server`. The first wait of a
        process starts that as a child, and all waits of the process share its one connection.

        Args:
            job_id: The `Enqueued.id` of a job of this kind.
            tenant: The job's tenant. A job of another tenant is not found.
            timeout: How long to wait; 30 seconds by default, at most a day. 0 checks once.
            database: For a job in another database of a fleet, that `Database` or its URL. The
                default is the app's own database.

        Raises:
            JobFailedError: The job was discarded or cancelled. A failed attempt with retries left
                does not end the wait.
            OutputLostError: The job has completed, but its output was not stored or is erased.
            WaitTimeoutError: The job has not ended within `timeout`. It goes on.
            JobNotFoundError: No committed job has this id, kind and tenant.
            InvalidError: An argument is invalid, or the output does not fit the return type.
            EngineError: The program could not start, or too many calls are waiting.
            RuntimeError: It was called on an event loop; use `result_async` there.
        """
        job = FollowedJob(self.name, job_id, tenant, timeout, database)
        parse = self._output_parser(PLAIN_OUTPUT)
        reply = self._follower.ask(job.result_request(), job.timeout)
        return job.output(reply, parse)

    @overload
    async def result_async[Awaited](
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
        """Waits until a job has ended, and returns its output, without blocking the event loop.

        It has the arguments and errors of `result`.
        """
        job = FollowedJob(self.name, job_id, tenant, timeout, database)
        parse = self._output_parser(PLAIN_OUTPUT)
        reply = await self._follower.ask_async(job.result_request(), job.timeout)
        return job.output(reply, parse)

    def follow(
        self,
        job_id: int,
        *,
        after: int = 0,
        tenant: str = "",
        timeout: Duration = FOLLOW_TIMEOUT,
        database: Database | str | None = None,
    ) -> Iterator[LogEntry]:
        """Yields the entries of a job's log as they are written, until the job has ended.

        A handler writes them with `Job.log`. The iteration ends in the same way whether the job
        completes or fails; `result` tells which. Commit the job's transaction first. Like `result`,
        this needs the program `postrider`.

        ```python
        for entry in build_report.follow(job_id):
            print(entry.number, entry.value)
        ```

        Args:
            job_id: The `Enqueued.id` of a job of this kind.
            after: The `LogEntry.number` of the last entry that you have seen. The default of 0
                starts at the beginning.
            tenant: The job's tenant. A job of another tenant is not found.
            timeout: How long to wait for each further entry; 5 minutes by default, at most a day. 0
                checks once.
            database: For a job in another database of a fleet, that `Database` or its URL. The
                default is the app's own database.

        Raises:
            WaitTimeoutError: No entry came within `timeout`. The job goes on.
            JobNotFoundError: No committed job has this id, kind and tenant.
            InvalidError: An argument is invalid.
            EngineError: The program could not start, or too many calls are waiting.
            RuntimeError: It was iterated on an event loop; use `follow_async` there.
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
        """Yields the entries of a job's log to an `async for`, until the job has ended.

        It has the arguments and errors of `follow`.
        """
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
