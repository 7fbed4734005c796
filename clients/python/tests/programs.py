"""Small random programs of steps and waits, and the handlers that run them.

A program is a tree of lists. Each part gets a number from the part before it and returns another,
so that a wrong result on a later run changes the effects that follow.
"""

import asyncio
import contextlib
import itertools
import json
import os
import threading
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

from postrider_client import App, ChildFailed, Discard, Job, Retry, StepFailed

Part = list[Any]

EFFECTS = "effects.jsonl"
WAITS = ["sleep", "event", "either", "until", "call", "map"]
SIMPLE = ["steps", "loop", "branch", "except", "finally", "swallow"]
CONCURRENT = ["gather", "gather_all", "group", "asyncio.wait", "race", "open_race", "timeout"]


def generate(seed: int, *, is_async: bool) -> Part:
    random, names = Random(seed), map(str, itertools.count())

    def part(depth: int, *, may_wait: bool, is_alone: bool) -> Part:
        if depth == 0:
            # A step that will be retried ends the run at once, which may cut a step beside it.
            steps = ["step", "step", "step", "timed", "failed", *["retried"] * is_alone]
            kind = random.choice(steps + WAITS * may_wait)
            return [kind, next(names), random.randrange(4)]

        kind = random.choice(SIMPLE + CONCURRENT * is_async)
        # A job has one wait at a time, so only one of two concurrent parts may have any.
        waits = random.sample([may_wait, False], 2) if kind in CONCURRENT[:4] else [may_wait] * 2
        is_alone = is_alone and kind not in CONCURRENT[:4]
        inner = [part(random.randrange(depth), may_wait=each, is_alone=is_alone) for each in waits]
        return [kind, next(names), *inner]

    ending = ["steps", "", ["sleep", "rest", 0], ["step", "last", 0]]
    return ["steps", "", part(3, may_wait=True, is_alone=True), ending]


@dataclass
class Run:
    """One run of a handler. `point` is where its job is disturbed, and `how` says in which way."""

    job: Job
    is_async: bool
    folder: str
    program: Part
    how: str
    point: str

    async def perform(self, part: Part, value: int, prefix: str = "") -> int:
        kind, name = part[0], prefix + part[1]
        if kind == "step":
            return await self.step(name, value, turns=part[2])
        if kind == "timed":
            return await self.step(name, value, turns=part[2], timeout=3600)
        if kind in ("failed", "retried"):
            return await self.compensate(name, value, attempts=1 if kind == "failed" else 3)
        if kind in ("call", "map"):
            return await self.children(kind, name, value, count=part[2])
        if kind in WAITS:
            return await self.wait(kind, name, value)

        async def first(given: int = value, prefix: str = prefix) -> int:
            return await self.perform(part[2], given, prefix)

        async def second(given: int = value) -> int:
            return await self.perform(part[3], given, prefix)

        match kind:
            case "steps":
                return await second(await first())
            case "loop":
                for turn in range(2):
                    value = await first(value, f"{name}.{turn}.")
                return value
            case "branch":
                return await (first() if await self.step(name, value) % 2 else second())
            case "except":
                try:
                    value = await first()
                    return int(await self.call("step", name, lambda: 1 // 0))
                except Exception:
                    return await second(value)
            case "finally":
                try:
                    return await first()
                finally:
                    await second()
            case "swallow":
                with contextlib.suppress(Exception):
                    return await second(await first())
                return -1
            case "gather":
                return sum(await asyncio.gather(first(), second()))
            case "gather_all":
                results = await asyncio.gather(first(), second(), return_exceptions=True)
                return sum(each for each in results if isinstance(each, int))
            case "group":
                async with asyncio.TaskGroup() as group:
                    tasks = [group.create_task(first()), group.create_task(second())]
                return sum(task.result() for task in tasks)
            case "asyncio.wait":
                done, _ = await asyncio.wait([asyncio.create_task(f()) for f in (first, second)])
                return sum(task.result() for task in done if not task.exception())
            case "race" | "open_race":
                return await first(await self.race(name, value, cancels=kind == "race"))
            case _:
                async with asyncio.timeout(3600):
                    return await second(await asyncio.wait_for(first(), 3600))

    async def call(self, method: str, *arguments: object, **options: object) -> Any:
        if self.is_async:
            return await getattr(self.job, f"{method}_async")(*arguments, **options)
        return getattr(self.job, method)(*arguments, **options)

    async def step(self, name: str, value: int, turns: int = 0, timeout: int | None = None) -> int:
        async def work() -> int:
            self.note("effect", name, value)
            await self.reach(f"in {name}")
            for _ in range(turns if self.is_async else 0):
                await self.job.report_progress_async(name)
            return (value * 31 + len(name) + turns) % 1009

        function = work if self.is_async else lambda: finish(work())
        result = await self.call("step", name, function, timeout=timeout)
        await self.reach(f"after {name}")
        return int(result)

    async def compensate(self, name: str, value: int, attempts: int) -> int:
        def fail() -> None:
            raise Retry(str(value), delay=0)

        try:
            return int(await self.call("step", name, fail, max_attempts=attempts))
        except StepFailed as failure:
            return await self.step(f"{name} undo", int(failure.error) + failure.attempts)

    async def children(self, kind: str, name: str, value: int, count: int) -> int:
        items = [
            [self.job.id, f"{name}.{place} child", value + place] for place in range(count + 1)
        ]
        if kind == "call":
            try:
                return int(await self.call("call", name, "child", items[0]))
            except ChildFailed as failure:
                return int(failure.error)

        children = await self.call("map", name, "child", items[1:])
        for each in [each async for each in children] if self.is_async else children:
            value = value * 3 + (int(each.error) if isinstance(each, ChildFailed) else each)
        return value

    async def race(self, name: str, value: int, *, cancels: bool) -> int:
        """The step that begins first cannot win, unless a later run changes the order."""
        decided = asyncio.Event()

        async def lose() -> int:
            self.note("effect", f"{name} loser", value)
            await decided.wait()
            return -1

        loser = asyncio.create_task(self.job.step_async(f"{name} loser", lose))
        winner = asyncio.create_task(self.step(name, value))
        try:
            done, _ = await asyncio.wait([loser, winner], return_when=asyncio.FIRST_COMPLETED)
        finally:
            if cancels:
                loser.cancel()
            decided.set()

        await asyncio.wait([loser, winner])
        return sum(task.result() for task in done)

    async def wait(self, kind: str, name: str, value: int) -> int:
        self.note("wait", name)
        is_late = self.how == "suspension" and self.point in (name, "all")
        if kind == "sleep":
            await self.call("sleep", name, 0.001 if is_late else 0)
            return value

        subject = f"{'late' if is_late else 'early'}:{name}"
        if kind == "until":
            check = Path(self.folder, subject).exists
            return value + int(
                await self.call("wait_until", name, check, "came", subject, timeout=3600)
            )

        types = ["went", "came"] if kind == "either" else "came"
        event = await self.call("wait_for_event", name, types, subject, timeout=3600)
        return value + int(event.data)

    async def reach(self, point: str) -> None:
        """In a process that the test will end, stays at the chosen point until that happens."""
        if point != self.point or not os.environ.get("PROGRAMS_FOLDER"):
            return

        os.write(1, b"reached\n")
        if not self.is_async:
            (threading.Event() if self.how == "kill" else self.job.interrupted).wait()
            return
        await asyncio.Future()

    def note(self, *what: object) -> None:
        note(self.folder, self.job.id, *what)


def note(folder: str, job: int, *what: object) -> None:
    file = os.open(f"{folder}/{EFFECTS}", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
    os.write(file, f"{json.dumps([job, *what])}\n".encode())
    os.close(file)


def finish(coroutine: Any) -> Any:
    """Runs a coroutine that never has to wait, so that one interpreter serves threads too."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value


def new_app(folder: str, schema: str | None = None) -> App:
    app = App(schema=schema)
    app.event("came")
    app.event("went")

    @app.job("child", backoff="1ms")
    async def child(job: Job[tuple[int, str, int]]) -> int:
        parent, name, value = job.arguments
        note(folder, parent, "effect", name, value)
        if value % 3 == 0:
            raise Discard(str(value))
        return value * 7 % 1009

    @app.job("coroutine", max_attempts=2, backoff="1ms", timeout=3600)
    async def coroutine(job: Job) -> int:
        run = Run(job, True, folder, **job.arguments)
        return await run.perform(run.program, 1)

    @app.job("thread", max_attempts=2, backoff="1ms", timeout=3600)
    def thread(job: Job) -> object:
        run = Run(job, False, folder, **job.arguments)
        return finish(run.perform(run.program, 1))

    return app


if __name__ == "__main__":
    new_app(os.environ["PROGRAMS_FOLDER"]).run(concurrency=1000, grace=0, migrate=False)
