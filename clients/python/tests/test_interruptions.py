"""A suspension, a kill or a deployment does not change what a handler does."""

import asyncio
import contextlib
import json
import os
import signal
from collections import Counter
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import programs
import pytest
from conftest import PATIENCE, SCHEMA, Project, Server, finished, said
from postrider_client import App, Discard, Job, Recorder, Snooze, StepError, Suspended
from postrider_client._steps import waits
from postrider_client.testing import Testing

PROGRAMS = 3
# The first round has every kind of step and wait.
FIRST_SEED = 1935
ROUNDS = 50 if os.environ.get("POSTRIDER_TEST_LONG") else 1


class Trial:
    """Runs the programs of some seeds, and compares each disturbed job with its straight one."""

    def __init__(self, project: Project, seeds: range) -> None:
        self.project, self.recorder = project, Recorder(schema=project.schema)
        self.testing = Testing(programs.new_app(str(project.folder), project.schema))
        self.testing.app.declare()
        self.jobs: dict[int, tuple[int, str, str]] = {}
        self.straight = {seed: self.enqueue(seed, "straight", "") for seed in seeds}

        # The events are recorded once the first runs have shown their subjects.
        self.recorded: set[str] = set()
        self.finish()

    def enqueue(self, seed: int, how: str, point: str) -> int:
        is_async = seed % 3 > 0
        program = programs.generate(seed, is_async=is_async)
        arguments = {"program": program, "how": how, "point": point}
        kind = "coroutine" if is_async else "thread"

        job = self.recorder.enqueue(self.project.db, kind, arguments).id
        self.jobs[job] = (seed, how, point)
        return job

    def finish(self) -> None:
        awaited = """select distinct subject from job_step
            where finished_at is null and subject ~ '^(early|late):'"""
        while self.project.rows("select from job"):
            for (subject,) in self.project.rows(awaited):
                if subject not in self.recorded:
                    self.recorded.add(subject)
                    (self.project.folder / subject).touch()
                    self.recorder.record(self.project.db, "came", subject, 7)

            for run in self.testing.run_due(raise_errors=False):
                if run.name != "child" and run.error not in run.failed_steps.values():
                    assert isinstance(run.error, Suspended | None)

    def noted(self, what: str) -> dict[int, Counter[Any]]:
        notes: dict[int, Counter[Any]] = {job: Counter() for job in self.jobs}
        for line in (self.project.folder / programs.EFFECTS).read_text().splitlines():
            job, kind, *details = json.loads(line)
            if kind == what:
                notes[job][tuple(details)] += 1
        return notes

    def suspend_at_each_point(self) -> None:
        waits = self.noted("wait")
        for seed, job in self.straight.items():
            for (point,) in [("all",), *waits[job]]:
                self.enqueue(seed, "suspension", point)

        self.finish()
        self.compare("suspension", cut={})

    def end_process_at_each_point(self, how: str) -> None:
        effects = self.noted("effect")
        jobs = [
            self.enqueue(seed, how, f"{where} {name}")
            for seed, job in self.straight.items()
            for name, _ in effects[job]
            for where in ("in", "after")
            if not name.endswith(("loser", "child"))
        ]

        worker = self.project.start(programs.__file__, PROGRAMS_FOLDER=str(self.project.folder))
        for _ in jobs:
            said(worker, "reached")
        worker.send_signal(signal.SIGKILL if how == "kill" else signal.SIGTERM)
        finished(worker, -signal.SIGKILL if how == "kill" else 0)

        stored = set(self.project.rows("select job_id, name from job_step"))
        children = self.testing.enqueued(self.project.db, "child")
        stored |= {tuple(child.arguments[:2]) for child in children if child.due_at is None}
        begun = self.noted("effect")
        cut = {job: [each for each in begun[job] if (job, each[0]) not in stored] for job in jobs}
        self.finish()
        self.compare(how, cut)

    def compare(self, how: str, cut: dict[int, list[Any]]) -> None:
        effects = self.noted("effect")
        rows = self.project.rows("select id, state::text, output, attempt from job_history")
        ends = {job: (state, output) for job, state, output, _ in rows}
        attempts = {job: attempt for job, *_, attempt in rows}
        retried = "select job_id, sum(failures - 1) from job_step where kind = 'failure' group by 1"
        retries = dict(self.project.rows(retried))

        for job, case in self.jobs.items():
            if case[1] == how:
                straight = self.straight[case[0]]
                assert set(effects[straight].values()) == {1}, case
                assert effects[job].keys() == effects[straight].keys(), case
                assert effects[job] <= effects[straight] + Counter(cut.get(job, [])), case
                assert ends[job] == ("completed", ends[straight][1]), case
                assert how == "kill" or attempts[job] == 1 + retries.get(job, 0), case


@pytest.mark.parametrize("first", range(FIRST_SEED, FIRST_SEED + ROUNDS * PROGRAMS, PROGRAMS))
def test_generated_programs_have_the_same_effects(project: Project, first: int) -> None:
    trial = Trial(project, range(first, first + PROGRAMS))
    trial.suspend_at_each_point()
    trial.end_process_at_each_point("deployment")
    trial.end_process_at_each_point("kill")


def test_the_first_round_has_every_kind_of_step_and_wait() -> None:
    seeds = range(FIRST_SEED, FIRST_SEED + PROGRAMS)
    text = json.dumps([programs.generate(seed, is_async=seed % 3 > 0) for seed in seeds])
    assert all(f'"{kind}"' in text for kind in [*programs.WAITS, "timed", "failed", "retried"])


async def errors_of(
    server: Server, kind: str, handler: Callable[[Job], object], arguments: list[Any]
) -> list[BaseException | None]:
    """Runs a job for each argument until it ends or sleeps, and returns how each run ended."""
    app = App(schema=SCHEMA)
    defined = app.job(f"flow.{kind}", max_attempts=1)(handler)
    app.declare(migrate=False)

    defined.enqueue_many(server.db, arguments)
    return [run.error for run in await Testing(app).run_due_async(raise_errors=False)]


async def test_a_second_wait_fails_whether_or_not_the_first_is_over(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    # On a busy machine the second thread can begin much later.
    monkeypatch.setattr(waits, "SECOND_WAIT_WITHIN", PATIENCE)

    async def handle(job: Job[tuple[str, int]]) -> None:
        form, duration = job.arguments

        async def later() -> None:
            await asyncio.gather(job.step_async("step", int))
            await job.sleep_async("second", duration)

        def in_threads() -> None:
            with ThreadPoolExecutor() as pool:
                list(pool.map(job.sleep, ["first", "second"], [duration] * 2))

        if form == "threads":
            return await asyncio.to_thread(in_threads)
        second = later() if form == "later" else job.sleep_async("second", duration)
        await asyncio.gather(
            job.sleep_async("first", duration), second, return_exceptions=form == "hidden"
        )
        return None

    forms = ["at once", "later", "hidden", "threads"]
    cases = [(form, duration) for form in forms for duration in (0, 3600)]
    for error in await errors_of(server, "second", handle, cases):
        assert isinstance(error, StepError) and "one wait at a time" in str(error)


async def test_a_wait_after_a_suspension_or_a_cancellation_is_no_second_one(server: Server) -> None:
    async def handle(job: Job[bool]) -> None:
        first = asyncio.create_task(job.sleep_async("first", 3600))
        try:
            await (first if job.arguments else asyncio.sleep(0))
        finally:
            first.cancel()
            await job.sleep_async("second", 0)

    errors = await errors_of(server, "finally", handle, [True, False])
    assert [type(error) for error in errors] == [Suspended, type(None)]


async def test_a_wait_lets_concurrent_steps_finish_first(server: Server) -> None:
    done = []

    async def handle(job: Job) -> None:
        async def work(name: str) -> None:
            await job.report_progress_async(name)
            done.append(name)

        async def steps() -> None:
            await job.step_async("a", lambda: work("a"))
            await job.step_async("b", lambda: work("b"))

        async with asyncio.TaskGroup() as group:
            group.create_task(job.sleep_async("rest", 3600))
            group.create_task(steps())

    [error] = await errors_of(server, "beside", handle, [None])
    assert isinstance(error, Suspended) and done == ["a", "b"]


@pytest.mark.parametrize("cancels", [False, True])
async def test_a_race_has_the_same_winner_on_every_run(server: Server, cancels: bool) -> None:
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


async def test_a_sleep_inside_a_step_fails(server: Server) -> None:
    def handle(job: Job[int]) -> None:
        with contextlib.suppress(StepError):
            job.step("outer", lambda: job.sleep("rest", job.arguments))

    for error in await errors_of(server, "inside", handle, [0, 3600]):
        assert "`rest`: cannot sleep or wait inside the step `outer`" in str(error)


async def test_a_step_that_fails_unawaited_fails_the_attempt(server: Server) -> None:
    async def handle(job: Job[str]) -> None:
        step: Awaitable[object] = asyncio.create_task(job.step_async("a", lambda: 1 / 0))
        if job.arguments == "before the end":
            await job.sleep_async("rest", 0)
        elif job.arguments == "caught":
            with contextlib.suppress(ZeroDivisionError):
                await step

    errors = await errors_of(server, "unawaited", handle, ["before the end", "after", "caught"])
    assert [type(error) for error in errors] == [ZeroDivisionError, ZeroDivisionError, type(None)]


async def test_an_outcome_counts_from_within_a_task_group(server: Server) -> None:
    async def handle(job: Job[bool]) -> None:
        async def choose() -> None:
            raise Snooze(3600) if job.arguments else Discard("no")

        async with asyncio.TaskGroup() as group:
            group.create_task(choose())

    errors = await errors_of(server, "outcome", handle, [True, False])
    assert [type(error) for error in errors] == [Snooze, Discard]
