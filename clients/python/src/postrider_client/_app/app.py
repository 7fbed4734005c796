"""An application's jobs, events and handlers, and the worker that runs them."""

import asyncio
import contextlib
import functools
import inspect
import math
import os
import socket
import threading
from collections.abc import AsyncIterator, Callable, Mapping
from dataclasses import replace
from typing import Any, Literal, TypeVar, Unpack, overload

from .._base.duration import DAY, Duration, seconds
from .._base.errors import invalid, reject_unknown
from .._base.fleet import Fleet, fleet_of_environment
from .._base.greenlets import refuse_unfit_patches
from .._base.platform import terminate_self
from .._base.strict import is_strict
from .._handlers.call import Call, Handler, Hook, Hooks, log, log_by_default
from .._handlers.kinds import JobKind
from .._handlers.messages import Batch, Delivery, Job, check_batch
from .._handlers.signals import (
    exit_despite_threads,
    exit_now,
    exit_soon,
    noticing_signals,
    run_until_signal,
)
from .._recording.definitions import EventType
from .._recording.drivers import quote
from .._values.json import Codec, Encode, exact_float
from .._values.models import annotated_parser, parser, unchanged
from .background import Background
from .declarations import (
    DeliveryOptions,
    PeriodicOptions,
    Policy,
    SubscriptionOptions,
    TimerOptions,
    WatchOptions,
    declaration,
    named,
    subscription_to,
    timer_of,
    watch_of,
)
from .follower import Follower
from .passwords import PasswordCallback
from .program import Program, once_flags
from .rehearsal import Rehearsal, to_rehearsal
from .run_options import DEADLINE, GRACE, RunOptions
from .run_report import RunReport, to_run_report
from .session import Session, Work

T = TypeVar("T")
R = TypeVar("R")
F = TypeVar("F", bound=Callable[[Any], object])

HEALTH_EVERY_MS = 1000


class App:
    """Declares job kinds, event types and subscriptions, and runs their handlers.

    `database_url` defaults to DATABASE_URL, `schema` to POSTRIDER_SCHEMA, and `fleet` to the
    POSTRIDER_FLEET variables. Nothing connects until a worker starts, or `declare`.

    If the URL has no password, the engine gets one from `password`, which runs in a thread.

    `strict` turns on the rules that programs of earlier versions cannot keep. Set it in every new
    app. It defaults to POSTRIDER_STRICT.

    Programs with one `name` are versions of one app, so what one has declared and the next lacks is
    reported as dropped. Without a name, that holds for programs that share a handler.
    """

    def __init__(
        self,
        database_url: str | None = None,
        *,
        name: str | None = None,
        schema: str | None = None,
        fleet: Fleet | None = None,
        password: PasswordCallback | None = None,
        parse_float: Callable[[str], object] = exact_float,
        encode: Encode | None = None,
        strict: bool | None = None,
    ) -> None:
        if not isinstance(fleet, Fleet | None):
            raise invalid("fleet", 'must be like Fleet(file="fleet.txt")')
        if not (password is None or callable(password)) or inspect.iscoroutinefunction(password):
            raise invalid("password", "must be a function that returns the password, and not async")

        self.database_url, self.fleet = database_url, fleet
        self._name = name
        self._password = password
        self.schema = schema or os.environ.get("POSTRIDER_SCHEMA") or "postrider"
        quote(self.schema)
        self._codec = Codec(encode, parse_float, is_strict(strict))
        self._declared: dict[str, dict[str, dict[str, Any]]]
        self._declared = {"types": {}, "kinds": {}, "subscriptions": {}, "periodic": {}}
        self._forwards: dict[str, dict[str, Any]] = {}
        self._watches: list[dict[str, object]] = []
        self._timers: dict[str, dict[str, object]] = {}
        self._renames: list[dict[str, str]] = []
        self._backfills: dict[str, str] = {}
        self._handlers: dict[str, Handler] = {}
        self._hooks = Hooks()
        self._follower = Follower(self._program, self._destination, self._codec)
        self._given_back_since = math.inf
        self._sessions: set[Session] = set()
        # The worker command sets these, for its supervisor and its health probe.
        self._on_ready: Callable[[], None] | None = None
        self._on_end: Callable[[Call], None] | None = None
        self._on_health: Callable[[list[str]], None] | None = None

    @overload
    def event(
        self,
        name: str,
        model: type[T],
        *,
        external: bool = ...,
        description: str = ...,
        json_schema: Mapping[str, object] | None = ...,
        check: Literal["enforce", "warn", "off"] = ...,
        version: int = ...,
    ) -> EventType[T]: ...

    @overload
    def event(
        self,
        name: str,
        *,
        external: bool = ...,
        description: str = ...,
        json_schema: Mapping[str, object] | None = ...,
        check: Literal["enforce", "warn", "off"] = ...,
        version: int = ...,
    ) -> EventType[Any]: ...

    def event(
        self,
        name: str,
        model: Any = Any,
        *,
        external: bool = False,
        description: str = "",
        json_schema: Mapping[str, object] | None = None,
        check: Literal["enforce", "warn", "off"] = "enforce",
        version: int = 1,
    ) -> EventType[Any]:
        """Declares an event type. Only an `external` one can reach customers' endpoints."""
        defined = EventType[Any](name, parser(model), self.schema, self._codec)
        exposure = "external" if external else "internal"
        fields = {"description": description, "schema": json_schema, "check": check}
        self._declare("types", {"name": name, "exposure": exposure, "version": version, **fields})
        return defined

    def job(
        self, name: str, **policy: Unpack[Policy]
    ) -> Callable[[Callable[[Job[T]], R]], JobKind[T, R]]:
        """Declares a job kind. The `T` of the handler's `Job[T]` is the type of its arguments."""
        reject_unknown(policy, Policy)
        completes = policy.pop("completes_in_transaction", False)
        declared = declaration(named(name), policy)

        def register(function: Callable[[Job[T]], R]) -> JobKind[T, R]:
            parse = annotated_parser(function)

            def prepare(job: Job) -> None:
                job.arguments = parse(job.arguments, "arguments")

            handler = Handler.of(
                function,
                None if parse is unchanged else prepare,
                completes_in_transaction=completes,
            )
            self._handle("kinds", declared, handler)
            kind = JobKind[T, R](name, parse, self.schema, self._codec)
            functools.update_wrapper(kind, function, updated=[])
            kind.function, kind._follower = function, self._follower
            return kind

        return register

    def subscription(
        self, name: str, *types: EventType[T] | str, **options: Unpack[SubscriptionOptions]
    ) -> Callable[[Callable[[Delivery[T]], R]], Callable[[Delivery[T]], R]]:
        """Declares a subscription to event types, or to globs such as `order.*`.

        The payload of a glob's event has the `T` of the handler's `Delivery[T]`.
        """
        return self._subscribe(name, types, options, takes_batch=False)

    def batch_subscription(
        self,
        name: str,
        *types: EventType[T] | str,
        batch: int | None = None,
        **options: Unpack[DeliveryOptions],
    ) -> Callable[[Callable[[Batch[T]], R]], Callable[[Batch[T]], R]]:
        """Like `subscription`, but the handler is called once with up to `batch` deliveries.

        `batch` is required, unless the subscription is `pipelined`.
        """
        size: SubscriptionOptions = {} if batch is None else {"batch": batch}
        return self._subscribe(name, types, {**options, **size}, takes_batch=True)

    def _subscribe(
        self,
        name: str,
        types: tuple[EventType[Any] | str, ...],
        options: SubscriptionOptions,
        *,
        takes_batch: bool,
    ) -> Callable[[F], F]:
        reject_unknown(options, SubscriptionOptions)
        is_pipelined = bool(options.get("pipelined"))
        if not is_pipelined:
            # An older program refuses the field.
            options.pop("pipelined", None)
        if (takes_batch and not is_pipelined) or options.get("batch") is not None:
            check_batch(options.get("batch"))

        backfill = options.pop("backfill", None)
        completes = options.pop("completes_in_transaction", False)
        declared = subscription_to(named(name), types, options)
        parsers = {each.name: each._parse for each in types if not isinstance(each, str)}

        def register(function: F) -> F:
            other = annotated_parser(function) if len(parsers) < len(types) else unchanged

            def prepare(delivery: Delivery) -> None:
                event = delivery.event
                event.data = parsers.get(event.type, other)(event.data, "data")

            handler = Handler.of(
                function,
                prepare,
                takes_batch=takes_batch,
                is_pipelined=is_pipelined,
                completes_in_transaction=completes,
            )
            self._handle("subscriptions", declared, handler)
            if backfill:
                self._backfills[name] = backfill
            return function

        return register

    def periodic(
        self,
        kind: JobKind[T, Any],
        cron: str,
        arguments: T | None = None,
        **options: Unpack[PeriodicOptions],
    ) -> None:
        """Enqueues a job of a kind at each tick of a cron expression."""
        reject_unknown(options, PeriodicOptions)
        fields = {
            "kind": kind.name,
            "cron": cron,
            "arguments": kind._checked(arguments, "arguments"),
        }
        self._declare("periodic", {"name": kind.name, **fields, **options})

    def forward(
        self,
        name: str,
        *types: EventType[Any] | str,
        sink: str,
        settings: Mapping[str, str | int | bool] | None = None,
        **options: Unpack[SubscriptionOptions],
    ) -> None:
        """Declares a subscription whose events go to a `sink`, such as `kafka`.

        The app's workers deliver them. Only `external` types leave the database.
        """
        reject_unknown(options, SubscriptionOptions)
        self._require_stopped()
        if not isinstance(name, str) or name in self._forwards:
            raise invalid("name", f"{name!r} must be a string that no other subscription has")

        backfill = options.pop("backfill", None)
        declared = subscription_to(name, types, options)
        self._forwards[name] = {**declared, "sink": sink, "settings": dict(settings or {})}
        if backfill:
            self._backfills[name] = backfill

    def watch(
        self,
        table: str,
        type: EventType[Any] | str,
        subject: str,
        **options: Unpack[WatchOptions],
    ) -> None:
        """Records an event for each change to a table, about a `subject` such as `order:{id}`.

        The table must exist when the declarations are stored.
        """
        self._require_stopped()
        self._watches.append(watch_of(table, type, subject, options))

    def timer(
        self, kind: JobKind[Any, Any], table: str, column: str, **options: Unpack[TimerOptions]
    ) -> None:
        """Keeps a job of a kind for each row of a table, due at the time in the row's `column`.

        An update moves the job, and a delete or a null cancels it. Its arguments are the row's
        primary key, as in `{"id": 42}`, and its header `postrider-timer` has the column's time.

        Raises `InvalidError` for an invalid option, or if the kind already has a timer. `declare`
        and a worker's start wait until the existing rows have their jobs. They raise `EngineError`
        if the table or column is missing or unfit.
        """
        self._require_stopped()
        declared = timer_of(kind, table, column, options)
        if self._timers.setdefault(kind.name, declared) is not declared:
            raise invalid("kind", f"{kind.name} already has a timer; use another kind for this one")

    def rename(self, former: str, name: str) -> None:
        """Renames a subscription or job kind, which keeps its jobs. Older code goes on working.

        The call can stay: in a new database, it only lets `former` stand for `name`.
        """
        self._require_stopped()
        self._renames.append({"former": former, "name": name})

    def around(self, hook: Hook) -> Hook:
        """Runs a generator around each handler, which runs at its `yield`.

        It runs in the handler's thread or task. An asynchronous one wraps only async handlers.
        Around a batch handler it runs once, and gets the first delivery.
        """
        self._hooks.add(hook)
        return hook

    def declare(self, *, migrate: bool = True) -> None:
        """Stores the declarations without running a worker, for example in a deployment."""
        self._store(self._program(), migrate=migrate)

    def run(self, **options: Unpack[RunOptions]) -> None:
        """Works until SIGTERM, Ctrl-C or `stop`. A second signal ends the process.

        So does a handler that is still running then, because its job will start elsewhere.
        """
        self._run(self._session(options, owns_process=True), options)

    def start(self, **options: Unpack[RunOptions]) -> None:
        """Works in the background of a synchronous server, until `stop` or the process's exit.

        Returns at once. After any failure the worker starts again, but a handler that outlasts it
        ends the process. It replaces a worker that this process has started for the same handlers.
        """
        # The caller learns of mistakes in the options and the settings.
        work = self._session(options, owns_process=True).work
        refuse_unfit_patches(is_in_thread=True)
        log_by_default()

        Background(
            self,
            self._name,
            work,
            new_session=lambda: self._session(options, owns_process=True),
            run=lambda session: self._run(session, options, drains_at_exit=False),
        ).start()

    def run_once(
        self, *, deadline: Duration = DEADLINE, **options: Unpack[RunOptions]
    ) -> RunReport:
        """Like `run`, but returns once nothing is due. Use it under a scheduler such as cron.

        After `deadline` no job starts, and those that run get the `grace`.
        """
        session = self._session(options, *once_flags(deadline), owns_process=True)
        self._run(session, options)
        return to_run_report(session.report_line)

    async def run_once_async(
        self, *, deadline: Duration = DEADLINE, **options: Unpack[RunOptions]
    ) -> RunReport:
        """Like `run_once`, and leaves signals and the process to the caller, as `serve` does."""
        session = self._session(options, *once_flags(deadline), owns_process=False)
        await self._serve(session, options)
        return to_run_report(session.report_line)

    def rehearse(self, *, concurrency: int = 10) -> Rehearsal:
        """Reports what the handlers would do with their unfinished jobs that have steps.

        Each runs from its first line, and is stopped where new work would begin. No step runs and
        nothing is stored, but code outside steps does run. If that has effects, use a copy of the
        database.
        """
        options = RunOptions(concurrency=concurrency, migrate=False)
        session = self._session(options, "--rehearse", owns_process=False)
        self._run(session, options)
        return to_rehearsal(session.report_line)

    async def rehearse_async(self, *, concurrency: int = 10) -> Rehearsal:
        """Like `rehearse`, with async handlers on the caller's event loop."""
        options = RunOptions(concurrency=concurrency, migrate=False)
        session = self._session(options, "--rehearse", owns_process=False)
        await self._serve(session, options)
        return to_rehearsal(session.report_line)

    def _run(self, session: Session, options: RunOptions, *, drains_at_exit: bool = True) -> None:
        threads = threading.enumerate()

        def abandon(error: BaseException | None) -> None:
            if calls := list(session.running.copy().values()):
                if error:
                    log.error("%s", error if isinstance(error, Exception) else repr(error))
                exit_now(1 if error else 0, calls, session.given_back_since)

        session.on_abandon = lambda: abandon(session.error)
        try:
            serve = functools.partial(self._serve, session, options)
            run_until_signal(serve, session.stop, abandon, drains_at_exit=drains_at_exit)
        finally:
            since = self._given_back_since = session.given_back_since
            # Beside a server, the new threads may be that server's.
            if since < math.inf and threading.current_thread() is threading.main_thread():
                exit_despite_threads(1 if session.error else 0, threads, since)

    async def serve(self, **options: Unpack[RunOptions]) -> None:
        """Works until `stop` or cancellation, and leaves signals and the process to the caller.

        Raises `EngineError` if the engine cannot start, or fails.
        """
        await self._serve(self._session(options, owns_process=False), options)

    @contextlib.asynccontextmanager
    async def running(self, **options: Unpack[RunOptions]) -> AsyncIterator[None]:
        """Works beside the body of an `async with`, such as a web server's lifespan.

        If the engine ends meanwhile, the process gets a SIGTERM, so that it can be restarted.
        A handler that outlasts the worker ends the process, because its job will start elsewhere.
        """
        session = self._session(options, owns_process=True)

        def abandon() -> None:
            calls = session.running.copy().values()
            exit_soon(1, lambda: [call for call in calls if call.is_working()])

        def terminate(_: object) -> None:
            # systemd signals the engine too, and the server must not get its stop twice.
            if not session.was_stopped and not serving.cancelled() and not signals:
                why = serving.exception() or "the engine was stopped"
                log.error("stopping this process, because its worker has ended: %s", why)
                terminate_self()

        session.on_abandon = abandon
        serving = asyncio.create_task(self._serve(session, options))
        ready = asyncio.create_task(session.ready.wait())

        with noticing_signals() as signals:
            try:
                await asyncio.wait([serving, ready], return_when=asyncio.FIRST_COMPLETED)
                if serving.done():
                    serving.result()
                serving.add_done_callback(terminate)
                yield
            finally:
                ready.cancel()
                session.stop()
                await serving

    def stop(self) -> None:
        """Begins a graceful stop. Any thread or handler may call this."""
        Background.stop_all_of(self)
        for session in self._sessions.copy():
            session.stop()

    def _require_stopped(self) -> None:
        if self._sessions or Background.of(self):
            raise RuntimeError("declare everything before the worker starts")

    def _declare(self, section: str, declared: dict[str, Any]) -> None:
        self._require_stopped()
        if self._declared[section].setdefault(declared["name"], declared) is not declared:
            raise invalid("name", f"{declared['name']} is already declared")

    def _handle(self, section: str, declared: dict[str, Any], handler: Handler) -> None:
        if declared["name"] in self._handlers:
            raise invalid("name", f"{declared['name']} already has a handler")
        if inspect.isgeneratorfunction(handler.function) or inspect.isasyncgenfunction(
            handler.function
        ):
            raise invalid("handler", "must not yield, because nothing would run it")
        self._declare(section, declared)
        self._handlers[declared["name"]] = handler

    def _program(self) -> Program:
        fleet = self.fleet or fleet_of_environment()
        return Program(self.schema, self.database_url, fleet, self._password)

    def _destination(self) -> object:
        """Returns a value that changes with the app's database, and is cheap to get."""
        return Program(self.schema, self.database_url).target()

    def _store(self, program: Program, *, migrate: bool) -> None:
        program.declare(self._start_line(self._handlers), migrate=migrate)

    def _start_line(self, handlers: Mapping[str, Handler], **settings: object) -> str:
        others = [name for name in self._handlers if name not in handlers]
        backfills = {name: since for name, since in self._backfills.items() if name not in others}
        line = {"type": "start", "protocol": 1, "backfills": backfills, **settings}
        line |= {"probes": True, "strict": self._codec.strict}
        line |= {
            "app": {"name": self._name, "other_handlers": others},
            "forwards": list(self._forwards.values()),
            "watches": self._watches,
            "renames": self._renames,
        }

        for section, declared in self._declared.items():
            is_handled = section in ("kinds", "subscriptions")
            line[section] = [
                declared[each] for each in declared if each in handlers or not is_handled
            ]

        if self._timers:
            line["timers"] = list(self._timers.values())
        if batch_handlers := [name for name, handler in handlers.items() if handler.takes_batch]:
            line["batch_handlers"] = batch_handlers
        if completing := [name for name, each in handlers.items() if each.completes_in_transaction]:
            line["completes_in_transaction"] = completing
        return self._codec.dumps(line)

    def _handlers_of(self, queues: Mapping[str, object] | None) -> dict[str, Handler]:
        declared = self._declared["kinds"] | self._declared["subscriptions"]
        queue_of = {name: each["policy"].get("queue", "default") for name, each in declared.items()}
        for unknown in (queues or {}).keys() - queue_of.values():
            raise invalid("queues", f"no handler is in the queue {unknown}")
        return {n: h for n, h in self._handlers.items() if not queues or queue_of[n] in queues}

    def _session(self, options: RunOptions, *flags: str, owns_process: bool) -> Session:
        refuse_unfit_patches(is_in_thread=threading.current_thread() is not threading.main_thread())
        work = self._work(options, owns_process=owns_process)
        return Session(replace(work, flags=[*work.flags, *flags]))

    def _work(self, options: RunOptions, *, owns_process: bool) -> Work:
        reject_unknown(options, RunOptions)
        queues = options.get("queues") or {}
        handlers = self._handlers_of(queues)
        stuck_after = seconds("stuck_after", options.get("stuck_after", 600))
        start = self._start_line(
            handlers,
            name=options.get("name") or f"{socket.gethostname()}:{os.getpid()} python",
            concurrency=options.get("concurrency", 10),
            queues={queue: limit for queue, limit in queues.items() if limit is not None},
            grace_ms=round(seconds("grace", options.get("grace", GRACE), 0, DAY) * 1000),
            stuck_after_ms=round(stuck_after * 1000),
            **({"health_every_ms": HEALTH_EVERY_MS} if self._on_health else {}),
        )
        wanted = {
            "--migrate": options.get("migrate", True),
            "--no-relay": not options.get("relay", True),
            "--sinks": options.get("sinks", False),
            "--kill-stuck-parent": owns_process,
        }
        flags = [flag for flag, is_wanted in wanted.items() if is_wanted]
        return Work(
            self._program(),
            flags,
            start,
            handlers,
            self._hooks,
            self._codec,
            on_end=self._on_end,
            on_ready=self._on_ready,
            on_health=self._on_health,
            stuck_after=stuck_after,
        )

    async def _serve(self, session: Session, options: RunOptions) -> None:
        log_by_default()
        self._sessions.add(session)
        try:
            if options.get("queues"):
                # The jobs of the other queues can be enqueued before their workers start.
                # Only in the main database, because another that is down must not stop the worker.
                main = self._program().without_fleet()
                await asyncio.to_thread(self._store, main, migrate=options.get("migrate", True))
            await session.serve()
        finally:
            self._sessions.discard(session)
