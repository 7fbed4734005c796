"""The worker over HTTP: one loop per handler pulls as many jobs as that handler has free slots.

A batch handler's loop pulls a batch for one slot. The deliveries that must run alone then wait for
slots, and the next pull waits for them.
"""

import asyncio
import contextlib
import contextvars
import os
import re
import socket
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from decimal import Decimal
from functools import partial
from typing import Any, Literal, cast

from .._base.duration import DAY, HOUR, Duration, seconds
from .._base.errors import RejectedError, invalid
from .._base.fleet import database_behind
from .._base.outcomes import STOPS, Snooze
from .._base.threads import Threads
from .._handlers.call import BATCH_HAS_NO_OUTPUT, AnyHook, Call, Handler, Hooks, log, log_by_default
from .._handlers.loop import Watch, Watched
from .._handlers.messages import Batch, Delivery, Job, check_batch, to_delivery, to_job
from .._handlers.monitoring import flush
from .._handlers.signals import exit_now, run_until_signal
from .._values.json import DEFAULT_CODEC, copied, exact_float, loads
from .._values.models import annotated_class
from .acknowledgements import RECEIPTS_MAX, Answers
from .attempt import DONE, RETURNED, STOPPING, Attempt, Outcome
from .client import Api, UnavailableError, backoff
from .presence import Presence

# A pull is never abandoned, since it may have leased jobs. Short pulls keep stops quick.
WAIT_MS = 1000
# The seconds that interrupted handlers get to end at a stop, or in a job's last attempt.
CLEANUP = 5
CONCURRENCY_MAX = 500
# A renewal can name 100,000 jobs, and a worker leases up to twice as many as it runs.
RUNNING_MAX = 50_000


class Fallback(int):
    """A default that applies only if the server does not give the value."""


# Servers before 0.2 do not send the timeout of a subscription.
SUBSCRIPTION_TIMEOUT = Fallback(60)


class Unchosen(int):
    """A default of False that can be told apart from a False that the caller has chosen."""

    def __repr__(self) -> str:
        return "False"


UNCHOSEN = cast("bool", Unchosen())


def own_timeout(timeout: Duration) -> float | None:
    """Returns a handler's own timeout in seconds, or None if it has its subscription's."""
    return None if timeout is SUBSCRIPTION_TIMEOUT else seconds("timeout", timeout, 0.001, DAY)


@dataclass
class Source:
    """A job kind or subscription, with its handler."""

    collection: Literal["kinds", "subscriptions"]
    name: str
    handler: Handler
    concurrency: int
    # Replaces the timeout that comes with each job.
    timeout: float | None = None
    # The most jobs in one call.
    batch: int = 1
    # The calls that wait for a slot, each as its attempts.
    waiting: deque[list[Attempt]] = field(default_factory=deque)
    running: int = 0
    # The attempts whose outcome the server has not confirmed, running or not.
    held: int = 0
    # Set when one of the counts falls or the worker stops.
    changed: asyncio.Event = field(default_factory=asyncio.Event)

    def free(self) -> int:
        """The next pull need not wait for the last outcomes to be stored, but stays close."""
        room = (2 * self.concurrency * self.batch - self.held) // self.batch
        slots = min(self.concurrency - self.running - len(self.waiting), room)
        return min(slots, 1) * self.batch if self.handler.takes_batch else slots


async def wait(event: asyncio.Event, timeout: float) -> None:
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(timeout):
            await event.wait()


class Worker:
    """Runs handlers for events and jobs that it pulls from `postrider serve` over HTTP.

    Use it where a process must not reach the database; otherwise an `App` is faster and can do
    more. It needs only this package. It declares nothing, so declare its subscriptions and job
    kinds on the server, with `--sink pull`.

    ```python
    worker = Worker()


    @worker.job("mail.receipt", concurrency=10)
    async def send_receipt(job: Job) -> None:
        await mailer.send(job.arguments["order_id"])


    worker.run()
    ```

    Handlers end as those of `App.job` do, and have the same hooks. But payloads are plain JSON, and
    there are no steps, progress or log. `Inbox` takes the place of `complete`. A worker runs only
    once.

    Args:
        url: The server. The default is the variable `POSTRIDER_URL`, or else
            `http://127.0.0.1:8340`. For a database of a fleet, end it with `/db/NAME`.
        token: A token from `postrider tokens create NAME --role consumer`. The default is the
            variable `POSTRIDER_TOKEN`.
        lease: How soon the jobs of a crashed worker return; 30 seconds by default, and from a
            second to 12 hours. The worker renews it while handlers run.
        grace: How long handlers may continue after a stop; 20 seconds by default, at most a day.
        parse_float: Converts the text of a JSON number with a fraction. By default that gives a
            `float`, or a `Decimal` if a `float` would lose digits.
        stuck_after: How long after its timeout a handler may keep its job; 10 minutes by default.
            The job is then retried, although the handler still runs.
        store_outputs: Whether to store what a handler returns as the job's output. By default it
            is dropped with a warning; False drops it without one.
        name: The worker's name in the panel; host and process id by default.

    Raises:
        InvalidError: The URL is not an HTTP URL or contains a user, the token is malformed, or a
            duration is out of range.
    """

    def __init__(
        self,
        url: str | None = None,
        *,
        token: str | None = None,
        lease: Duration = 30,
        grace: Duration = 20,
        parse_float: Callable[[str], object] = exact_float,
        stuck_after: Duration = 600,
        store_outputs: bool = UNCHOSEN,
        name: str | None = None,
    ) -> None:
        url = url or os.environ.get("POSTRIDER_URL") or "http://127.0.0.1:8340"
        token = os.environ.get("POSTRIDER_TOKEN", "") if token is None else token
        self._api = Api(url, token.strip(), parse_float)
        self._database = database_behind(url)
        self._stuck_after = seconds("stuck_after", stuck_after)
        self._presence = Presence(
            self._api, seconds("lease", lease, 1, 12 * HOUR), self._stuck_after
        )
        self._answers = Answers(self._api)
        self._name, self._stores_outputs = name, store_outputs
        self._tasks: set[asyncio.Task[None]] = set()
        self._grace = seconds("grace", grace, 0, DAY)
        self._sources: dict[str, Source] = {}
        self._loop: asyncio.AbstractEventLoop | None = None
        self._hooks, self._threads = Hooks(), Threads()
        self._is_stopping = False
        self._stopped, self._idle = asyncio.Event(), asyncio.Event()

    def job[JobHandler: Callable[[Job], object]](
        self, kind: str, *, concurrency: int = 4
    ) -> Callable[[JobHandler], JobHandler]:
        """Returns a decorator that registers the decorated function as the handler of a job kind.

        The handler takes one `Job`. Its timeout and attempts are those of the kind on the server.

        Args:
            kind: The name of a job kind that the server has.
            concurrency: How many calls of this handler run at once, from 1 to 500.

        Raises:
            InvalidError: The name is malformed or already has a handler, or `concurrency` is out of
                range.
            RuntimeError: The worker was already started.
        """

        def register(handler: JobHandler) -> JobHandler:
            self._add(Source("kinds", kind, Handler.of(handler), concurrency))
            return handler

        return register

    def subscription[EventHandler: Callable[[Delivery], object]](
        self, name: str, *, concurrency: int = 4, timeout: Duration = SUBSCRIPTION_TIMEOUT
    ) -> Callable[[EventHandler], EventHandler]:
        """Returns a decorator that registers the decorated function for a subscription.

        The handler takes one `Delivery`.

        Args:
            name: The name of a subscription that the server has.
            concurrency: How many calls of this handler run at once, from 1 to 500.
            timeout: The time for each attempt, up to a day. By default it is the subscription's
                timeout. The 60 seconds in the signature apply only if the server sends none.

        Raises:
            InvalidError: The name is malformed or already has a handler, or a value is out of
                range.
            RuntimeError: The worker was already started.
        """
        limit = own_timeout(timeout)

        def register(handler: EventHandler) -> EventHandler:
            self._add(Source("subscriptions", name, Handler.of(handler), concurrency, limit))
            return handler

        return register

    def batch_subscription[BatchHandler: Callable[[Batch], object]](
        self,
        name: str,
        *,
        batch: int,
        concurrency: int = 4,
        timeout: Duration = SUBSCRIPTION_TIMEOUT,
    ) -> Callable[[BatchHandler], BatchHandler]:
        """Returns a decorator that registers a function which handles many events in one call.

        The handler takes one `Batch`. A delivery that has failed before comes in a call of its own.

        Args:
            name: The name of a subscription that the server has.
            batch: The most deliveries in a call, from 2 to 1,000. A call gets no more than 500.
            concurrency: How many calls of this handler run at once, from 1 to 500. All handlers
                together may run 50,000 deliveries and jobs.
            timeout: The time for each call, up to a day. By default it is the subscription's
                timeout. The 60 seconds in the signature apply only if the server sends none.

        Raises:
            InvalidError: The name is malformed or already has a handler, or a value is out of
                range.
            RuntimeError: The worker was already started.
        """
        check_batch(batch)
        limit = own_timeout(timeout)
        size = min(batch, RECEIPTS_MAX)

        def register(function: BatchHandler) -> BatchHandler:
            handler = Handler.of(function, takes_batch=True)
            self._add(Source("subscriptions", name, handler, concurrency, limit, size))
            return function

        return register

    def around[Hook: AnyHook](self, hook: Hook) -> Hook:
        """Adds a hook that runs around each handler. Use it as a decorator.

        A hook is a generator that yields once, where the handler runs. `App.around` has the rules
        and an example.

        Raises:
            InvalidError: The function is not a generator.
        """
        self._hooks.add(hook)
        return hook

    def run(self) -> None:
        """Runs the worker, and blocks until SIGTERM, Ctrl-C or `stop`.

        It then takes no more jobs, and gives the running handlers `grace` to finish before it
        interrupts them. A coroutine that still runs five seconds later ends the process. So does a
        second signal, more than a second after the first.

        If the server is unreachable, the worker logs that and keeps trying.

        Raises:
            RejectedError: The server rejected a pull, for example because the token has expired.
            RuntimeError: The worker has no handlers, or was already started.
        """

        async def serve() -> None:
            await self.serve()
            calls = {each.call for each in self._presence.held if not each.call.has_ended}
            if any(call.handler.is_async for call in calls):
                self._presence.close()
                exit_now(0, calls)

        run_until_signal(serve, self.stop)

    async def serve(self) -> None:
        """Runs the worker on the caller's event loop, until `stop` or until its task is cancelled.

        It then gives the running handlers `grace` to finish. Unlike `run`, it handles no signals
        and never ends the process.

        Raises:
            RejectedError: The server rejected a pull, for example because the token has expired.
            RuntimeError: The worker has no handlers, or was already started.
        """
        if self._loop is not None:
            raise RuntimeError("this worker was already started: create a new one")
        if not self._sources:
            raise RuntimeError("this worker has no handlers: use `job` or `subscription` first")
        self._loop, self._context = asyncio.get_running_loop(), contextvars.copy_context()
        log_by_default()
        log.info("handling %s", ", ".join(self._sources))
        keeping = asyncio.create_task(self._presence.keep())
        pulls = [asyncio.create_task(self._pull(source)) for source in self._sources.values()]
        for pull in pulls:
            pull.add_done_callback(lambda _: self.stop())
        try:
            await self._stopped.wait()
        finally:
            await self._drain(pulls, keeping)
        await asyncio.gather(*pulls)

    def stop(self) -> None:
        """Begins a graceful stop, and returns at once. Any thread or handler may call this.

        The worker takes no more jobs, and cannot be started again.
        """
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
        jobs = sum(each.concurrency * each.batch for each in [*self._sources.values(), source])
        if source.handler.takes_batch and jobs > RUNNING_MAX:
            problem = f"times batch must be at most {RUNNING_MAX} for all handlers, got {jobs}"
            raise invalid("concurrency", problem)
        self._sources[source.name] = source

        if model := annotated_class(source.handler.function):
            log.warning(
                "the handler of `%s` expects %s, but a `Worker` gives it plain JSON: annotate the "
                "payload as that, and convert it in the handler",
                source.name,
                model.__name__,
            )

    def _description(self) -> dict[str, object]:
        names: dict[str, list[str]] = {"kinds": [], "subscriptions": []}
        for source in self._sources.values():
            names[source.collection].append(source.name)
        return {"name": self._name or f"{socket.gethostname()}:{os.getpid()} python", **names}

    async def _pull(self, source: Source) -> None:
        failures, pull_max, session = 0, RECEIPTS_MAX, ""
        description, path = self._description(), f"{source.collection}/{source.name}/pull"
        count = "jobs_max" if source.collection == "kinds" else "events_max"
        while not self._is_stopping:
            source.changed.clear()
            if source.free() <= 0:
                await source.changed.wait()
                continue
            try:
                session = await self._presence.open(description)
                body = {"worker": session, count: min(pull_max, source.free())}
                times = {"lease_ms": self._presence.lease_ms, "wait_ms": WAIT_MS}
                self._presence.pulls[path] = time.monotonic()
                pulled = await self._api.post(path, {**body, **times})
            except (UnavailableError, RejectedError) as error:
                if isinstance(error, RejectedError) and not self._presence.has_ended(
                    session, error
                ):
                    raise
                if self._api.is_news(path, error):
                    log.warning("cannot pull %s: %s", source.name, error)
                await wait(self._stopped, backoff(failures))
                failures += 1
                continue
            except RecursionError:
                # Pull singly from now on, so that only this job runs out of attempts.
                log.error("a payload of %s is nested too deeply for Python", source.name)
                pull_max = 1
                continue
            finally:
                self._presence.pulls.pop(path, None)
            failures = 0
            # An event that has failed before could fail a whole batch.
            takes_batch = source.handler.takes_batch
            if together := [each for each in pulled if takes_batch and each["attempt"] == 1]:
                self._hold(source, session, together)
            for fields in pulled:
                if not takes_batch or fields["attempt"] > 1:
                    self._hold(source, session, [fields])
            self._fill_slots(source)

    def _call(self, source: Source, pulled: list[dict[str, Any]]) -> Call:
        given: Job | Delivery | Batch
        if source.collection == "kinds":
            given = to_job(pulled[0])
            given._is_pulled, given.database = True, self._database
        else:
            # The handler may change the payloads of a batch, and then get each again.
            fresh = copied(pulled) if len(pulled) > 1 else pulled
            deliveries = [to_delivery({**each, "subscription": source.name}) for each in fresh]
            for delivery in deliveries:
                delivery._is_pulled, delivery.database = True, self._database
            given = Batch(deliveries) if source.handler.takes_batch else deliveries[0]
        return Call(source.handler, given, self._hooks, Watch.of_running_loop())

    def _hold(self, source: Source, session: str, pulled: list[dict[str, Any]]) -> None:
        """Takes the jobs of one call."""
        call = self._call(source, pulled)
        attempts = [Attempt(session, fields, call) for fields in pulled]
        source.held += len(attempts)
        self._presence.held.update(attempts)
        source.waiting.append(attempts)

    def _fill_slots(self, source: Source) -> None:
        """Starts waiting calls, or returns their jobs if the worker is stopping."""
        while source.waiting and self._is_stopping:
            self._give_back(source, source.waiting.popleft())
        while source.waiting and source.running < source.concurrency:
            # Not in the context of the call that freed the slot.
            self._context.copy().run(self._start, source, source.waiting.popleft())

    def _start(self, source: Source, attempts: list[Attempt]) -> None:
        loop, first = asyncio.get_running_loop(), attempts[0]
        declared = first.pulled.get("timeout_ms", SUBSCRIPTION_TIMEOUT * 1000) / 1000
        timeout = source.timeout or declared

        patience = None
        if source.collection == "kinds":
            patience = self._stuck_after
            if first.pulled.get("is_last_attempt") and not first.is_in_lane:
                # Nothing could start beside this attempt, so its timeout need not wait.
                patience = min(self._stuck_after, CLEANUP)

        first.call.usage.begin()
        if len(attempts) == 1:
            self._at_timeout(
                first, timeout, partial(self._time_out, source, first, timeout, patience)
            )
        else:
            # This ends only the call. Its attempts go on alone.
            interrupt = partial(first.call.interrupt, "it timed out", is_timeout=True)
            self._at_timeout(first, timeout, interrupt)

        source.running += 1
        if source.handler.is_async:
            # The loop keeps only a weak reference to a task.
            task = loop.create_task(Watched(self._run(source, attempts), first.call.usage))
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)
            return

        def then() -> None:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(self._end, source, attempts)

        if not self._threads.submit(partial(contextvars.copy_context().run, first.call.run), then):
            source.running -= 1
            self._give_back(source, attempts)

    def _give_back(self, source: Source, attempts: list[Attempt]) -> None:
        """Returns the jobs of a call that has not begun."""
        for attempt in attempts:
            attempt.call.has_ended = True
            self._answer(source, attempt, RETURNED)

    async def _run(self, source: Source, attempts: list[Attempt]) -> None:
        await attempts[0].call.run_async()
        self._end(source, attempts)

    def _at_timeout(self, attempt: Attempt, timeout: float, then: Callable[[], None]) -> None:
        """The time in which other handlers block the event loop does not count."""
        loop = asyncio.get_running_loop()

        def check() -> None:
            if left := attempt.call.time_left(timeout):
                attempt.timer = loop.call_later(left, check)
            else:
                then()

        attempt.timer = loop.call_later(timeout, check)

    def _time_out(
        self, source: Source, attempt: Attempt, timeout: float, patience: float | None
    ) -> None:
        reason = f"timed out after {timeout:g} s"
        attempt.interrupt(reason, is_timeout=True)

        def give_up() -> None:
            log.error("%s did not stop, so its attempt fails while it still runs", attempt.call)
            attempt.call.report_abandoned()
            self._answer(
                source, attempt, Outcome("refuse", {"error": f"{reason}, and did not stop"})
            )

        if patience is not None:
            attempt.timer = asyncio.get_running_loop().call_later(patience, give_up)

    def _end(self, source: Source, attempts: list[Attempt]) -> None:
        source.running -= 1
        source.changed.set()
        first = attempts[0]
        if first.timer:
            first.timer.cancel()
        if first.outcome is not None:
            return

        call = first.call
        if call.batch:
            self._end_batch(source, attempts, call.batch)
            # Later, because with eager tasks each call would start inside the last.
            asyncio.get_running_loop().call_soon(self._fill_slots, source)
        else:
            self._answer(source, first, first.result(call.error))
        call.report()

    def _end_batch(self, source: Source, attempts: list[Attempt], batch: Batch) -> None:
        call = attempts[0].call
        is_split = len(attempts) > 1 and not isinstance(call.error, Snooze | None)
        if is_split and not isinstance(call.error, STOPS):
            log.warning("%s failed, so each runs alone", call, exc_info=call.error)
        for attempt, (delivery, error) in zip(attempts, batch._results(), strict=True):
            if error is not None:
                self._answer(source, attempt, attempt.result(error, delivery))
            elif not is_split:
                self._answer(source, attempt, attempt.result(call.error))
            elif attempt.interruption:
                self._answer(source, attempt, attempt.stopped())
            else:
                attempt.call = self._call(source, [attempt.pulled])
                source.waiting.append([attempt])

        if is_split and call.error and (call.is_timed_out or not isinstance(call.error, STOPS)):
            call.note_failure(call.error)

    def _answer(self, source: Source, attempt: Attempt, outcome: Outcome) -> None:
        attempt.outcome, output = outcome, None
        if attempt.timer:
            attempt.timer.cancel()
        if outcome is DONE and attempt.call.output is not None:
            output = self._output_of(attempt.call)
        self._answers.add(outcome, (attempt, output, partial(self._release, source)))

    def _output_of(self, call: Call) -> Any:
        """Returns what to store of the value that a handler has returned."""
        if call.handler.takes_batch:
            call.warn_of_dropped_output(BATCH_HAS_NO_OUTPUT)
        elif self._stores_outputs:
            return loads(call.output_json(DEFAULT_CODEC), parse_float=Decimal)
        elif self._stores_outputs is UNCHOSEN:
            call.warn_of_dropped_output("set `store_outputs` to True, or to False if that is meant")
        return None

    def _release(self, source: Source, attempt: Attempt) -> None:
        source.held -= 1
        source.changed.set()
        self._presence.held.discard(attempt)
        if not self._presence.held:
            self._idle.set()

    async def _until_idle(self) -> None:
        while self._presence.held:
            self._idle.clear()
            await self._idle.wait()

    async def _drain(self, pulls: list[asyncio.Task[None]], keeping: asyncio.Task[None]) -> None:
        self.stop()
        held = self._presence.held
        if any(source.running for source in self._sources.values()):
            log.warning("stopping after the running jobs")
        for source in self._sources.values():
            source.changed.set()
            self._fill_slots(source)
        try:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self._until_idle(), self._grace)
            for attempt in held:
                attempt.interrupt(STOPPING)
            await asyncio.wait(pulls)
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self._until_idle(), CLEANUP)
        finally:
            for call in {attempt.call for attempt in held}:
                log.warning("%s did not end in time, and will run again", call)
                call.report_abandoned()
            for attempt in held:
                attempt.interrupt(STOPPING)
                attempt.outcome = attempt.outcome or Outcome("snooze", {})
                if attempt.timer:
                    attempt.timer.cancel()
            keeping.cancel()
            self._answers.abandon()
            self._threads.close()
            # Not in the loop's executor, which handlers may have filled.
            await self._api.in_thread(self._presence.leave)
            await self._api.in_thread(flush)
            await asyncio.to_thread(self._api.close)
