"""The worker: one loop per handler pulls as many jobs as that handler has free slots."""

import asyncio
import contextlib
import os
import re
import signal
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Literal, TypeVar

from ._attempt import STOPPING, Attempt, Handler, in_thread, log
from ._duration import DAY, HOUR, Duration, seconds
from ._errors import invalid
from ._http import Api, UnavailableError, backoff
from ._json import exact_float
from ._messages import Delivery, Job, to_delivery, to_job

JobHandler = TypeVar("JobHandler", bound=Callable[[Job], object])
EventHandler = TypeVar("EventHandler", bound=Callable[[Delivery], object])

# A pull is never abandoned, since it may have leased jobs. Short pulls keep stops quick.
WAIT_MS = 1000
POLL_INTERVAL = 0.25
# The seconds that interrupted handlers get to end when the worker stops.
CLEANUP = 5
CONCURRENCY_MAX = 500


@dataclass
class Source:
    """A job kind or subscription, with its handler."""

    collection: Literal["kinds", "subscriptions"]
    name: str
    handler: Handler
    concurrency: int
    # Only for subscriptions: each job comes with its timeout.
    timeout: float = 0
    running: dict[asyncio.Task[None], Attempt] = field(default_factory=dict)
    # Set when an attempt ends or the worker stops.
    changed: asyncio.Event = field(default_factory=asyncio.Event)


async def wait(event: asyncio.Event, timeout: float) -> None:
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(timeout):
            await event.wait()


class Worker:
    """Pulls events and jobs from `postrider serve`, and runs their handlers.

    `url` and `token` default to POSTRIDER_URL and POSTRIDER_TOKEN. The jobs of a crashed worker
    return after `lease`. After a stop, handlers have `grace` to finish. A worker runs only once.
    """

    def __init__(
        self,
        url: str | None = None,
        *,
        token: str | None = None,
        lease: Duration = 30,
        grace: Duration = 20,
        parse_float: Callable[[str], object] = exact_float,
    ) -> None:
        url = url or os.environ.get("POSTRIDER_URL") or "http://127.0.0.1:8340"
        token = os.environ.get("POSTRIDER_TOKEN", "") if token is None else token
        self._api = Api(url, token.strip(), parse_float)
        self._lease = seconds("lease", lease, 1, 12 * HOUR)
        self._grace = seconds("grace", grace, 0, DAY)
        self._sources: dict[str, Source] = {}
        self._loop: asyncio.AbstractEventLoop | None = None
        self._is_stopping = False
        self._stopped = asyncio.Event()

    def job(self, kind: str, *, concurrency: int = 4) -> Callable[[JobHandler], JobHandler]:
        """Registers the decorated function for a job kind whose sink is `pull`."""

        def register(handler: JobHandler) -> JobHandler:
            self._add(Source("kinds", kind, handler, concurrency))
            return handler

        return register

    def subscription(
        self, name: str, *, concurrency: int = 4, timeout: Duration = 60
    ) -> Callable[[EventHandler], EventHandler]:
        """Registers the decorated function for a subscription whose sink is `pull`."""
        limit = seconds("timeout", timeout, 0.001, DAY)

        def register(handler: EventHandler) -> EventHandler:
            self._add(Source("subscriptions", name, handler, concurrency, limit))
            return handler

        return register

    def run(self) -> None:
        """Works until SIGTERM, Ctrl-C or `stop`. A second signal ends the process."""
        is_main = threading.current_thread() is threading.main_thread()
        numbers = [signal.SIGINT, signal.SIGTERM] if is_main else []

        def on_signal(*_: object) -> None:
            for number in numbers:
                signal.signal(number, signal.SIG_DFL)
            self.stop()

        previous = {number: signal.signal(number, on_signal) for number in numbers}
        try:
            asyncio.run(self.serve())
        finally:
            for number, handler in previous.items():
                signal.signal(number, handler)

    async def serve(self) -> None:
        """Works until `stop` or cancellation, then waits for the running handlers.

        Raises `RejectedError` if the server rejects a pull.
        """
        if self._loop is not None:
            raise RuntimeError("this worker was already started: create a new one")
        if not self._sources:
            raise RuntimeError("this worker has no handlers: use `job` or `subscription` first")
        self._loop = asyncio.get_running_loop()
        pulls = [asyncio.create_task(self._pull(source)) for source in self._sources.values()]
        for pull in pulls:
            pull.add_done_callback(lambda _: self.stop())
        try:
            await self._stopped.wait()
        finally:
            await self._drain(pulls)
        await asyncio.gather(*pulls)

    def stop(self) -> None:
        """Begins a graceful stop. Any thread or handler may call this."""
        self._is_stopping = True
        if self._loop is not None:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self._loop.call_soon_threadsafe(self._stopped.set)

    def _add(self, source: Source) -> None:
        if self._loop is not None:
            raise RuntimeError("register handlers before starting the worker")
        if not re.fullmatch(r"[A-Za-z0-9._-]+", source.name):
            raise invalid("name", f"{source.name!r} must consist of letters, digits, ., _ and -")
        if source.name in self._sources:
            raise invalid("name", f"{source.name} already has a handler")
        if source.concurrency not in range(1, CONCURRENCY_MAX + 1):
            raise invalid("concurrency", f"must be between 1 and {CONCURRENCY_MAX}")
        self._sources[source.name] = source

    async def _pull(self, source: Source) -> None:
        failures, batch_max = 0, source.concurrency
        while not self._is_stopping:
            source.changed.clear()
            free = min(batch_max, source.concurrency - len(source.running))
            if free == 0:
                await source.changed.wait()
                continue
            # A job that ends can unblock the next one of its key, so a busy worker waits here
            # instead of in the server.
            wait_ms = 0 if source.running else WAIT_MS
            count = "jobs_max" if source.collection == "kinds" else "events_max"
            body = {count: free, "lease_ms": round(self._lease * 1000), "wait_ms": wait_ms}
            try:
                pulled = await self._api.post(f"{source.collection}/{source.name}/pull", body)
            except UnavailableError as error:
                log.warning("cannot pull %s: %s", source.name, error)
                await wait(self._stopped, backoff(failures))
                failures += 1
                continue
            except RecursionError:
                # Pull singly from now on, so that only this job runs out of attempts.
                log.error("a payload of %s is nested too deeply for Python", source.name)
                batch_max = 1
                continue
            failures = 0
            for fields in pulled:
                self._start(source, fields)
            if not pulled and wait_ms == 0:
                await wait(source.changed, POLL_INTERVAL)

    def _start(self, source: Source, fields: dict[str, Any]) -> None:
        message = to_job(fields) if source.collection == "kinds" else to_delivery(fields)
        if isinstance(message, Job):
            name, timeout = f"job {message.id} of {source.name}", fields["timeout_ms"] / 1000
        else:
            name, timeout = f"event {message.event.id} of {source.name}", source.timeout
        attempt = Attempt(self._api, name, fields["receipt"], message, self._lease)
        if self._is_stopping:
            attempt.interrupt(STOPPING)
        task = asyncio.create_task(attempt.run(source.handler, timeout))
        source.running[task] = attempt
        task.add_done_callback(source.running.pop)
        task.add_done_callback(lambda _: source.changed.set())

    def _running(self) -> dict[asyncio.Task[None], Attempt]:
        return dict(item for source in self._sources.values() for item in source.running.items())

    async def _drain(self, pulls: list[asyncio.Task[None]]) -> None:
        self.stop()
        if self._running():
            log.warning("stopping after the running jobs")
        for source in self._sources.values():
            source.changed.set()
        try:
            await asyncio.wait([*pulls, *self._running()], timeout=self._grace)
            for attempt in self._running().values():
                attempt.interrupt(STOPPING)
            await asyncio.wait(pulls)
            if running := self._running():
                await asyncio.wait(running, timeout=CLEANUP)
        finally:
            for task, attempt in self._running().items():
                log.warning("a job did not end in time, and runs again when its lease expires")
                attempt.interrupt(STOPPING)
                task.cancel()
            await in_thread(self._api.close)
