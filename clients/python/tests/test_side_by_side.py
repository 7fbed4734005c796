"""Steps, waits and races with asyncio and threads. `clients/conformance` has the shared rules."""

import asyncio
import contextlib
import threading
from collections.abc import Awaitable, Callable
from typing import Any

import pytest
from conftest import PATIENCE, SCHEMA, Server
from postrider_client import App, Discard, InvalidError, Job, Snooze, Suspended, Winner
from postrider_client.testing import Testing


async def errors_of(
    server: Server,
    kind: str,
    handler: Callable[[Job], object],
    arguments: list[Any],
    *,
    strict: bool = True,
) -> list[BaseException | None]:
    """Runs a job for each argument until it ends or sleeps, and returns how each run ended."""
    app = App(schema=SCHEMA, strict=strict)
    defined = app.job(f"flow.{kind}", max_attempts=1)(handler)
    app.declare(migrate=False)

    defined.enqueue_many(server.db, arguments)
    return [run.error for run in await Testing(app).run_due_async(raise_errors=False)]


async def test_a_cancelled_wait_does_not_suspend_its_job(server: Server) -> None:
    async def handle(job: Job[bool]) -> None:
        first = asyncio.create_task(job.sleep_async("first", 3600))
        try:
            await (first if job.arguments else asyncio.sleep(0))
        finally:
            first.cancel()
            await job.sleep_async("second", 0)

    errors = await errors_of(server, "finally", handle, [True, False])
    assert [type(error) for error in errors] == [Suspended, type(None)]


@pytest.mark.parametrize("cancels", [False, True])
async def test_the_same_step_ends_first_on_every_run(server: Server, cancels: bool) -> None:
    story = []

    async def handle(job: Job) -> None:
        decided = asyncio.Event()

        async def slow() -> None:
            story.append("began")
            await decided.wait()

        loser = asyncio.create_task(job.step_async("slow", slow), name="slow")
        winner = asyncio.create_task(job.step_async("quick", int), name="quick")
        done, _ = await asyncio.wait([loser, winner], return_when=asyncio.FIRST_COMPLETED)
        story.extend(task.get_name() for task in done)

        if cancels:
            loser.cancel()
        decided.set()
        await asyncio.wait([loser])
        if len(story) == 2:
            raise Snooze(0)

    await errors_of(server, f"race.{int(cancels)}", handle, [None])
    assert story == ["began", "quick", "quick"]


async def test_a_cancelled_step_does_not_run_again_after_its_compensation(
    server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    story: list[str] = []
    began = asyncio.Event()

    async def ship() -> None:
        story.append("ship")
        if not began.is_set():
            began.set()
            await asyncio.Future()

    async def handle(job: Job) -> None:
        is_first_run = not story
        shipping = asyncio.create_task(job.step_async("ship", ship))
        if is_first_run:
            await began.wait()
            shipping.cancel()

        await asyncio.wait([shipping])
        if shipping.cancelled():
            await job.step_async("refund", story.append, "refund")
        if is_first_run:
            raise Snooze(0)

    await errors_of(server, "compensated", handle, [None])
    assert story == ["ship", "refund"]
    assert "cancelled while it ran, and the handler went on to `refund`" in caplog.text


async def test_without_strict_a_sleep_inside_a_step_works_and_warns_once(
    server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    def handle(job: Job[int]) -> None:
        job.step("outer", lambda: job.sleep(f"rest:{job.arguments}", job.arguments))

    errors = await errors_of(server, "inside", handle, [0, 3600], strict=False)
    assert {type(error) for error in errors} == {type(None), Suspended}
    assert caplog.text.count("is inside a step, `outer`") == 1 and "`strict`" in caplog.text


@pytest.mark.parametrize("strict", [True, False])
async def test_a_step_that_fails_unawaited_fails_a_strict_attempt(
    server: Server, caplog: pytest.LogCaptureFixture, strict: bool
) -> None:
    async def handle(job: Job[str]) -> None:
        step: Awaitable[object] = asyncio.create_task(job.step_async("a", lambda: 1 / 0))
        if job.arguments == "before the end":
            await job.sleep_async("rest", 0)
        elif job.arguments == "caught":
            with contextlib.suppress(ZeroDivisionError):
                await step

    cases = ["before the end", "after", "caught"]
    errors = await errors_of(server, f"unawaited.{int(strict)}", handle, cases, strict=strict)
    assert sum(isinstance(error, ZeroDivisionError) for error in errors) == (2 if strict else 0)
    assert errors.count(None) == (1 if strict else 3)
    assert ("nothing awaited it" in caplog.text) != strict


async def test_a_race_returns_while_a_step_on_a_thread_goes_on(server: Server) -> None:
    begun, decided = threading.Event(), threading.Event()

    def handle(job: Job) -> None:
        def slow() -> None:
            begun.set()
            assert decided.wait(PATIENCE)
            raise ValueError("this failure is nobody's")

        def quick() -> object:
            return job.step("quick", lambda: begun.wait(PATIENCE))

        branches = {"slow": lambda: job.step("slow", slow, max_attempts=2), "quick": quick}
        assert job.race("race", branches) == Winner("quick", True)
        decided.set()

    assert await errors_of(server, "threads", handle, [None]) == [None]


async def test_a_handler_goes_on_after_steps_on_an_event_loop_of_its_own(server: Server) -> None:
    def handle(job: Job) -> None:
        async def first() -> None:
            steps = [asyncio.create_task(job.step_async(name, int)) for name in "ab"]
            await asyncio.wait(steps, return_when=asyncio.FIRST_COMPLETED)

        asyncio.run(first())
        job.sleep("rest", 0)

    assert await errors_of(server, "own_loop", handle, [None] * 5) == [None] * 5


async def test_a_race_that_is_cancelled_stops_its_branches(server: Server) -> None:
    async def handle(job: Job) -> None:
        began = asyncio.Event()

        async def work() -> None:
            began.set()
            await asyncio.Future()

        branches = {
            "work": lambda: job.step_async("work", work),
            "rest": lambda: job.sleep_async("rest", 3600),
        }
        race = asyncio.create_task(job.race_async("race", branches))
        await began.wait()
        race.cancel()
        await job.sleep_async("after", 0)

    assert await errors_of(server, "cancelled", handle, [None]) == [None]


async def test_in_a_job_built_by_hand_the_first_branch_wins() -> None:
    job = Job(id=1, kind="k", arguments=None)
    assert job.race("a", {"one": lambda: 1, "two": lambda: 2}) == Winner("one", 1)
    assert await job.race_async("b", {"one": lambda: asyncio.sleep(0, 1)}) == Winner("one", 1)

    with pytest.raises(TypeError, match="race_async"):
        job.race("c", {"one": lambda: asyncio.sleep(0)})
    mistakes: list[Any] = [{}, [int], {"one": 1}, {1: int}]
    for branches in mistakes:
        with pytest.raises(InvalidError, match="branches"):
            job.race("d", branches)


async def test_an_outcome_counts_from_within_a_task_group(server: Server) -> None:
    async def handle(job: Job[bool]) -> None:
        async def choose() -> None:
            raise Snooze(3600) if job.arguments else Discard("no")

        async with asyncio.TaskGroup() as group:
            group.create_task(choose())

    errors = await errors_of(server, "outcome", handle, [True, False])
    assert [type(error) for error in errors] == [Snooze, Discard]
