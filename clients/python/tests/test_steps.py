"""Steps, waits, groups and job control, with the real program in a test database."""

import asyncio
import contextlib
import logging
import subprocess
import threading
from dataclasses import dataclass, replace
from datetime import UTC, date, datetime
from decimal import Decimal
from functools import partial
from typing import Any, assert_type, cast

import asyncpg
import psycopg
import pytest
from conftest import DATABASE_URL, PATIENCE, SCHEMA, Project, Server, postrider, until
from postrider_client import (
    App,
    AsyncRecorder,
    Batch,
    Delivery,
    Discard,
    EngineError,
    Event,
    GroupStatus,
    Interrupted,
    InvalidError,
    Job,
    JobKind,
    Recorder,
    Retry,
    StepError,
    Suspended,
    Worker,
)
from postrider_client.testing import Testing
from test_drivers import DRIVERS, result

EXACT = Decimal("0.10000000000000000001")


@dataclass
class Parcel:
    day: date


PARCEL = Parcel(date(2027, 1, 2))


def never() -> None:
    pytest.fail("this step must not run")


def declared(app: App) -> Testing:
    app.declare(migrate=False)
    return Testing(app)


def steps_of(server: Server, job: int) -> list[str]:
    query = f"select name from job_step where job_id = {job} and name > ''"
    return [name for (name,) in server.rows(query)]


async def test_a_result_is_the_same_in_every_run(server: Server) -> None:
    app, worked, seen = App(schema=SCHEMA), list[int](), list[object]()

    @app.job("steps.same", max_attempts=2)
    def same(job: Job) -> None:
        replace(job).step("once", lambda: worked.append(job.attempt))
        plain = job.step("plain", lambda: (PARCEL, EXACT))
        typed = assert_type(job.step("typed", lambda: PARCEL, model=Parcel), Parcel)
        seen.append((job.is_last_attempt, plain, typed))
        with pytest.raises(StepError, match="its own name"):
            job.step("once", never)
        raise Retry("again", delay=0)

    testing = declared(app)
    same.enqueue(server.db)
    runs = await testing.run_due_async(raise_errors=False)
    assert [str(run.error) for run in runs] == ["again"] * 2 and worked == [1]
    assert seen == [(last, [{"day": "2027-01-02"}, EXACT], PARCEL) for last in (False, True)]


async def test_sleeps_and_waits_follow_the_testing_helpers(project: Project) -> None:
    app, db = App(schema=project.schema), project.db
    packed, testing = app.event("packed", Parcel), Testing(app)

    @app.job("thread", max_attempts=1)
    def thread(job: Job) -> object:
        job.report_progress(EXACT)
        job.sleep("rest", 3600)
        event = job.wait_for_event("first", packed, "a", timeout=3600)
        assert_type(event, Event[Parcel] | None)
        return event and event.data, job.wait_for_event("second", "packed", "a", timeout=3600)

    @app.subscription("waiting", packed, filter='$.subject == "old"', max_attempts=1)
    async def coroutine(delivery: Delivery) -> object:
        assert delivery.is_last_attempt
        await delivery.report_progress_async(1)
        await delivery.sleep_async("rest", 3600)
        wait = partial(delivery.wait_for_event_async, type=packed, subject="a", timeout=3600)
        late = await wait("late", since=datetime(3000, 1, 1, tzinfo=UTC))
        event = await wait("any")
        return event and event.data, late

    async def waits_in() -> str | None:
        assert {type(run.error) for run in await testing.run_due_async()} == {Suspended}
        status = thread.status(db, job)
        assert status and (status.state, status.progress) == ("pending", EXACT)
        return status.waits_in

    app.declare()
    job = thread.enqueue(db).id
    packed.record(db, "old", PARCEL)
    assert await waits_in() == "rest"
    testing.advance(3600)
    assert await waits_in() == "first"
    packed.record(db, "a", PARCEL)
    assert await waits_in() == "second"
    testing.advance(3600)
    runs = await testing.run_due_async()
    assert [run.output for run in runs if not run.error] == [(PARCEL, None)] * 2


async def test_a_retry_from_a_wait_passes_over_an_unreadable_event(project: Project) -> None:
    app, db = App(schema=project.schema), project.db
    packed, testing = app.event("packed", Parcel), Testing(app)

    @app.job("unreadable", max_attempts=1)
    def unreadable(job: Job) -> object:
        event = job.wait_for_event("parcel", packed, "odd", timeout=3600)
        return event and event.data

    app.declare()
    job = unreadable.enqueue(db).id
    await testing.run_due_async()
    wrong = Recorder(schema=project.schema).record(db, "packed", "odd", {"weight": 5})
    (run,) = await testing.run_due_async(raise_errors=False)
    assert isinstance(run.error, InvalidError) and run.error.field == "data.day"
    assert f"passes over event {wrong}" in str(run.error)

    packed.record(db, "odd", PARCEL)
    retry = ["jobs", "retry", str(job), "--from-step", "parcel"]
    subprocess.run(["postrider", "--schema", project.schema, *retry], check=True)
    assert (await testing.run_due_async())[-1].output == PARCEL


async def test_a_suspension_is_no_failure_whatever_the_handler_does(
    server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    app, refusals = App(schema=SCHEMA), list[object]()

    @app.job("steps.caught")
    def caught(job: Job[bool]) -> None:
        with pytest.raises(Suspended), contextlib.suppress(Exception):
            job.sleep("rest", 3600)
        with pytest.raises(Suspended):
            job.step("next", never)
        with pytest.raises(Suspended), psycopg.connect(DATABASE_URL) as db:
            job.complete(db)
        refusals.append(job.id)
        if job.arguments:
            raise Discard("replaced")

    @app.job("steps.wrapped")
    async def wrapped(job: Job) -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(job.sleep_async("rest", 3600))

    testing = declared(app)
    jobs = [*caught.enqueue_many(server.db, [False, True]), wrapped.enqueue(server.db)]
    assert [type(run.error) for run in await testing.run_due_async()] == [Suspended] * 3
    assert len(refusals) == 2
    assert not [record for record in caplog.records if record.levelno >= logging.WARNING]
    for job, _ in jobs:
        assert server.rows(f"select state::text, attempt from job where id = {job}") == [
            ("pending", 0)
        ]


async def test_a_step_commits_and_rolls_back_with_every_driver(server: Server) -> None:
    app = App(schema=SCHEMA)
    paid = app.event("steps.paid")

    @app.job("steps.driver", max_attempts=3)
    def drive(job: Job[str]) -> object:
        is_async, begin = job.arguments.startswith("async"), DRIVERS[job.arguments]
        recorder = (AsyncRecorder if is_async else Recorder)(schema=SCHEMA)
        step: Any = job.step_async if is_async else partial(asyncio.to_thread, cast(Any, job.step))

        async def transact() -> object:
            async with begin() as tx:
                assert (await result(recorder.job_status(tx, job.id))).state == "running"
                record = partial(recorder.record, tx, paid.name, f"job:{job.id}", job.attempt)
                event = await step("record", record, connection=tx)
                if job.attempt == 1:
                    raise Retry("before the commit", delay=0)
            if job.attempt == 2:
                raise Retry("after the commit", delay=0)
            return event

        return asyncio.run(transact())

    testing = declared(app)
    jobs = drive.enqueue_many(server.db, DRIVERS)
    await testing.run_due_async(raise_errors=False)
    for job, _ in jobs:
        status = drive.status(server.db, job)
        events = server.rows(f"select id::text, data from event where subject = 'job:{job}'")
        assert status and events == [(status.output, 2)]


async def test_a_later_run_gets_a_result_as_it_was_written(server: Server) -> None:
    app, seen = App(schema=SCHEMA), list[str]()
    value = {"zoe": 1e16, "al": "\0\ud800"}

    @app.job("steps.text")
    def text(job: Job[bool]) -> None:
        with psycopg.connect(DATABASE_URL) as db:
            seen.append(
                repr(job.step("a", lambda: value, connection=db if job.arguments else None))
            )
        if job.attempt == 1:
            raise Retry("again", delay=0)

    testing = declared(app)
    text.enqueue_many(server.db, [False, True])
    await testing.run_due_async(raise_errors=False)
    assert seen == [repr(value)] * 4


async def test_a_result_that_cannot_be_stored_discards_its_job(server: Server) -> None:
    app = App(schema=SCHEMA)
    values = [object(), "x" * 300_000, "x" * 2**24]

    @app.job("steps.unfit")
    def unfit(job: Job[tuple[int, bool]]) -> None:
        index, in_transaction = job.arguments
        with psycopg.connect(DATABASE_URL) as db:
            job.step("bad", lambda: values[index], connection=db if in_transaction else None)

    testing = declared(app)
    cases = [(index, own) for index in range(len(values)) for own in (False, True)]
    jobs = unfit.enqueue_many(server.db, cases)
    await testing.run_due_async(raise_errors=False)
    for job, _ in jobs:
        status = unfit.status(server.db, job)
        assert status and (status.state, status.attempt) == ("discarded", 1)
        assert str(status.error).startswith("step `bad`")


@pytest.mark.usefixtures("small_stack")
async def test_mistakes_fail_the_call_and_not_the_engine(server: Server) -> None:
    app, db = App(schema=SCHEMA), server.db
    names: list[Any] = [7, "\ud800", "x" * 2**24, ""]

    @app.job("steps.thread")
    def thread(job: Job) -> None:
        for name in names:
            with pytest.raises((InvalidError, StepError), match="name"):
                job.step(name, never)
        with pytest.raises(InvalidError, match="time zone"):
            job.wait_for_event("a", "order.paid", "a", timeout=1, since=datetime(2027, 1, 2))
        with pytest.raises(StepError, match="declared"):
            job.wait_for_event("a", "unknown", "a", timeout=1)
        with pytest.raises(StepError, match="1024 bytes"):
            job.report_progress("x" * 2000)
        with pytest.raises(TypeError, match="step_async"):
            job.step("a", lambda: asyncio.sleep(0))
        with pytest.raises(InvalidError, match="not in a transaction"):
            job.step("a", never, connection=db)
        with pytest.raises(InvalidError, match="commit after"), psycopg.connect(DATABASE_URL) as tx:
            job.step("a", tx.commit, connection=tx)

    @app.job("steps.coroutine")
    async def coroutine(job: Job) -> None:
        deep = "(repeat('[', 3000) || repeat(']', 3000))::jsonb"
        db.execute(
            f"select save_step(id, lease_token, 'deep', {deep}) from job where id = {job.id}"
        )
        with pytest.raises(StepError, match="nested too deeply"):
            await job.step_async("deep", never)
        with pytest.raises(RuntimeError, match="block the event loop"):
            job.step("a", never)
        async with await psycopg.AsyncConnection.connect(DATABASE_URL, autocommit=True) as own:
            with pytest.raises(InvalidError, match="not in a transaction"):
                await job.step_async("a", never, connection=own)

    @app.batch_subscription("steps.batch", app.event("steps.batched"), batch=2)
    def batch(batch: Batch) -> None:
        with pytest.raises(RuntimeError, match="batch handler has no steps"):
            batch.deliveries[0].step("a", never)

    testing = declared(app)
    thread.enqueue(db)
    coroutine.enqueue(db)
    db.execute("select record('steps.batched', 'a', '{}')")
    assert [run.error for run in await testing.run_due_async()] == [None] * 3


async def test_no_step_begins_after_an_interruption_or_an_answer(server: Server) -> None:
    app, jobs = App(schema=SCHEMA), list[Job]()

    @app.job("steps.cancelled")
    def cancelled(job: Job) -> None:
        def work() -> None:
            assert cancelled.cancel(server.db, job.id) == "asked_to_stop"
            job.interrupted.wait(PATIENCE)

        job.step("under way", work)
        job.step("next", never)

    @app.job("steps.answered", max_attempts=2)
    def answered(job: Job) -> None:
        jobs.append(job)
        if job.attempt == 1:
            raise Retry("again", delay=0)
        jobs[0].step("late", never)

    testing = declared(app)
    job = cancelled.enqueue(server.db).id
    answered.enqueue(server.db)
    errors = {run.name: run.error for run in await testing.run_due_async(raise_errors=False)}
    assert [type(error) for error in errors.values()] == [Interrupted] * 2
    assert steps_of(server, job) == ["under way"]


async def test_an_open_request_ends_with_the_engine(server: Server) -> None:
    app, ended = App(schema=SCHEMA), threading.Event()

    @app.job("steps.orphan")
    def orphan(job: Job) -> None:
        lock.execute(f"select from job where id = {job.id} for update")
        with pytest.raises(Interrupted, match="the engine has ended"):
            job.report_progress(1)
        ended.set()

    declared(app)
    orphan.enqueue(server.db)
    with psycopg.connect(DATABASE_URL) as lock:
        lock.execute("select set_config('search_path', quote_ident(%s), false)", [SCHEMA])
        blocked = f"""select from pg_stat_activity where query like '%report_progress%'
            and {lock.info.backend_pid} = any(pg_blocking_pids(pid))"""
        serving = asyncio.create_task(app.serve(migrate=False, relay=False))
        await until(lambda: server.rows(blocked))
        [session] = app._sessions
        session._process.kill()
        with pytest.raises(EngineError):
            await serving
        await until(ended.is_set)


async def test_groups_cancellation_and_discard_events(server: Server) -> None:
    app, db, recorder = App(schema=SCHEMA), server.db, AsyncRecorder(schema=SCHEMA)
    finished, failed = app.event("import.finished"), app.event("import.failed")
    other: JobKind[object, None] = app.job("import.other")(print)

    @app.job("import.file", discard_event=failed)
    def file(job: Job[int]) -> None:
        if job.arguments == 1:
            raise Discard("unreadable")

    @app.subscription("import.report", finished, discard_event="import.failed")
    def report(_: Delivery) -> None:
        raise Discard("unsent")

    testing, own = declared(app), await asyncpg.connect(DATABASE_URL)
    jobs = [job for job, _ in file.enqueue_many(db, range(4), group="files", tenant="acme")]
    assert file.status(db, jobs[0]) is other.status(db, jobs[0], tenant="acme") is None
    assert await other.status_async(own, jobs[0], tenant="acme") is None
    assert other.cancel(db, jobs[0], tenant="acme") == "not_found"
    assert await other.cancel_async(own, jobs[0], tenant="acme") == "not_found"
    assert file.cancel(db, jobs[2], tenant="acme") == "cancelled"
    assert await file.cancel_async(own, jobs[3], tenant="acme") == "cancelled"
    assert Recorder(schema=SCHEMA).group_status(db, "files") is None
    with pytest.raises(InvalidError, match='have the tenant "acme"'):
        Recorder(schema=SCHEMA, strict=True).close_group(db, "files", finished)
    with db.transaction(force_rollback=True):
        Recorder(schema=SCHEMA, strict=False).close_group(db, "files", finished)
    Recorder(schema=SCHEMA).close_group(db, "files", finished, tenant="acme")
    with pytest.raises(InvalidError, match="was closed with"):
        await recorder.close_group(own, "files", "import.failed", tenant="acme")
    await testing.run_due_async(raise_errors=False)
    counts = {"total": 4, "completed": 1, "discarded": 1, "cancelled": 2}
    status = await recorder.group_status(own, "files", tenant="acme")
    assert status == GroupStatus(state="finished", unfinished=0, **counts)
    events = server.rows("select data from event where type = 'import.failed' order by seq")
    assert events == [(1,), (counts,)]
    await own.close()


async def test_a_worker_over_http_knows_its_last_attempt_but_has_no_steps(server: Server) -> None:
    postrider("jobs declare steps.pulled --sink pull --max-attempts 1")
    worker = Worker(server.url, token=server.token)

    @worker.job("steps.pulled")
    def pulled(job: Job) -> None:
        worker.stop()
        assert job.is_last_attempt
        job.step("a", never)

    job = Recorder(schema=SCHEMA).enqueue(server.db, "steps.pulled").id
    await worker.serve()
    assert "over HTTP has no steps" in (await server.ended(job))[2]


async def test_a_job_built_by_hand_just_runs_its_steps() -> None:
    job = Job(id=1, kind="k", arguments=None)
    assert job.step("a", lambda: (1, 2)) == [1, 2]
    assert await job.step_async("b", lambda: asyncio.sleep(0, PARCEL), model=Parcel) == PARCEL
    job.sleep("c", 3600)
    job.report_progress(1)
    assert job.wait_for_event("d", "packed", "a", timeout=3600) is None
    with pytest.raises(InvalidError, match=r"step `e`: result\.day: is missing"):
        job.step("e", dict, model=Parcel)


async def test_a_job_is_answered_only_after_the_steps_that_it_left_running(server: Server) -> None:
    app, charges = App(schema=SCHEMA), list[int]()

    @app.job("steps.left", max_attempts=1)
    async def left(job: Job) -> None:
        async def charge() -> None:
            await job.report_progress_async(1)
            charges.append(job.id)

        await asyncio.gather(job.step_async("charge", charge), job.step_async("charge", charge))

    testing = declared(app)
    job, _ = left.enqueue(server.db)
    [run] = await testing.run_due_async(raise_errors=False)
    assert "is already running" in str(run.error)
    assert charges == [job] and "charge" in steps_of(server, job)


async def test_an_unstorable_result_discards_from_a_task_group(server: Server) -> None:
    app = App(schema=SCHEMA)

    @app.job("steps.grouped")
    async def grouped(job: Job) -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(job.step_async("odd", object))

    testing = declared(app)
    job, _ = grouped.enqueue(server.db)
    await testing.run_due_async(raise_errors=False)
    assert server.rows(f"select attempt from job_discarded where id = {job}") == [(1,)]


async def test_progress_after_the_completion_is_refused_at_once(server: Server) -> None:
    app = App(schema=SCHEMA)

    @app.job("steps.completed")
    def completed(job: Job) -> None:
        with psycopg.connect(DATABASE_URL) as db:
            job.complete(db)
            with pytest.raises(RuntimeError, match="before `complete`"):
                job.report_progress(100)

    testing = declared(app)
    completed.enqueue(server.db)
    assert [run.error for run in await testing.run_due_async()] == [None]
