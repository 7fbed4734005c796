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
from typing import Any, Literal, Unpack, overload

from .._base.duration import DAY, Duration, seconds
from .._base.errors import invalid, reject_unknown
from .._base.fleet import Fleet, fleet_of_environment
from .._base.greenlets import refuse_unfit_patches
from .._base.platform import terminate_self
from .._base.strict import is_strict
from .._handlers.call import AnyHook, Call, Handler, Hooks, log, log_by_default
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

HEALTH_EVERY_MS = 1000


class App:
    """Declares an application's event types, job kinds and subscriptions, and runs their handlers.

    Create one in a module that both your web server and your worker import, and declare everything
    before the worker starts. Creating it connects to nothing. The declarations reach the database
    when a worker starts, or when you call `declare`.

    ```python
    app = App(name="shop", strict=True)


    @app.job("mail.receipt")
    def send_receipt(job: Job[int]) -> None:
        print("receipt for order", job.arguments)


    if __name__ == "__main__":
        app.run()
    ```

    Args:
        database_url: The connection string of the engine. The default is the variable
            `DATABASE_URL`. Recording and enqueueing use the connection that you pass to them
            instead.
        name: Marks programs as versions of one app. If a version lacks something that an earlier
            one has declared, its start reports that as dropped. Without a name, programs that share
            a handler count as one app.
        schema: The PostgreSQL schema in which Postrider is installed. The default is the variable
            `POSTRIDER_SCHEMA`, or else `postrider`.
        fleet: Further databases to serve. By default there are none, unless variables that begin
            with `POSTRIDER_FLEET` are set.
        password: A function that gets a `DatabaseLogin` and returns the engine's password, for
            passwords that expire. It is used only if the URL has no password. It runs in a thread,
            and cannot be `async`.
        parse_float: Converts the text of a JSON number with a fraction. By default that gives a
            `float`, or a `Decimal` if a `float` would lose digits. Pass `Decimal` for money.
        encode: Converts a value that `dumps` does not support into one that it does, or raises
            `TypeError`. By default such a value is refused.
        strict: Turns on safety rules that programs written for earlier releases may break. For
            example, a job is held if the code no longer matches its stored steps, and a payload is
            refused if it would lose a field. Set it in every new app. The default is the variable
            `POSTRIDER_STRICT`, or else false.
        continue_after_rollback: Lets this code go on with a job that a higher `version` has
            continued, once no worker with that version runs any more. Otherwise such a job is held.
            The default is the variable `POSTRIDER_CONTINUE_AFTER_ROLLBACK`, or else false.

    Raises:
        InvalidError: `schema`, `fleet`, `password`, `strict` or `continue_after_rollback` is
            invalid.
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
        continue_after_rollback: bool | None = None,
    ) -> None:
        if not isinstance(continue_after_rollback, bool | None):
            raise invalid("continue_after_rollback", "must be True or False")
        if not isinstance(fleet, Fleet | None):
            raise invalid("fleet", 'must be like Fleet(file="fleet.txt")')
        if not (password is None or callable(password)) or inspect.iscoroutinefunction(password):
            raise invalid("password", "must be a function that returns the password, and not async")

        self.database_url = database_url
        """The engine's connection string, or None to read `DATABASE_URL` when the engine starts."""
        self.fleet = fleet
        """The further databases to serve, or None to read the `POSTRIDER_FLEET` variables."""
        self._name = name
        self._password = password
        self._continue_after_rollback = continue_after_rollback
        self.schema = schema or os.environ.get("POSTRIDER_SCHEMA") or "postrider"
        """The name of the PostgreSQL schema in which Postrider is installed."""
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
    def event[T](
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
        """Declares an event type, and returns the object with which you record its events.

        Declare a type only in the service that owns it. Other services subscribe to it by name.

        ```python
        order_placed = app.event("order.placed", Order)
        order_placed.record(connection, "order:42", Order(amount=12))
        ```

        Args:
            name: Segments of letters, digits, `_` and `-`, joined by dots, such as `order.placed`.
            model: The payload's type, such as a dataclass. Recording checks the payload against it,
                and handlers get the payload parsed. By default the payload is plain JSON.
            external: Whether the events may leave the database: to brokers, to customers' webhook
                endpoints, and to the sink `pull`. By default only handlers get them.
            description: Markdown for the catalogue of types, up to 16 KiB.
            json_schema: A JSON Schema that the database checks, whichever language records the
                event. None is derived from `model`.
            check: What happens to a payload that violates `json_schema`. `enforce` refuses it,
                `warn` records it with a warning, and `off` does not look.
            version: The version of this declaration. A lower one never overwrites a higher one, so
                raise it with each change.

        Raises:
            InvalidError: The app already has this type, or `model` is not a supported type.
            RuntimeError: The app's worker is running.
        """
        defined = EventType[Any](name, parser(model), self.schema, self._codec)
        exposure = "external" if external else "internal"
        fields = {"description": description, "schema": json_schema, "check": check}
        self._declare("types", {"name": name, "exposure": exposure, "version": version, **fields})
        return defined

    def job[T, R](
        self, name: str, **policy: Unpack[Policy]
    ) -> Callable[[Callable[[Job[T]], R]], JobKind[T, R]]:
        """Returns a decorator that declares a job kind, with the decorated function as its handler.

        The decorator returns a `JobKind`, with which you enqueue jobs. The handler takes one `Job`.
        The `T` of its annotation `Job[T]` is the type of the arguments, and its return type is that
        of the output.

        ```python
        @app.job("mail.receipt", max_attempts=5, timeout=30)
        def send_receipt(job: Job[Receipt]) -> None:
            mailer.send(job.arguments.order_id)


        send_receipt.enqueue(connection, Receipt(order_id=42))
        ```

        A handler with `async def` runs on the worker's event loop, and must not block it. Any other
        handler runs in a thread, which is reused unless the handler raises. A handler can run more
        than once for a job; see `Job.idempotency_key` and `Job.complete`.

        | The handler | The job |
        |---|---|
        | returns | Is completed, with the returned value as its output |
        | raises an exception | Is retried after the backoff, and discarded after its last attempt |
        | raises `Retry` | Is retried after the delay that you choose |
        | raises `Snooze` | Runs again later, without using an attempt |
        | raises `Discard` | Is discarded at once |

        An output that is not JSON, or has over 256 KiB, is replaced by a note, and the job still
        completes. Arguments that do not fit `T` fail the attempt.

        Args:
            name: Letters, digits, `.`, `_` and `-`. Job kinds and subscriptions share their names.
            **policy: Attempts, timeout, queue, order and limits; see `Policy`.

        Raises:
            InvalidError: The name already has a handler, an option is unknown, `T` is not a
                supported type, or the function is a generator.
            RuntimeError: The app's worker is running.
        """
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

    def subscription[T, R](
        self, name: str, *types: EventType[T] | str, **options: Unpack[SubscriptionOptions]
    ) -> Callable[[Callable[[Delivery[T]], R]], Callable[[Delivery[T]], R]]:
        """Returns a decorator that subscribes the decorated function to events.

        The handler takes one `Delivery`, and is called at least once for each matching event. It
        runs and ends as the handler of `App.job` does. The decorator returns the function
        unchanged.

        ```python
        @app.subscription("receipts", order_placed)
        def send_receipt(delivery: Delivery[Order]) -> None:
            mailer.send(delivery.event.subject, delivery.event.data.amount)
        ```

        The subscription gets the events that are fanned out after it was first stored; for earlier
        ones, see `SubscriptionOptions.backfill`. Deliveries run concurrently and in no fixed order,
        unless you set `Policy.in_order`.

        Args:
            name: Letters, digits, `.`, `_` and `-`. The database knows the subscription by this
                name, so change it only with `rename`.
            *types: At least one `EventType`, name or glob. In a glob, `*` matches one segment, and
                `**` any number. The payload of an `EventType` is parsed as its model. Any other is
                parsed as the `T` of the handler's `Delivery[T]`.
            **options: The policy, a filter and more; see `SubscriptionOptions`.

        Raises:
            InvalidError: No type is given, the name already has a handler, an option is unknown, or
                the function is a generator.
            RuntimeError: The app's worker is running.
        """
        return self._subscribe(name, types, options, takes_batch=False)

    def batch_subscription[T, R](
        self,
        name: str,
        *types: EventType[T] | str,
        batch: int | None = None,
        **options: Unpack[DeliveryOptions],
    ) -> Callable[[Callable[[Batch[T]], R]], Callable[[Batch[T]], R]]:
        """Returns a decorator that subscribes a function which handles many events in one call.

        Use it for bulk writes. The handler takes one `Batch`, which describes the outcomes. A call
        takes one slot and has one timeout. It does not wait for the batch to fill, and it has no
        steps, progress or log.

        ```python
        @app.batch_subscription("search", order_placed, batch=200)
        def index(batch: Batch[Order]) -> None:
            search.add_all([delivery.event.data for delivery in batch.deliveries])
        ```

        Args:
            name: The subscription's name: letters, digits, `.`, `_` and `-`.
            *types: At least one `EventType`, name or glob, as for `subscription`.
            batch: The most deliveries in a call, from 2 to 1,000. It is required, unless the
                subscription is `SubscriptionOptions.pipelined`, which makes 500 the default.
            **options: The other fields of `SubscriptionOptions`.

        Raises:
            InvalidError: `batch` is missing or out of range, no type is given, the name already has
                a handler, or an option is unknown.
            RuntimeError: The app's worker is running.
        """
        size: SubscriptionOptions = {} if batch is None else {"batch": batch}
        return self._subscribe(name, types, {**options, **size}, takes_batch=True)

    def _subscribe[F: Callable[[Any], object]](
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

    def periodic[T](
        self,
        kind: JobKind[T, Any],
        cron: str,
        arguments: T | None = None,
        **options: Unpack[PeriodicOptions],
    ) -> None:
        """Declares a periodic job, which enqueues one job at each tick of a cron expression.

        A tick gets one job however many workers run, and the handler finds the tick's time in
        `Job.tick_at`. Use this for times that your code fixes. For times that users choose, see
        `JobKind.set_schedule`.

        ```python
        app.periodic(build_report, "30 2 * * *", time_zone="Europe/Berlin")
        ```

        Args:
            kind: The kind of the jobs, from `App.job`.
            cron: Minute, hour, day of month, month and weekday, optionally with seconds in front,
                or a name such as `@daily`. If both day fields are restricted, either may match. An
                invalid expression raises `EngineError` when the declarations are stored.
            arguments: The arguments of each job; `{}` by default.
            **options: The name, the time zone and more; see `PeriodicOptions`.

        Raises:
            InvalidError: The arguments do not fit the kind, an option is unknown, or the app
                already has a periodic job of this name.
            RuntimeError: The app's worker is running.
        """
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
        """Declares a subscription that sends its events to a broker, without a handler.

        The app's workers deliver the events. Only types that are declared as `external` leave the
        database. In a test nothing is sent.

        ```python
        order_placed = app.event("order.placed", Order, external=True)
        app.forward(
            "orders.out",
            order_placed,
            sink="kafka",
            settings={"url": KAFKA_URL, "topic": "orders"},
            pipelined=True,  # Keeps the order of each key.
        )
        ```

        Args:
            name: The subscription's name: letters, digits, `.`, `_` and `-`.
            *types: At least one `EventType`, name or glob, as for `subscription`.
            sink: The kind of destination, such as `kafka` or `nats`. The command
                `postrider subscriptions sinks` lists them with their settings.
            settings: The sink's settings; none by default. They are checked when the declarations
                are stored, and a secret among them needs Postrider's master key.
            **options: The policy, a filter and more; see `SubscriptionOptions`.

        Raises:
            InvalidError: No type is given, another forward has this name, or an option is unknown.
            RuntimeError: The app's worker is running.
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
        """Declares a watch, which records an event for each insert, update and delete in a table.

        Triggers record the event in the writer's transaction, whichever program writes.

        ```python
        order_changed = app.event("order.changed")
        app.watch("orders", order_changed, "order:{id}", columns=["state"], include="new")
        ```

        The payload has `op`, which is `created`, `updated` or `deleted`, and the primary key as
        `key`. An update also has the names of the `changed` columns. `WatchOptions.include` adds
        the values. A `TRUNCATE` records one event, whose `op` is `truncated`.

        The table must exist when the declarations are stored. Creating or changing the watch needs
        the privileges of Postrider's owner, and the right to create triggers on the table.

        Args:
            table: The table's name.
            type: The type of the events. Raise its `version` when you change the watch.
            subject: A template for the event's subject, with columns that are NOT NULL in braces.
            **options: The columns, the values to include and more; see `WatchOptions`.

        Raises:
            InvalidError: An option is unknown, or `columns` is a string instead of a list.
            RuntimeError: The app's worker is running.
        """
        self._require_stopped()
        self._watches.append(watch_of(table, type, subject, options))

    def timer(
        self, kind: JobKind[Any, Any], table: str, column: str, **options: Unpack[TimerOptions]
    ) -> None:
        """Declares a timer, which keeps a job for each row of a table, due at a time in that row.

        Triggers set the job in the writer's transaction. An update of the time moves the job, and a
        delete or a null cancels it. The job's arguments are the row's primary key, as in
        `{"id": 42}`, and its header `postrider-timer` has the column's time.

        ```python
        @dataclass
        class Appointment:
            id: int  # The table's primary key.


        @app.job("appointment.remind")
        def remind(job: Job[Appointment]) -> None:
            send_reminder(job.arguments.id, starts_at=job.headers["postrider-timer"])


        app.timer(remind, "appointments", "starts_at", before=timedelta(days=1))
        ```

        A job that has started is left alone, so the handler must expect the row to be gone.

        `declare` and a worker's start wait until the existing rows have their jobs. They raise
        `EngineError` if the table or column is missing or unfit.

        Args:
            kind: The kind of the jobs, from `App.job`. A kind can have only one timer.
            table: The name of a table with a primary key.
            column: The name of a column of type `timestamptz`, `timestamp` or `date`.
            **options: An offset from that time, the job's key and more; see `TimerOptions`.

        Raises:
            InvalidError: An option is invalid, or the kind already has a timer.
            RuntimeError: The app's worker is running.
        """
        self._require_stopped()
        declared = timer_of(kind, table, column, options)
        if self._timers.setdefault(kind.name, declared) is not declared:
            raise invalid("kind", f"{kind.name} already has a timer; use another kind for this one")

    def rename(self, former: str, name: str) -> None:
        """Declares that the subscription or job kind `name` was called `former`.

        It keeps its jobs, steps, order and idempotency keys. The former name goes on standing for
        it, so older code can still declare and enqueue under that name. The call can stay in the
        code: in a fresh database, it only reserves `former` for `name`.

        ```python
        @app.job("mail.receipt")
        def send_receipt(job: Job[int]) -> None: ...


        app.rename("receipt", "mail.receipt")
        ```

        Raises:
            RuntimeError: The app's worker is running.
        """
        self._require_stopped()
        self._renames.append({"former": former, "name": name})

    def around[Hook: AnyHook](self, hook: Hook) -> Hook:
        """Adds a hook that runs around each handler. Use it as a decorator.

        A hook is a generator that gets the `Job` or `Delivery`, and yields once. The handler runs
        at the `yield`, in the same thread or task, and its exception is raised there. The hook can
        raise another error in its place, but catching the error does not make the job succeed.

        ```python
        @app.around
        def timed(message: Job | Delivery) -> Iterator[None]:
            began = time.monotonic()
            try:
                yield
            finally:
                durations.observe(time.monotonic() - began)
        ```

        The first hook that you add is the outermost. A hook with `async def` wraps only async
        handlers. Around a batch handler, a hook runs once and gets the first delivery.

        Raises:
            InvalidError: The function is not a generator.
        """
        self._hooks.add(hook)
        return hook

    def declare(self, *, migrate: bool = True) -> None:
        """Stores the app's declarations in the database, without running a worker.

        A worker does this when it starts. Call it in a deployment if your application may record or
        enqueue before that. It blocks while the engine runs on a connection of its own, and
        repeating it is harmless. With a fleet, it covers every database.

        Args:
            migrate: Whether to install or upgrade Postrider's schema first.

        Raises:
            EngineError: The program `postrider` is missing, a database is unreachable, or a
                declaration is invalid.
        """
        self._store(self._program(), migrate=migrate)

    def run(self, **options: Unpack[RunOptions]) -> None:
        """Runs a worker in this process, and blocks until SIGTERM, Ctrl-C or `stop`.

        It first stores the declarations. At a stop it takes no more jobs, and gives the running
        handlers `RunOptions.grace` to finish. If a handler still runs five seconds after that, its
        job is given back and the process exits, because the job will start elsewhere. A second
        signal, more than a second after the first, ends the process at once.

        The command `python -m postrider_client MODULE` calls this for you. In a web server, use
        `running` or `start` instead.

        Args:
            **options: The concurrency, the queues and more; see `RunOptions`.

        Raises:
            InvalidError: An option is unknown or invalid.
            EngineError: The engine could not start, or has failed.
        """
        self._run(self._session(options, owns_process=True), options)

    def start(self, **options: Unpack[RunOptions]) -> None:
        """Starts a worker in the background of a synchronous server, such as gunicorn.

        It returns at once. The worker runs until `stop`, or until the process exits, which first
        waits for the running handlers. Call it in a module that only the server loads, such as
        `wsgi.py`, so that commands and tests start no worker.

        After any failure, such as an unreachable database, the worker logs the cause and starts
        again within ten seconds. But a handler that goes on after its job was given back ends the
        process.

        A second call does not add a worker: an earlier worker of this process for the same database
        and handlers is kept or replaced.

        Args:
            **options: The concurrency, the queues and more; see `RunOptions`.

        Raises:
            InvalidError: An option is unknown or invalid.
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
        """Runs a worker until nothing is due, and returns a report. Use it under a scheduler.

        It also does the work that its handlers cause, and a round of maintenance. Jobs that fail
        are counted in the report, and raise nothing here. It handles signals as `run` does.

        ```python
        report = app.run_once(deadline=240)
        print(report.completed, "jobs completed; next work at", report.next_due_at)
        ```

        Args:
            deadline: The time after which no job starts; 5 minutes by default, at most a day. The
                running jobs then get `RunOptions.grace`, and are given back if they need longer.
            **options: The concurrency, the queues and more; see `RunOptions`.

        Raises:
            InvalidError: An option is unknown or invalid.
            EngineError: The engine could not start, or has failed.
        """
        session = self._session(options, *once_flags(deadline), owns_process=True)
        self._run(session, options)
        return to_run_report(session.report_line)

    async def run_once_async(
        self, *, deadline: Duration = DEADLINE, **options: Unpack[RunOptions]
    ) -> RunReport:
        """Runs a worker on the caller's event loop until nothing is due, and returns a report.

        It has the arguments and errors of `run_once`, but handles no signals and never ends the
        process.
        """
        session = self._session(options, *once_flags(deadline), owns_process=False)
        await self._serve(session, options)
        return to_run_report(session.report_line)

    def rehearse(self, *, concurrency: int = 10) -> Rehearsal:
        """Reports what this code would do with the unfinished jobs and the stored schedules.

        Call it before you deploy a changed workflow or payload type. No step runs, nothing is
        stored, and nothing is declared.

        For a job with steps, the handler runs from its first line, gets its stored results, and is
        stopped where further work would begin. Hooks and the code outside steps do run. If they
        have effects, use a copy of the database.

        For any other job, and for a schedule, only the arguments or the payload are parsed. No
        handler or hook runs.

        ```python
        rehearsal = app.rehearse()
        if not rehearsal.is_safe:
            sys.exit(str(rehearsal))
        ```

        Args:
            concurrency: How many jobs to rehearse at once. A job that differs takes two seconds.

        Raises:
            EngineError: The engine could not start, has failed, or was stopped before the end.
        """
        options = RunOptions(concurrency=concurrency, migrate=False)
        session = self._session(options, "--rehearse", owns_process=False)
        self._run(session, options)
        return to_rehearsal(session.report_line)

    async def rehearse_async(self, *, concurrency: int = 10) -> Rehearsal:
        """Reports what this code would do with the unfinished jobs and the stored schedules.

        It is `rehearse` for a coroutine, and runs async handlers on the caller's event loop.
        """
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
        """Runs a worker on the caller's event loop, until `stop` or until its task is cancelled.

        Use it in an application that handles signals and failures itself. It never ends the
        process, not even if a handler goes on after its job was given back. So exit after it has
        returned, or that handler can run beside the job's next attempt.

        Args:
            **options: The concurrency, the queues and more; see `RunOptions`.

        Raises:
            InvalidError: An option is unknown or invalid.
            EngineError: The engine could not start, or has failed.
        """
        await self._serve(self._session(options, owns_process=False), options)

    @contextlib.asynccontextmanager
    async def running(self, **options: Unpack[RunOptions]) -> AsyncIterator[None]:
        """Runs a worker during the body of an `async with`, such as a web server's lifespan.

        The body begins once the worker is ready. Leaving it stops the worker gracefully.

        ```python
        @contextlib.asynccontextmanager
        async def lifespan(api: FastAPI) -> AsyncIterator[None]:
            async with app.running(concurrency=4):
                yield
        ```

        If the engine ends meanwhile, the process gets a SIGTERM, so that your platform can restart
        it. If a handler goes on after its job was given back, the process exits a second later with
        code 1, because the job will start elsewhere.

        Args:
            **options: The concurrency, the queues and more; see `RunOptions`.

        Raises:
            InvalidError: An option is unknown or invalid.
            EngineError: The engine could not start, or has failed.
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
        """Begins a graceful stop of the app's workers in this process, and returns at once.

        They take no more jobs, and give the running handlers `RunOptions.grace` to finish. Any
        thread or handler may call this. It does nothing if no worker runs.
        """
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

        if self._continue_after_rollback is not None:
            line["continue_after_rollback"] = self._continue_after_rollback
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
        work = self._work(options, owns_process=owns_process, reads="--rehearse" in flags)
        return Session(replace(work, flags=[*work.flags, *flags]))

    def _work(self, options: RunOptions, *, owns_process: bool, reads: bool = False) -> Work:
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
            **({"reads": True} if reads else {}),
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
