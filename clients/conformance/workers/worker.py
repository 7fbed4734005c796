"""The Python package's worker for the table. With the argument `threads`, handlers are not async.

Both styles share one interpreter. In a thread its coroutines never wait, so they need no loop.
"""

import asyncio
import contextlib
import json
import os
import signal
import sys
import time
from collections.abc import AsyncIterator, Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Any, NoReturn

import psycopg
from postrider_client import (
    App,
    Batch,
    ChildFailed,
    Delivery,
    Discard,
    Job,
    Policy,
    Retry,
    Snooze,
    StepFailed,
    dumps,
    loads,
)

IN_THREADS = sys.argv[1:] == ["threads"]
GATES = Path(os.environ["CONFORMANCE_GATES"])
POLICY = Policy(
    max_attempts=3,
    backoff=[timedelta(hours=2)],
    timeout=timedelta(hours=1),
    version=int(os.environ["CONFORMANCE_VERSION"]),
)

Action = dict[str, Any]


@dataclass
class Script:
    name: str
    does: list[Action] = field(default_factory=list)
    batch_does: list[Action] = field(default_factory=list)
    value: Any = None


def value_of(text: str) -> object:
    special = {"NaN": float("nan"), "LARGE": "x" * 300_000}
    return special[text] if text in special else loads(text)


def explode(message: str, cause: str | None) -> NoReturn:
    raise RuntimeError(message) from (OSError(cause) if cause else None)


def finish(coroutine: Coroutine[Any, Any, object]) -> object:
    """Runs a coroutine that never waits."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value
    raise AssertionError("a handler in a thread has awaited something")


def in_style(function: Callable[..., Coroutine[Any, Any, object]]) -> Callable[..., object]:
    return (lambda *arguments: finish(function(*arguments))) if IN_THREADS else function


async def call(target: object, method: str, *arguments: object, **options: object) -> Any:
    if IN_THREADS:
        return getattr(target, method)(*arguments, **options)
    return await getattr(target, f"{method}_async")(*arguments, **options)


@contextlib.asynccontextmanager
async def transaction() -> AsyncIterator[object]:
    url = os.environ["DATABASE_URL"]
    if IN_THREADS:
        with psycopg.connect(url) as connection:
            yield connection
    else:
        async with await psycopg.AsyncConnection.connect(url) as async_connection:
            yield async_connection


@dataclass(frozen=True)
class Run:
    name: str
    message: Job | Delivery
    completed: Job | Delivery | Batch
    """What `complete` applies to."""
    connection: Any = None

    def report(self, field: str, value: object) -> None:
        os.write(1, f"{json.dumps([self.name, field, value])}\n".encode())

    def report_failure(self, failure: StepFailed) -> None:
        fields = {"step": failure.step, "error": failure.error, "attempts": failure.attempts}
        self.report("failures", fields | {"is_child": isinstance(failure, ChildFailed)})

    async def perform_all(self, actions: list[Action]) -> object:
        output = None
        for action in actions:
            output = await self.perform(action)
        return output

    async def perform(self, action: Action) -> object:
        message, argument = self.message, action[action["action"]]
        delay = timedelta(hours=action.get("hours", 0))

        match action["action"]:
            case "output":
                return value_of(argument)
            case "fail":
                explode(argument, action.get("cause"))
            case "discard":
                raise Discard(argument)
            case "retry":
                raise Retry(argument, delay=delay)
            case "snooze_hours":
                raise Snooze(timedelta(hours=argument))
            case "panic":
                raise SystemExit(argument)
            case "crash":
                os.kill(os.getpid(), signal.SIGKILL)

            case "effect":
                self.report("effects", argument)
            case "is_last_attempt":
                self.report("results", dumps(message.is_last_attempt))
            case "hold":
                await self.hold()
            case "in_attempt" if message.attempt == argument:
                return await self.perform_all(action["does"])
            case "when" if (GATES / argument).exists():
                return await self.perform_all(action["does"])
            case "begun_by" if message.first_version == argument:
                return await self.perform_all(action["does"])
            case "try":
                await self.attempt(argument, action["catch"])
            case "sequence":
                return await self.perform_all(argument)
            case "together":
                await self.together(argument, action.get("style", 0))
            case "pause_ms" if IN_THREADS:
                time.sleep(argument / 1000)
            case "pause_ms":
                await asyncio.sleep(argument / 1000)

            case "step":
                await self.step(argument, action)
            case "step_key":
                self.report("effects", message.step_idempotency_key(argument))
            case "rename_step":
                message.rename_step(argument, action["to"])
            case "drop_step":
                message.drop_step(argument)
            case "sleep":
                await call(message, "sleep", argument, delay)
            case "wait":
                await self.wait(argument, action, delay)
            case "wait_until":
                await self.wait_until(argument, action, delay)
            case "call":
                await self.call_child(argument, action)
            case "map":
                await self.map_children(argument, action["children"])
            case "race":
                await self.race(argument, action["branches"])
            case "progress":
                await call(message, "report_progress", value_of(argument))

            case "transaction":
                async with transaction() as connection:
                    await replace(self, connection=connection).perform_all(argument)
            case "write":
                statement = "insert into written values (%s, %s)"
                executed = self.connection.execute(statement, [self.name, argument])
                if not IN_THREADS:
                    await executed
            case "complete":
                output = [value_of(action["output"])] if "output" in action else []
                await call(self.completed, "complete", self.connection, *output)
            case "enqueue" | "record":
                await self.send(argument, action)

        return None

    async def hold(self) -> None:
        self.report("effects", "held")
        try:
            while not (GATES / self.name).exists():
                if IN_THREADS:
                    self.message.interrupted.wait(0.05)
                    self.message.raise_if_interrupted()
                else:
                    await asyncio.sleep(0.05)
        except BaseException:
            self.report("effects", "interrupted")
            raise

    async def attempt(self, actions: list[Action], after_error: list[Action]) -> None:
        try:
            await self.perform_all(actions)
        except Exception as error:
            if isinstance(error, StepFailed):
                self.report_failure(error)
            await self.perform_all(after_error)

    async def together(self, actions: list[Action], style: int) -> None:
        if IN_THREADS:
            with ThreadPoolExecutor(len(actions)) as threads:
                list(threads.map(in_style(self.perform), actions))
        elif style == 0:
            await asyncio.gather(*map(self.perform, actions))
        elif style == 1:
            async with asyncio.TaskGroup() as group:
                for action in actions:
                    group.create_task(self.perform(action))
        else:
            for end in await asyncio.gather(*map(self.perform, actions), return_exceptions=True):
                if isinstance(end, BaseException):
                    raise end

    async def race(self, name: str, branches: list[Action]) -> None:
        works = {
            each["name"]: in_style(partial(self.perform_all, each["does"])) for each in branches
        }
        winner = await call(self.message, "race", name, works)
        self.report("winners", f"{name}: {winner.branch}")

    async def step(self, name: str, action: Action) -> None:
        async def work() -> object:
            self.report("effects", name)
            await self.perform_all(action.get("does", []))
            return value_of(action.get("result", "null"))

        options = {"connection": self.connection, "max_attempts": action.get("max_attempts")}
        if "timeout_ms" in action:
            options["timeout"] = timedelta(milliseconds=action["timeout_ms"])

        result = await call(self.message, "step", name, in_style(work), **options)
        self.report("results", dumps(result))

    async def wait(self, name: str, action: Action, timeout: timedelta) -> None:
        types = action.get("types", signalled)
        options = {key: action[key] for key in action.keys() & {"filter", "without_tenant"}}
        event = await call(
            self.message, "wait_for_event", name, types, self.name, timeout=timeout, **options
        )

        self.report("heard", event and event.type)
        self.report("results", dumps(event and event.data))

    async def wait_until(self, name: str, action: Action, timeout: timedelta) -> None:
        async def check() -> object:
            is_released = (GATES / action.get("gate", self.name)).exists()
            self.report("effects", name)
            return is_released and value_of(action["result"])

        found = await call(
            self.message, "wait_until", name, in_style(check), signalled, self.name, timeout=timeout
        )
        self.report("results", dumps(found))

    async def call_child(self, name: str, action: Action) -> None:
        script = Script(**action["child"])
        is_detached = action.get("detached", False)
        output = await call(self.message, "call", name, kind, script, detached=is_detached)
        self.report("results", dumps(output))

    async def map_children(self, name: str, payloads: list[dict[str, Any]]) -> None:
        scripts = [Script(**payload) for payload in payloads]
        children = await call(self.message, "map", name, kind, scripts)
        self.report("effects", f"{children.failed} of {len(children)} failed")

        entries = list(children) if IN_THREADS else [entry async for entry in children]
        for entry in entries:
            if isinstance(entry, ChildFailed):
                self.report_failure(entry)
            self.report("results", dumps("failed" if isinstance(entry, ChildFailed) else entry))

    async def send(self, name: str, action: Action) -> None:
        script = Script(name, value=value_of(action.get("value", "null")))
        options = {key: action[key] for key in action.keys() & {"tenant", "key", "headers"}}

        if action["action"] == "record":
            await call(single, "record", self.connection, name, script, **options)
        else:
            delay = timedelta(hours=action.get("hours", 0))
            await call(kind, "enqueue", self.connection, script, delay=delay, **options)


def begin(message: Job | Delivery, script: Script, **more: object) -> Run:
    source = message.event if isinstance(message, Delivery) else message
    fields = {
        "attempt": message.attempt,
        "idempotency_key": message.idempotency_key,
        "tenant": source.tenant,
        "key": source.key,
        "headers": dict(source.headers),
        "value": dumps(script.value),
    }

    run = Run(script.name, message, message)
    run.report("runs", fields | more)
    return run


async def handle_job(job: Job[Script]) -> object:
    return await begin(job, job.arguments).perform_all(job.arguments.does)


def handle_job_in_thread(job: Job[Script]) -> object:
    return finish(handle_job(job))


async def handle_delivery(delivery: Delivery[Script]) -> object:
    script = delivery.event.data
    run = begin(delivery, script, type=delivery.event.type, is_replay=delivery.is_replay)
    return await run.perform_all(script.does)


async def handle_batch(batch: Batch[Script]) -> None:
    for delivery in batch.deliveries:
        script = delivery.event.data
        try:
            await begin(delivery, script, batch=len(batch.deliveries)).perform_all(script.does)
        except Exception as error:
            batch.fail(delivery, error)

    for delivery in batch.deliveries:
        script = delivery.event.data
        await Run(script.name, delivery, batch).perform_all(script.batch_does)


app = App(strict=True, continue_after_rollback=(GATES / "continue").exists())
signalled = app.event("test.signal")
app.event("test.card.declined")
single, batched, both = (
    app.event(f"test.{name}", Script) for name in ("single", "batched", "both")
)

job_handler: Callable[[Job[Script]], object] = handle_job_in_thread if IN_THREADS else handle_job
kind = app.job("test.job", **POLICY)(job_handler)
app.job("test.brief", **POLICY | Policy(timeout=1))(job_handler)
app.subscription("test.deliveries", single, both, **POLICY)(in_style(handle_delivery))
app.batch_subscription("test.batches", batched, both, batch=10, **POLICY)(in_style(handle_batch))

if (GATES / "rehearse").exists():
    affected = [job for each in app.rehearse(concurrency=50).findings for job in each.job_ids]
    print(json.dumps(["", "affected", affected]))
else:
    app.run(concurrency=50, migrate=False, grace=int(os.environ["CONFORMANCE_GRACE_MS"]) / 1000)
