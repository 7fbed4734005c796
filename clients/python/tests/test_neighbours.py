"""A job's fate does not depend on the jobs that run beside it."""

import asyncio
import signal
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

import pytest
from conftest import PATIENCE, SCHEMA, Server, postrider, until
from postrider_client import App, Job, NewJob, Recorder, Worker
from postrider_client._handlers import loop as loop_module


@pytest.fixture
def no_ctrl_c() -> Iterator[None]:
    """As in a worker or a web server, Ctrl-C raises no `KeyboardInterrupt`."""
    previous = signal.signal(signal.SIGINT, lambda *_: None)
    yield
    signal.signal(signal.SIGINT, previous)


async def test_a_handler_that_exits_fails_alone(server: Server, no_ctrl_c: None) -> None:
    app, gate = App(schema=SCHEMA), asyncio.Event()
    types = [SystemExit, KeyboardInterrupt, GeneratorExit, asyncio.CancelledError]
    errors = {each.__name__: each for each in types}

    async def fail(job: Job) -> None:
        raise errors[job.arguments]

    def returning(job: Job) -> object:
        return fail(job)

    async def fail_in_task(job: Job) -> None:
        await asyncio.create_task(fail(job))

    @app.job("beside.healthy", max_attempts=1)
    async def healthy(_: Job) -> None:
        tasks.append(asyncio.create_task(gate.wait()))
        await tasks[0]

    @app.job("beside.leaving", max_attempts=1)
    async def leaving(_: Job) -> None:
        async def leave() -> None:
            sys.exit(3)

        tasks.append(asyncio.create_task(leave()))

    tasks: list[asyncio.Task[Any]] = []
    handlers: list[Any] = [fail, fail_in_task, returning]
    kinds = [app.job(f"beside.{n}", max_attempts=1)(each) for n, each in enumerate(handlers)]

    async with app.running(migrate=False, relay=False):
        neighbour = healthy.enqueue(server.db).id
        await until(lambda: tasks)
        for kind in kinds:
            for name in errors:
                state, _, error = await server.ended(kind.enqueue(server.db, name).id)
                assert state == "discarded" and name in error.partition("\n")[0]

        left = leaving.enqueue(server.db).id
        await server.ended(left)
        assert f"job {left} of beside.leaving raised SystemExit(3)" in str(tasks[1].exception())
        gate.set()
        assert await server.ended(neighbour) == ("completed", 1, None)


@pytest.mark.parametrize("way", ["app", "http"])
async def test_a_blocked_loop_costs_only_the_job_that_blocks_it(server: Server, way: str) -> None:
    app, worker = App(schema=SCHEMA), Worker(server.url, token=server.token)
    kind, began, blocked = f"beside.blocked.{way}", asyncio.Event(), asyncio.Event()

    async def handle(job: Job[str]) -> None:
        if job.arguments == "healthy":
            began.set()
            await blocked.wait()
            for _ in range(10):
                await asyncio.sleep(0)
            return

        await began.wait()
        threading.Event().wait(3.5)
        blocked.set()
        await asyncio.Future()

    if way == "http":
        postrider(f"jobs declare {kind} --sink pull --timeout-ms 3000 --max-attempts 1")
        worker.job(kind)(handle)
    else:
        app.job(kind, timeout=3, max_attempts=1)(handle)
        app.declare(migrate=False)

    jobs: list[NewJob] = [{"kind": kind, "arguments": each} for each in ("healthy", "guilty")]
    healthy, guilty = Recorder(schema=SCHEMA).enqueue_many(server.db, jobs)
    serving = asyncio.create_task(worker.serve() if way == "http" else app.serve(migrate=False))

    assert await server.ended(healthy.id) == ("completed", 1, None)
    state, _, error = await server.ended(guilty.id)
    assert state == "discarded"
    assert way == "http" or f"job {guilty.id} of {kind} blocked the event loop for" in error

    worker.stop()
    app.stop()
    await serving


async def test_a_job_that_cannot_begin_is_given_back(server: Server) -> None:
    app = App(schema=SCHEMA)

    @app.job("beside.unbegun", timeout=0.5, max_attempts=1)
    async def unbegun(_: Job) -> None:
        pass

    async with app.running(migrate=False, relay=False):
        [session] = app._sessions
        job, calls = unbegun.enqueue(server.db).id, set[object]()

        # The test blocks the loop until the job has been sent twice.
        deadline = time.monotonic() + PATIENCE
        while len(calls - {None}) < 2:
            assert time.monotonic() < deadline
            calls.add(session.running.get(job))
            threading.Event().wait(0.01)
        assert await server.ended(job) == ("completed", 1, None)


async def test_a_handlers_own_timeout_uses_no_attempt_if_another_blocked(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    # A pause of a busy machine must not count as a block by the healthy job.
    monkeypatch.setattr(loop_module, "BLOCK_MIN", 0.5)
    app, began = App(schema=SCHEMA), asyncio.Event()
    limits: list[asyncio.Timeout] = []

    @app.job("beside.timeout", max_attempts=1)
    async def handle(job: Job[str]) -> None:
        if job.arguments == "guilty":
            await began.wait()
            # For longer than the other has run, however slow the machine is.
            threading.Event().wait(0.5 + 2 * (loop.time() - started))
            limits[0].reschedule(0)
        elif not limits:
            async with asyncio.timeout(None) as limit:
                limits.append(limit)
                began.set()
                await asyncio.Future()

    async with app.running(migrate=False, relay=False):
        loop = asyncio.get_running_loop()
        started = loop.time()
        for job, _ in handle.enqueue_many(server.db, ["healthy", "guilty"]):
            assert await server.ended(job) == ("completed", 1, None)


async def test_a_job_that_always_times_out_beside_blockers_still_ends(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Each run has lost all its time to others, and has blocked nothing itself.
    monkeypatch.setattr(loop_module.Usage, "lost", lambda _: 3600)
    monkeypatch.setattr(loop_module.Usage, "note_block", lambda *_: None)
    app, attempts = App(schema=SCHEMA), list[int]()

    @app.job("beside.hopeless", max_attempts=2, backoff="1ms")
    async def handle(job: Job) -> None:
        attempts.append(job.attempt)
        raise TimeoutError

    async with app.running(migrate=False, relay=False):
        assert (await server.ended(handle.enqueue(server.db).id))[:2] == ("discarded", 2)
    assert attempts == [1] * 4 + [2] * 4
