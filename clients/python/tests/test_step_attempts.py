"""Steps with attempts of their own, and the fresh attempts that a stored step gives its job."""

import asyncio
import contextlib
import pickle
from functools import partial
from typing import Any, NoReturn, cast

import psycopg
import pytest
from conftest import DATABASE_URL, PATIENCE, Project
from postrider_client import (
    App,
    AsyncRecorder,
    Discard,
    InvalidError,
    Job,
    Recorder,
    Retry,
    Snooze,
    StepError,
    StepFailed,
)
from postrider_client.testing import Run
from test_drivers import DRIVERS, result
from test_steps import declared, never

HOUR = 3600


def throw(error: Exception) -> NoReturn:
    raise error


def errors(runs: list[Run], job: int) -> list[str]:
    own = [run for run in runs if isinstance(run.message, Job) and run.message.id == job]
    return [type(run.error).__name__ if run.error else "none" for run in own]


def test_only_the_last_failure_reaches_the_handler_and_every_later_run(project: Project) -> None:
    app, caught, refunds = App(schema=project.schema), list[StepFailed](), list[int]()

    @app.job("attempts.saga", max_attempts=1, backoff=[HOUR])
    def saga(job: Job) -> None:
        try:
            job.step("ship", partial(throw, KeyError("street")), max_attempts=2)
        except Exception as error:
            assert isinstance(error, StepFailed)
            caught.append(error)
            job.step("refund", lambda: refunds.append(job.attempt))
        if len(caught) == 1:
            raise Snooze(0)

    testing = declared(app)
    saga.enqueue(project.db)
    with pytest.raises(KeyError, match="street"):
        testing.run_due()
    assert caught == []

    testing.advance(2 * HOUR)
    assert [list(run.failed_steps) for run in testing.run_due()] == [["ship"], []]
    first, later = caught
    assert str(first) == "step `ship` failed after 2 attempts: KeyError: 'street'"
    assert vars(first) == vars(later) == vars(pickle.loads(pickle.dumps(first)))
    assert "in throw" in later.error and refunds == [2]


def test_outcomes_and_mistakes_inside_a_step(project: Project) -> None:
    app, db = App(schema=project.schema), project.db
    raised = {"retry": Retry("busy", delay=0), "discard": Discard("no"), "snooze": Snooze(HOUR)}

    @app.job("attempts.outcome", backoff=[HOUR])
    async def outcome(job: Job[str]) -> None:
        work = partial(throw, raised[job.arguments]) if job.arguments in raised else object
        async with asyncio.TaskGroup() as group:
            group.create_task(job.step_async("a", work, max_attempts=3))

    @app.job("attempts.mistakes")
    def mistakes(job: Job) -> None:
        for attempts in cast(list[int], [0, 1001, True, "3"]):
            with pytest.raises(InvalidError, match="max_attempts"):
                job.step("a", never, max_attempts=attempts)
        with pytest.raises(TypeError, match="step_async"):
            job.step("a", lambda: asyncio.sleep(0), max_attempts=1)
        with pytest.raises(InvalidError, match="commit after"), psycopg.connect(DATABASE_URL) as tx:
            job.step("b", tx.commit, connection=tx, max_attempts=1)

    testing = declared(app)
    jobs = [*outcome.enqueue_many(db, [*raised, "unstorable"]), mistakes.enqueue(db)]
    runs = testing.run_due(raise_errors=False)
    assert [errors(runs, job) for job, _ in jobs] == [
        ["Retry", "Retry", "StepFailed"],
        ["StepFailed"],
        ["Snooze"],
        ["Unstorable"],
        ["none"],
    ]
    states = [job.state for job in testing.enqueued(db, outcome)]
    assert states == ["discarded", "discarded", "pending", "discarded"]


def test_a_stored_step_renews_the_attempts_unless_the_handler_knew_its_last(
    project: Project,
) -> None:
    app = App(schema=project.schema)

    @app.job("attempts.renewed", max_attempts=2)
    def renewed(job: Job[bool]) -> None:
        if job.attempt == 2:
            job.step("a", lambda: job.is_last_attempt if job.arguments else repr(job))
        raise Retry("again", delay=0)

    testing = declared(app)
    unaware, aware = renewed.enqueue_many(project.db, [False, True])
    runs = testing.run_due(raise_errors=False)
    assert (len(errors(runs, unaware.id)), len(errors(runs, aware.id))) == (3, 2)


def test_an_attempt_is_not_the_last_once_a_step_has_earned_another(project: Project) -> None:
    app, seen = App(schema=project.schema), list[bool]()

    @app.job("attempts.last", max_attempts=1)
    def last(job: Job) -> None:
        def hang() -> None:
            job.interrupted.wait(PATIENCE)
            raise ConnectionError("the interruption closed it")

        try:
            with contextlib.suppress(StepFailed):
                job.step("flaky", partial(throw, Retry("busy", delay=0)), max_attempts=2)
            job.step("slow", hang, timeout=0.01)
        finally:
            seen.append(job.is_last_attempt)

    testing = declared(app)
    last.enqueue(project.db)
    testing.run_due(raise_errors=False)
    assert seen == [False, False, True]


def test_a_timeout_uses_an_attempt_of_its_step_and_ends_with_that_step(project: Project) -> None:
    app, db = App(schema=project.schema), project.db

    @app.job("attempts.thread", max_attempts=1)
    def thread(job: Job) -> object:
        def work() -> None:
            job.interrupted.wait(PATIENCE)
            raise ConnectionError("the interruption closed it")

        try:
            return job.step("slow", work, timeout=0.01)
        except StepFailed as failure:
            return failure.attempts

    @app.job("attempts.coroutine", max_attempts=1, backoff="1ms")
    async def coroutine(job: Job) -> object:
        try:
            return await job.step_async("slow", asyncio.Future, max_attempts=2, timeout=0.01)
        except StepFailed as failure:
            return failure.attempts

    @app.job("attempts.abandoned", max_attempts=1, timeout=1)
    async def abandoned(job: Job) -> None:
        began = asyncio.Event()

        async def work() -> None:
            began.set()
            await asyncio.Future()

        step = asyncio.create_task(job.step_async("lost", work, timeout=HOUR))
        await began.wait()
        step.cancel()
        # Only the job's own timeout ends this, which is paused while a step is timed.
        await asyncio.sleep(PATIENCE)

    testing = declared(app)
    for kind in (thread, coroutine, abandoned):
        kind.enqueue(db)
    with pytest.raises(TimeoutError, match="in step `slow`"):
        testing.run_due()
    while project.rows("select from job"):
        testing.run_due(raise_errors=False)

    ends = [(job.state, job.output) for job in testing.enqueued(db)]
    assert ends == [("completed", 1), ("completed", 2), ("discarded", None)]
    assert project.rows("select from job_step where name = 'lost'") == []


def test_the_writes_of_a_failed_step_are_undone_with_every_driver(project: Project) -> None:
    app = App(schema=project.schema)
    written = app.event("attempts.written")

    @app.job("attempts.driver")
    def drive(job: Job[str]) -> None:
        is_async = job.arguments.startswith("async")
        recorder: Any = (AsyncRecorder if is_async else Recorder)(schema=project.schema)
        step: Any = job.step_async if is_async else partial(asyncio.to_thread, cast(Any, job.step))

        async def transact(tx: Any) -> None:
            write = partial(recorder.record, tx, written.name, job.arguments)

            async def fail(name: str) -> None:
                await result(write(name))
                if name == "aborts":
                    await result(recorder.record(tx, "undeclared", "a"))
                raise ValueError

            def work(name: str) -> object:
                return fail(name) if is_async else asyncio.run(fail(name))

            await step("before", partial(write, "before"), connection=tx, max_attempts=1)
            for name in ("raises", "aborts"):
                with pytest.raises(StepFailed):
                    await step(name, partial(work, name), connection=tx, max_attempts=1)
            await step("after", partial(write, "after"), connection=tx)

        async def connect() -> None:
            async with DRIVERS[job.arguments]() as tx:
                await transact(tx)

        asyncio.run(connect())

    testing = declared(app)
    drive.enqueue_many(project.db, DRIVERS)
    testing.run_due()
    events = [(event.subject, event.data) for event in testing.recorded(project.db, written)]
    assert events == [(driver, name) for driver in DRIVERS for name in ("before", "after")]


def test_failures_among_concurrent_steps(project: Project) -> None:
    app, db = App(schema=project.schema), project.db
    worked, winners = list[int](), list[str]()

    @app.job("attempts.beside", max_attempts=1)
    async def beside(job: Job) -> None:
        async def outlast() -> None:
            await asyncio.wait([failing])
            worked.append(job.attempt)

        work = partial(throw, Retry("busy", delay=0))
        failing = asyncio.create_task(job.step_async("fails", work, max_attempts=2))
        with contextlib.suppress(StepFailed):
            await asyncio.gather(failing, job.step_async("outlasts", outlast))

    @app.job("attempts.race")
    async def race(job: Job[str]) -> None:
        decided = asyncio.Event()

        async def work(name: str) -> None:
            if name != job.arguments:
                await decided.wait()
            if name == "failure":
                raise ValueError

        steps = [
            asyncio.create_task(job.step_async(n, partial(work, n), max_attempts=1), name=n)
            for n in ("result", "failure")
        ]
        done, _ = await asyncio.wait(steps, return_when=asyncio.FIRST_COMPLETED)
        winners.extend(f"{job.arguments}: {task.get_name()}" for task in done)
        decided.set()
        await asyncio.gather(*steps, return_exceptions=True)
        if job.attempt == 1:
            raise Retry("again", delay=0)

    @app.job("attempts.shared", max_attempts=1)
    async def shared(job: Job) -> None:
        async with await psycopg.AsyncConnection.connect(DATABASE_URL) as tx:
            step = partial(job.step_async, connection=tx, max_attempts=1)
            await step("outer", lambda: step("inner", int))
            async with asyncio.TaskGroup() as group:
                group.create_task(step("a", asyncio.Future))
                group.create_task(step("b", asyncio.Future))

    testing = declared(app)
    job = beside.enqueue(db).id
    race.enqueue_many(db, ["result", "failure"])
    shared.enqueue(db)
    runs = testing.run_due(raise_errors=False)

    assert errors(runs, job) == ["Retry", "none"] and worked == [1]
    assert sorted(winners) == ["failure: failure"] * 2 + ["result: result"] * 2
    [error] = [run.error for run in runs if run.name == shared.name]
    assert isinstance(error, StepError) and "own connection" in str(error)
    assert "inner" not in str(error)


async def test_a_job_built_by_hand_tries_a_step_once() -> None:
    job = Job(id=1, kind="k", arguments=None, is_last_attempt=True)
    assert job.is_last_attempt and job.step("a", int, timeout=1) == 0

    with pytest.raises(StepFailed, match="after 1 attempt: KeyError"):
        job.step("b", partial(throw, KeyError()), max_attempts=3)
    with pytest.raises(StepFailed):
        await job.step_async("c", partial(throw, KeyError()), timeout=1)
    with pytest.raises(KeyError):
        job.step("d", partial(throw, KeyError()))
