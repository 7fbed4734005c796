"""Jobs that call other jobs, or map a kind over a list."""

import asyncio
import itertools
import json
import os
import subprocess
from datetime import date
from fractions import Fraction
from typing import Any, assert_type

import asyncpg
import pytest
from conftest import DATABASE_URL, PATIENCE, Project
from postrider_client import (
    App,
    AsyncRecorder,
    ChildFailed,
    Children,
    Delivery,
    Discard,
    InvalidError,
    Job,
    JobKind,
    Recorder,
    StepError,
)
from postrider_client._steps import requests
from postrider_client.testing import Testing
from test_steps import PARCEL, Parcel, declared

HOUR = 3600
# More than one request holds, and one page of results.
MANY = 100_000 if os.environ.get("POSTRIDER_TEST_LONG") else 1001
LOST = Parcel(date.min)


def family(app: App) -> list[JobKind[Any, Any]]:
    """Declares two parents, which check what they get with and without an engine."""

    @app.job("children.pack")
    def pack(job: Job[Parcel]) -> Parcel:
        if job.arguments == LOST:
            raise Discard("lost")
        return job.arguments

    @app.job("children.look")
    async def look(job: Job[object]) -> "tuple[object, ...]":
        return job.arguments, job.tenant, job.key, job.headers.get("language")

    @app.job("children.thread")
    def thread(job: Job) -> str:
        assert assert_type(job.call("one", pack, PARCEL), Parcel) == PARCEL
        assert job.call("plain", pack, PARCEL, model=object) == {"day": "2027-01-02"}
        looked = job.call("look", look, Fraction(1, 3), key="k", headers={"language": "de"})
        assert assert_type(looked, tuple[object, ...]) == ("1/3", "acme", "k", "de")
        assert job.map("none", pack, []).outputs() == []

        parcels = assert_type(job.map("all", pack, iter([PARCEL, LOST])), Children[Parcel])
        packed, failure = parcels
        assert (len(parcels), parcels.failed, packed) == (2, 1, PARCEL)
        assert isinstance(failure, ChildFailed) and (failure.step, failure.error) == ("all", "lost")
        assert failure.attempts == 0
        with pytest.raises(ChildFailed, match=f"child job {failure.job_id} failed: lost"):
            job.step("inside", parcels.outputs)
        return "checked"

    @app.job("children.coroutine")
    async def coroutine(job: Job) -> str:
        assert await job.call_async("look", look) == ({}, "acme", None, None)
        with pytest.raises(ChildFailed):
            await job.call_async("one", pack, LOST)

        parcels = await job.map_async("all", pack, [LOST, PARCEL])
        assert [type(each) async for each in parcels] == [ChildFailed, Parcel]
        return "checked"

    return [thread, coroutine]


def test_a_parent_gets_outputs_and_failures_in_order(project: Project) -> None:
    app = App(schema=project.schema, encode=str)
    parents, placed = family(app), app.event("children.placed")

    @app.subscription("children.delivery", placed)
    def deliver(delivery: Delivery) -> str:
        assert delivery.call("by name", "children.pack", PARCEL, model=Parcel) == PARCEL
        return "checked"

    testing = declared(app)
    placed.record(project.db, "a")
    for parent in parents:
        parent.enqueue(project.db, tenant="acme")

    runs = testing.run_due(raise_errors=False)
    assert [str(run.error) for run in runs if isinstance(run.error, Exception)] == ["lost"] * 3
    assert [run.output for run in runs].count("checked") == 3
    assert len(testing.enqueued(project.db, "children.pack")) == 8


def test_a_job_built_by_hand_calls_the_handlers_of_its_children() -> None:
    thread, coroutine = family(App(encode=str))
    job = Job(id=1, kind="k", arguments=None, tenant="acme")
    assert thread(job) == asyncio.run(coroutine(job)) == "checked"

    with pytest.raises(RuntimeError, match="use `run_due`"):
        job.call("a", "children.pack")


def test_a_long_list_is_sent_and_read_in_parts(project: Project) -> None:
    app, outputs = App(schema=project.schema), list[int]()

    @app.job("children.negate")
    async def negate(job: Job[int]) -> int:
        return -job.arguments

    @app.job("children.many", timeout=HOUR)
    def many(job: Job) -> None:
        outputs.extend(job.map("all", negate, range(MANY)).outputs())
        app.stop()

    declared(app)
    many.enqueue(project.db)
    asyncio.run(asyncio.wait_for(app.serve(concurrency=200, migrate=False), 5 * PATIENCE))
    assert outputs == [-number for number in range(MANY)]


def test_large_arguments_make_smaller_parts() -> None:
    jobs = [json.dumps("x" * 1_500_000)] * 3
    parts = map(json.loads, requests.children("a", jobs, is_detached=False))
    assert [(p["from"], len(p["jobs"]), p.get("more")) for p in parts] == [
        (0, 2, True),
        (2, 1, None),
    ]


def test_a_mistake_starts_no_child_and_leaves_the_engine_running(project: Project) -> None:
    app = App(schema=project.schema)

    @app.job("children.odd")
    def odd(job: Job[int]) -> Fraction:
        return Fraction(job.arguments)

    @app.job("children.mistakes")
    def mistakes(job: Job) -> None:
        untyped: Any = job
        with pytest.raises(InvalidError, match=r"return type of children\.odd"):
            job.call("a", odd, 1)
        with pytest.raises(InvalidError, match="tenant: is no option"):
            untyped.call("b", odd.name, tenant="other")
        with pytest.raises(InvalidError, match="items"):
            job.map("c", odd.name, "text")
        with pytest.raises(InvalidError, match="must be int"):
            untyped.map("d", odd, [*range(1001), "text"], model=object)
        with pytest.raises(Discard, match="100000 children"):
            job.map("e", odd.name, itertools.count())
        with pytest.raises(StepError, match="declared"):
            job.call("f", "children.unknown")
        for number, text in enumerate(["\0", "\ud800", "x" * 300_000, "x" * 2**24]):
            with pytest.raises((StepError, Discard)):
                job.call(f"g{number}", odd.name, text)

    testing = declared(app)
    mistakes.enqueue(project.db)
    assert [run.error for run in testing.run_due()] == [None]


async def test_retries_and_cancellations_reach_the_children(project: Project) -> None:
    app, db, broken = App(schema=project.schema), project.db, {2}

    @app.job("children.part")
    def part(job: Job[int]) -> int:
        if job.arguments in broken:
            raise Discard("broken")
        return job.arguments

    @app.job("children.whole")
    def whole(job: Job) -> list[int]:
        return job.map("parts", part, [1, 2]).outputs()

    @app.job("children.patient")
    def patient(job: Job[int]) -> None:
        job.call("later", part, job.arguments, delay=HOUR, detached=job.arguments == 4)

    testing = declared(app)
    failed, waiting = whole.enqueue(db), patient.enqueue_many(db, [3, 4])
    part.enqueue(db, 5, delay=HOUR, group="parts", tenant="acme")
    await testing.run_due_async(raise_errors=False)
    assert [job.state for job in testing.enqueued(db, whole)] == ["discarded"]

    broken.clear()
    subprocess.check_output(["postrider", "--schema", app.schema, "jobs", "retry", str(failed.id)])
    assert [patient.cancel(db, job) for job, _ in waiting] == ["cancelled"] * 2
    assert Recorder(schema=app.schema).cancel_group(db, "parts") == "not_found"
    own = await asyncpg.connect(DATABASE_URL)
    assert (
        await AsyncRecorder(schema=app.schema).cancel_group(own, "parts", tenant="acme")
        == "cancelled"
    )
    await own.close()

    assert [run.output for run in await testing.run_due_async() if not run.error] == [2, [1, 2]]
    states = {job.arguments: job.state for job in testing.enqueued(db, part)}
    assert states == {1: "completed", 2: "completed", 3: "cancelled", 4: "pending", 5: "cancelled"}


def test_an_erased_child_has_succeeded_whatever_its_type(project: Project) -> None:
    app = App(schema=project.schema)

    @app.job("children.count")
    def count(job: Job[int]) -> int:
        return job.arguments

    @app.job("children.erased")
    def parent(job: Job[None]) -> list[int]:
        children = job.map("all", count, [1, 2])
        job.sleep("rest", HOUR)
        return children.outputs()

    testing = Testing(app)
    app.declare()
    parent.enqueue(project.db, None)
    testing.run_due()

    project.db.execute("select clear_child_results('{2}')")
    testing.advance(HOUR)
    testing.run_due()
    assert project.rows("select output from job_history where id = 1") == [([None, 2],)]
