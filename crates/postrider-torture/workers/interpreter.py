"""Runs the program in a job of the load `programs`. `src/program.rs` describes its parts."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

from postrider_client import ChildFailed, Job, StepFailed, dumps, loads

# Longer than any run, so that no timeout makes up for a lost wake-up.
WAIT_SECONDS = 24 * 3600

Line = dict[str, object]


class DeclinedError(Exception):
    """The failure that a program catches."""


def decline() -> None:
    raise DeclinedError("declined on purpose")


@dataclass
class Run:
    """One run of a program. `report` writes a line, and `ask` also awaits the driver's answer."""

    job: Job
    report: Callable[[Line], None]
    ask: Callable[[Line], Awaitable[str]]

    async def interpret(self) -> object:
        value = self.job.arguments["value"]
        self.got("arguments", value)

        name = self.job.arguments.get("name", "p")
        number = self.job.arguments.get("input", 1)
        result = await self.perform(self.job.arguments["program"], name, number)
        await self.job.report_progress_async([value])
        return [result, value]

    async def perform(self, part: dict[str, Any], name: str, number: int) -> int:
        async def first(given: int, letter: str = "a") -> int:
            return await self.perform(part["first"], name + letter, given)

        async def second(given: int) -> int:
            return await self.perform(part["second"], f"{name}b", given)

        match part["kind"]:
            case "step":
                return await self.step(name, number, part["value"])
            case "sleep":
                await self.job.sleep_async(name, 0.2)
                return number
            case "wait":
                await self.wait(name, "program.awaited")
                return number
            case "either":
                await self.wait(name, ["program.decoy", "*.awaited"], '$.type != "program.decoy"')
                return number
            case "until":
                await self.until(name, part["value"])
                return number
            case "failure":
                return await self.fail(name)
            case "race":
                return await self.race(name, number, part["value"])
            case "sequence":
                return await second(await first(number))
            case "loop":
                return await first(await first(number), "c")
            case "branch":
                return await (first(number) if number % 2 else second(number))
            case "together":
                async with asyncio.TaskGroup() as group:
                    one, other = group.create_task(first(number)), group.create_task(second(number))
                return one.result() + 2 * other.result()
            case "catch":
                try:
                    number = await first(number)
                    return int(await self.job.step_async(name, decline))
                except DeclinedError:
                    return await second(number)
            case "compensate":
                number = await first(number)
                try:
                    return await self.fail(name)
                except StepFailed:
                    return await second(number)
            case "call":
                child = self.child(part["first"], f"{name}a", number)
                return self.number_of(await self.job.call_async(name, self.job.kind, child))
            case "map":
                return await self.map(part, name, number)
            case "finally":
                try:
                    return await first(number)
                finally:
                    await second(number)
            case unknown:
                raise ValueError(f"this worker does not know the part `{unknown}`")

    async def race(self, name: str, number: int, value: str) -> int:
        decided = asyncio.Event()
        loser = asyncio.create_task(self.step(f"{name} loser", number, value, decided))
        winner = asyncio.create_task(self.step(name, number, value))
        try:
            result = await next(asyncio.as_completed([loser, winner]))
            decided.set()
            await asyncio.gather(loser, winner)
        finally:
            loser.cancel()
            winner.cancel()
        return result

    async def step(
        self, name: str, number: int, value: str, end: asyncio.Event | None = None
    ) -> int:
        """Runs a step, whose work lasts until the driver has answered and `end` is set."""

        async def work() -> object:
            await self.ask({"program": self.job.arguments["number"], "step": name, "input": number})
            if end:
                await end.wait()
            return [(number * 31 + len(name)) % 1009, loads(value)]

        result = await self.job.step_async(name, work)
        self.got(name, result)
        return int(result[0])

    async def fail(self, name: str) -> int:
        return int(await self.job.step_async(name, decline, max_attempts=2))

    def child(self, part: object, name: str, number: int) -> dict[str, object]:
        return {**self.job.arguments, "program": part, "name": name, "input": number}

    def number_of(self, output: list[Any]) -> int:
        """Returns the number in a child's output, and tells the driver the value beside it."""
        self.got("arguments", output[1])
        return int(output[0])

    async def map(self, part: dict[str, Any], name: str, number: int) -> int:
        parts = {"a": part["first"], "b": part["second"], "c": {"kind": "failure"}}
        items = [self.child(inner, name + letter, number) for letter, inner in parts.items()]
        children = await self.job.map_async(name, self.job.kind, items)

        numbers = [
            1 if isinstance(result, ChildFailed) else self.number_of(result)
            async for result in children
        ]
        return sum(position * each for position, each in enumerate(numbers, 1))

    def subject(self, name: str) -> str:
        return f"program:{self.job.arguments['number']}:{name}"

    async def until(self, name: str, value: str) -> None:
        subject = self.subject(name)

        async def check() -> object:
            outcome = await self.ask({"program": self.job.arguments["number"], "check": subject})
            if outcome not in {"done", "snooze"}:
                raise ConnectionError("the driver could not check")
            return outcome == "done" and [loads(value)]

        result = await self.job.wait_until_async(
            name, check, "program.awaited", subject, timeout=WAIT_SECONDS
        )
        self.got(name, result)

    async def wait(self, name: str, types: str | list[str], path: str | None = None) -> None:
        event = await self.job.wait_for_event_async(
            name, types, self.subject(name), timeout=WAIT_SECONDS, filter=path
        )
        self.got(name, event.data if event else None)

    def got(self, name: str, value: object) -> None:
        """Tells the driver which value the handler was given."""
        self.report({"program": self.job.arguments["number"], "got": name, "value": dumps(value)})
