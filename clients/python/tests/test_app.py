"""Apps with the real program. The suite that all consumers share is in the Rust library."""

import asyncio
import contextlib
import os
import signal
import threading
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass
from datetime import date
from pathlib import Path
from typing import Any

import asyncpg
import psycopg
import pytest
from conftest import DATABASE_URL, PATIENCE, Project, engine_of, finished, said, until
from postrider_client import (
    App,
    Delivery,
    Discard,
    EngineError,
    InvalidError,
    Job,
    Recorder,
    Retry,
    StaleError,
    UndeclaredKindError,
)

HISTORY = "select state::text, output from job_history order by id"
ATTEMPTS = "select outcome, split_part(error, e'\\n', 1) from job_attempt order by job_id"
FIRST_LINES = "select split_part(last_error, e'\\n', 1) from job_history order by id"


@dataclass
class Order:
    id: int
    day: date


ORDER = Order(42, date(2027, 1, 2))


def nothing(_: Job) -> None:
    pass


async def test_definitions_declare_type_and_parse(new_project: Project) -> None:
    app, db = App(schema=new_project.schema), new_project.db
    placed = app.event("order.placed", Order, description="An order.")

    @app.job("ship", max_attempts=1, timeout=90, queue="slow", rate="100/1s")
    def ship(job: Job[Order]) -> int:
        return job.arguments.day.year

    @app.subscription("mail", placed, in_order="park", backoff=[1, 60])
    async def mail(delivery: Delivery[Order]) -> int:
        return delivery.event.data.day.month

    @app.subscription("audit", "order.*", filter="$.data.id == 42", backfill="beginning")
    def audit(delivery: "Delivery[Order]") -> int:
        return delivery.event.data.day.day

    app.periodic(ship, "0 0 1 1 *", ORDER, time_zone="Europe/Berlin")
    async with app.running():
        ship.enqueue(db, ORDER)
        placed.record(db, "order:42", ORDER)
        outputs = "select output from job_history order by 1"
        await new_project.has(outputs, [(1,), (2,), (2027,)])
        with pytest.raises(InvalidError, match=r"arguments\.day: must be date"):
            ship.enqueue(db, Order(1, "soon"))  # type: ignore[arg-type]
        Recorder(schema=new_project.schema).enqueue(db, "ship", {"id": 1})
        error = "InvalidError: arguments.day: is missing"
        await until(lambda: (error,) in new_project.rows(FIRST_LINES))
    policy = "select name, queue, timeout_ms, lane_by::text from subscription where name = 'ship'"
    assert new_project.rows(policy) == [("ship", "slow", 90_000, "subscription")]
    types = "select exposure::text, description from event_type where type = 'order.placed'"
    assert new_project.rows(types) == [("internal", "An order.")]
    assert new_project.rows("select name, time_zone from periodic") == [("ship", "Europe/Berlin")]
    [(name,)] = new_project.rows("select name from session")
    assert name.endswith(f":{os.getpid()} python")
    assert ship(Job(id=1, kind="ship", arguments=ORDER)) == 2027


async def test_outcomes_outputs_and_hooks(project: Project) -> None:
    app, seen = App(schema=project.schema), list[object]()
    results: list[Any] = [Path(), "x" * 300_000, Discard("no"), Retry("x", delay=3600)]

    def result(job: Job[int]) -> object:
        seen.append(threading.current_thread())
        if isinstance(results[job.arguments], Exception):
            raise results[job.arguments]
        return results[job.arguments]

    kind = app.job("plain")(result)

    @app.job("coroutine")
    async def coroutine(_: Job) -> None:
        seen.append("handler")

    @app.around
    def outer(_: Job | Delivery) -> Iterator[None]:
        seen.append(threading.current_thread())
        with contextlib.suppress(Exception):
            yield

    @app.around
    async def inner(_: Job | Delivery) -> AsyncIterator[None]:
        yield
        seen.append("after")

    async with app.running(concurrency=1):
        kind.enqueue_many(project.db, range(4))
        await project.has(ATTEMPTS, [("discarded", "no"), ("retry", "x")])
        # A hook runs in its handler's thread, which is reused until a handler fails.
        assert seen[:8] == [seen[0]] * 6 + [seen[6]] * 2 and seen[0] != seen[6]
        coroutine.enqueue(project.db)
        await until(lambda: seen[8:] == [threading.current_thread(), "handler", "after"])
    for state, output in project.rows(HISTORY)[:2]:
        assert (state, list(output)) == ("completed", ["output_not_stored"])
    assert project.rows("select due_at > now() + '59 min' from job") == [(True,)]


async def test_a_deeply_nested_payload_arrives(project: Project) -> None:
    app = App(schema=project.schema)
    app.job("k", max_attempts=1)(lambda job: len(job.arguments))
    app.declare()
    project.db.execute("select enqueue('k', (repeat('[', 3000) || repeat(']', 3000))::jsonb)")
    async with app.running():
        await project.has(HISTORY, [("completed", 1)])


@pytest.mark.usefixtures("small_stack")
async def test_a_payload_that_python_cannot_parse_fails_alone(project: Project) -> None:
    app = App(schema=project.schema)
    app.job("k", max_attempts=1)(lambda job: job.arguments)
    app.declare()
    project.db.execute("select enqueue('k', (repeat('[', 3000) || repeat(']', 3000))::jsonb)")
    project.db.execute("select enqueue('k', '7')")
    async with app.running():
        await project.has(HISTORY, [("discarded", None), ("completed", 7)])


async def test_a_handler_completes_in_its_own_transaction_exactly_once(project: Project) -> None:
    app, errors = App(schema=project.schema), []
    insert = f"insert into {project.schema}.ledger values (1)"

    @app.job("book", backoff="1ms")
    def book(job: Job) -> None:
        with psycopg.connect(DATABASE_URL, autocommit=True) as db:
            with pytest.raises(InvalidError, match="not in a transaction"):
                job.complete(db)
            with db.transaction(force_rollback=job.attempt == 1):
                db.execute(insert)
                job.complete(db, {"attempt": job.attempt})
            if job.attempt == 2:
                with pytest.raises(StaleError) as stale, db.transaction():
                    job.complete(db)
                errors.append(stale.value)
                raise ValueError("after the commit")

    @app.subscription("books", app.event("paid"))
    async def books(delivery: Delivery) -> None:
        db = await asyncpg.connect(DATABASE_URL)
        async with db.transaction():
            await db.execute(insert)
            await delivery.complete_async(db)
        await db.close()

    async with app.running():
        project.db.execute("create table ledger (amount int)")
        book.enqueue(project.db)
        project.db.execute("select record('paid', 'a', '{}')")
        await project.has(HISTORY, [("completed", {"attempt": 2}), ("completed", None)])
    assert project.rows(ATTEMPTS) == [("retry", "the handler's transaction did not commit")]
    assert (project.rows("select count(*) from ledger"), len(errors)) == ([(2,)], 1)


async def test_a_handler_that_ignores_its_timeout_runs_once(project: Project) -> None:
    app, gate, attempts = App(schema=project.schema), threading.Event(), []

    @app.job("long", timeout=0.5, backoff="1ms")
    def long(job: Job) -> str:
        attempts.append(job)
        job.interrupted.wait(PATIENCE)
        gate.wait(PATIENCE)
        return "late"

    witness = app.job("witness")(nothing)
    async with app.running():
        long.enqueue(project.db)
        await until(lambda: attempts and attempts[0].interrupted.is_set())
        witness.enqueue(project.db)
        await project.has(HISTORY, [("completed", None)])
        gate.set()
        await project.has(HISTORY, [("completed", "late"), ("completed", None)])
    assert len(attempts) == 1


async def test_a_worker_runs_the_queues_and_the_relay_that_it_is_told(project: Project) -> None:
    app = App(schema=project.schema)
    quick, slow = app.job("quick")(nothing), app.job("slow", queue="slow")(nothing)
    async with app.running(queues={"slow": 2}, relay=False):
        quick.enqueue(project.db)
        slow.enqueue(project.db)
        await project.has(HISTORY, [("completed", None)])
    assert project.rows("select runs_relay from session") == [(False,)]
    serving = asyncio.create_task(app.serve())
    await project.has(HISTORY, [("completed", None)] * 2)
    app.stop()
    await serving


async def test_mistakes_are_reported(new_project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    app = App(schema=new_project.schema)
    with pytest.raises(EngineError, match=r"(?s)schema.*postrider.* migrate"):
        await app.serve(migrate=False)
    app.declare()
    with pytest.raises(UndeclaredKindError, match="`run` or `declare`"):
        app.job("k", backoff="soon")(print).enqueue(new_project.db)
    with pytest.raises(EngineError, match=r"job kind `k`: policy\.backoff"):
        async with app.running():
            pass
    with pytest.raises(InvalidError, match="already has a handler"):
        app.subscription("k", "a.*")(print)
    with pytest.raises(InvalidError, match=r"retries: is no option; use .*max_attempts"):
        app.job("other", retries=3)  # type: ignore[call-arg]
    with pytest.raises(InvalidError, match="must not yield"):
        app.job("generator")(lambda _: (yield))
    with pytest.raises(InvalidError, match="no handler is in the queue typo"):
        await app.serve(queues={"typo": 1})
    monkeypatch.setenv("POSTRIDER_PROGRAM", "/missing")
    with pytest.raises(EngineError, match="POSTRIDER_PROGRAM"):
        app.declare()


async def test_a_second_cancellation_still_interrupts_the_handlers(project: Project) -> None:
    app, jobs = App(schema=project.schema), list[Job]()

    @app.job("k")
    def wait(job: Job) -> None:
        jobs.append(job)
        job.interrupted.wait(PATIENCE)

    app.declare()
    wait.enqueue(project.db)
    serving = asyncio.create_task(app.serve())
    await until(lambda: jobs)
    await until(lambda: not serving.cancel())
    assert jobs[0].interrupted.is_set()
    await project.has("select count(*) from session where ended_at is null", [(0,)])


SHOP = """
    import multiprocessing, os, signal, subprocess, threading, time
    from postrider_client import App
    app = App()

    @app.job("thread", backoff="1h")
    def thread(job):
        engine = int(subprocess.check_output(["pgrep", "-P", str(os.getpid())]))
        if job.arguments == "fork" and os.fork() == 0:
            # Keeps the engine's input open, until the engine has gone.
            os.close(1), os.close(2)
            while os.path.exists(f"/proc/{engine}"):
                time.sleep(0.05)
            os._exit(0)
        print("started")
        threading.Event().wait()

    @app.job("child")
    def child(job):
        forks = multiprocessing.get_context("fork")
        started = forks.Event()
        def wait():
            print("the child has", repr(signal.getsignal(signal.SIGTERM)))
            started.set(), time.sleep(600)
        process = forks.Process(target=wait)
        process.start(), started.wait(), process.terminate(), process.join()
        print("the child ended with", process.exitcode)

    @app.job("blocked", timeout=0.5)
    async def blocked(job):
        threading.Event().wait()
"""


def start_shop(project: Project, kind: str, *flags: str, arguments: str = "{}") -> Any:
    project.write("shop.py", SHOP)
    worker = project.start("-m", "postrider_client", "shop", *flags)
    said(worker, "handling thread, child, blocked")
    project.db.execute("select enqueue(%s, %s)", [kind, arguments])
    return worker


def test_a_handler_that_outlasts_a_stop_uses_no_attempt(project: Project) -> None:
    worker = start_shop(project, "thread", "--grace=0")
    said(worker, "started")
    worker.send_signal(signal.SIGTERM)
    assert "exiting while these still run: job" in finished(worker)
    assert project.rows("select state::text, attempt from job") == [("pending", 0)]


@pytest.mark.parametrize("arguments", ["{}", '"fork"'])
def test_the_engine_ends_with_a_killed_worker(project: Project, arguments: str) -> None:
    worker = start_shop(project, "thread", arguments=arguments)
    said(worker, "started")
    worker.kill()
    finished(worker, -signal.SIGKILL)
    assert project.rows(ATTEMPTS) == [("retry", "the worker exited during this attempt")]


def test_the_worker_ends_with_a_killed_engine(project: Project) -> None:
    worker = start_shop(project, "thread")
    said(worker, "started")
    os.kill(engine_of(worker), signal.SIGKILL)
    assert "the engine was killed by signal 9" in finished(worker, 1)


def test_a_worker_whose_loop_stays_blocked_exits(project: Project) -> None:
    worker = start_shop(project, "blocked", "--stuck-after=0.1")
    assert "the handler of `blocked` was interrupted" in finished(worker, 1)
    # On a busy machine, earlier attempts can time out before they begin.
    error = "the handler took longer than 500 ms, and did not stop"
    assert any(stored.startswith(error) for _, stored in project.rows(ATTEMPTS))


def test_a_forked_child_obeys_sigterm(project: Project) -> None:
    worker = start_shop(project, "child")
    handler = said(worker, "the child has")
    said(worker, "the child ended with -15")
    assert "SIG_DFL" in handler
