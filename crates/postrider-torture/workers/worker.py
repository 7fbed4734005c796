#!/usr/bin/env python3
"""The handlers of a torture run in Python: `postrider torture --worker THIS_FILE`.

It exchanges the lines of `postrider torture-worker` with the driver, and now and then blocks its
event loop for longer than a lease. It needs psycopg.
"""

import asyncio
import contextlib
import itertools
import json
import os
import random
import sys
import threading
import time
from concurrent.futures import Future
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import psycopg

sys.path.insert(0, str(Path(__file__).parents[3] / "clients/python/src"))
from interpreter import Line, Run
from postrider_client import App, Batch, Delivery, Job, Retry, Snooze, dumps

EFFECT = "insert into torture.effect (subscription, event_id) values (%s, %s)"
OPTIONS: dict[str, tuple[str, Any]] = {
    "--backoff": ("backoff", str),
    "--batch": ("batch", int),
    "--in-order": ("in_order", str),
    "--lanes": ("lanes", str),
    "--max-attempts": ("max_attempts", int),
    "--queue": ("queue", str),
    "--rate": ("rate", str),
    "--running": ("running_max", int),
    "--timeout-ms": ("timeout", lambda text: int(text) / 1000),
}

# How long a guilty job blocks: longer than the timeout of healthy jobs.
BLOCK_SECONDS = 12

# Guilty jobs replace the random blocks, and one that hangs should end its worker within the run.
has_guilty = any(declaration.startswith("guilty ") for declaration in sys.argv[1:])
app, calls, connections = App(), itertools.count(), asyncio.Semaphore(2)
waiting: dict[int, Future[str]] = {}
block = SimpleNamespace(at=time.monotonic() + random.uniform(5, 30))


def report(line: Line) -> None:
    print(json.dumps(line), flush=True)


async def ask(start: Line, *, may_block: bool = False) -> str:
    """Reports the start and the end of a call, and returns the outcome that the driver decides."""
    call, outcome = next(calls), "stopped"
    answer = waiting[call] = Future[str]()
    report({"call": call, **start})
    try:
        if may_block and time.monotonic() > block.at:
            print("blocking the event loop", file=sys.stderr)
            threading.Event().wait(random.choice([2, 20]))
            block.at = time.monotonic() + random.uniform(30, 90)
        outcome = await asyncio.wrap_future(answer)
    finally:
        del waiting[call]
        report({"call": call, "end": outcome})
    return outcome


async def attempt(message: Job | Delivery) -> None:
    start: Line = {"attempt": message.attempt, "job": message._held().job_id}
    if isinstance(message, Job):
        start |= {"subscription": message.kind, "arguments": dumps(message.arguments)}
    else:
        start |= {"subscription": message.subscription, "event": str(message.event.id)}

    outcome = await ask(start, may_block=not has_guilty)
    if outcome != "done":
        raise Snooze(0.2) if outcome == "snooze" else Retry("failed on purpose")


async def interpret(job: Job) -> object:
    return await Run(job, report, ask).interpret()


async def misbehave(job: Job) -> None:
    """Commits the misdeed that the job names, and then waits for its interruption."""

    async def throw() -> None:
        raise KeyboardInterrupt("thrown on purpose")

    report({"misdeed": job.arguments})
    match job.arguments:
        case "throw":
            await asyncio.create_task(throw())
        case "block":
            threading.Event().wait(BLOCK_SECONDS)
        case "abort":
            os.abort()
        case "exit":
            sys.exit(3)
        case "hang":
            while True:
                with contextlib.suppress(asyncio.CancelledError):
                    await asyncio.Future()
    await asyncio.Future()


async def attempt_in_transaction(delivery: Delivery) -> None:
    async with connections, await psycopg.AsyncConnection.connect(os.environ["DATABASE_URL"]) as db:
        await db.execute(EFFECT, [delivery.subscription, delivery.event.id])
        await attempt(delivery)
        await delivery.complete_async(db)


async def attempt_batch(batch: Batch) -> None:
    async def attempt_one(delivery: Delivery) -> None:
        try:
            await attempt(delivery)
        except (Retry, Snooze) as error:
            batch.fail(delivery, error)
        else:
            effects.append([delivery.subscription, delivery.event.id])

    effects: list[list[object]] = []
    await asyncio.gather(*map(attempt_one, batch.deliveries))
    if not batch.subscription.endswith("transactional"):
        return
    async with connections, await psycopg.AsyncConnection.connect(os.environ["DATABASE_URL"]) as db:
        await db.cursor().executemany(EFFECT, effects)
        await batch.complete_async(db)


def declare(name: str, *words: str) -> None:
    pairs = list(itertools.pairwise(words))
    options = {OPTIONS[flag][0]: OPTIONS[flag][1](text) for flag, text in pairs if flag in OPTIONS}
    types = [text for flag, text in pairs if flag == "--type"]
    if name.startswith("batch-handler"):
        app.batch_subscription(name, *types, **options)(attempt_batch)
    elif types:
        handler = attempt_in_transaction if name == "transactional" else attempt
        options["coalesce"] = "--coalesce" in words
        app.subscription(name, *types, **options)(handler)
    else:
        handlers: dict[str, Any] = {"programs": interpret, "guilty": misbehave}
        app.job(name, **options)(handlers.get(name, attempt))


def read_outcomes() -> None:
    # Unbuffered, because a thread that holds the lock of `sys.stdin` would abort the exit.
    with open(0, "rb", buffering=0, closefd=False) as lines:
        for call, outcome in map(bytes.split, lines):
            if (answer := waiting.get(int(call))) and answer.set_running_or_notify_cancel():
                answer.set_result(outcome.decode())


for declaration in sys.argv[1:]:
    declare(*declaration.split())
threading.Thread(target=read_outcomes, daemon=True).start()
app.run(
    concurrency=50,
    migrate=False,
    name=f"{os.environ['HOSTNAME']}:{os.getpid()}",
    stuck_after=30 if has_guilty else 600,
)
