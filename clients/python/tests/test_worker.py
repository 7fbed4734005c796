"""Workers against a real server."""

import asyncio
import os
import signal
import threading
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from decimal import Decimal
from typing import Any

import pytest
from conftest import PATIENCE, SCHEMA, Server, postrider, until
from postrider_client import (
    Delivery,
    Discard,
    Inbox,
    InvalidError,
    Job,
    Recorder,
    RejectedError,
    Retry,
    Snooze,
    Worker,
)

recorder = Recorder(schema=SCHEMA)


def enqueue(server: Server, kind: str, arguments: list[Any], flags: str = "") -> list[int]:
    postrider(f"jobs declare {kind} --sink pull {flags}")
    return [recorder.enqueue(server.db, kind, value).id for value in arguments]


def new_worker(server: Server, **options: Any) -> Worker:
    return Worker(server.url, token=server.token, **options)


@asynccontextmanager
async def serving(worker: Worker) -> AsyncIterator[None]:
    async with asyncio.TaskGroup() as group:
        group.create_task(worker.serve())
        yield
        worker.stop()


def state(server: Server, job: int) -> tuple[Any, ...]:
    """Returns an unfinished job's state, its attempts, and the hours until it is due."""
    hours = "round(extract(epoch from due_at - now()) / 3600)"
    return server.rows(f"select state::text, attempt, {hours} from job where id = {job}")[0]


async def test_a_handler_chooses_the_outcome(server: Server) -> None:
    errors = [None, ValueError("bad \ud800"), Discard("no"), Retry("x", delay=3600), Snooze(7200)]
    jobs = enqueue(server, "outcomes", [0, 1, 2, 3, 4], "--max-attempts 2 --backoff 10ms")
    worker = new_worker(server)

    @worker.job("outcomes")
    def handle(job: Job[int]) -> None:
        if error := errors[job.arguments]:
            raise error

    async with serving(worker):
        assert await server.ended(jobs[0]) == ("completed", 1, None)
        assert await server.ended(jobs[1]) == ("discarded", 2, "ValueError: bad ?")
        assert await server.ended(jobs[2]) == ("discarded", 1, "no")
        await until(lambda: state(server, jobs[3]) == ("pending", 1, 1))
        await until(lambda: state(server, jobs[4]) == ("pending", 0, 2))


async def test_events_arrive_in_order_and_intact_and_replays_are_marked(server: Server) -> None:
    postrider("subscriptions create paid --type order.paid --sink pull --in-order block")
    db, data = server.db, [2**70, Decimal("19.99")]
    sent = recorder.record(db, "order.paid", "a", data, headers={"x": "y"})
    recorder.record(db, "order.paid", "a", body=b"\0\xff", content_type="image/png")
    worker, queue = new_worker(server, parse_float=Decimal), asyncio.Queue[Delivery]()
    worker.subscription("paid")(lambda delivery: queue.put(item=delivery))
    async with serving(worker):
        first, second = await queue.get(), await queue.get()
        await until(
            lambda: not server.rows(f"select from job where event_seq = {second.event.seq}")
        )
        postrider("replay --subscription paid --since beginning")
        again = await queue.get()
    assert (first.event.id, first.event.data, first.event.headers) == (sent, data, {"x": "y"})
    assert (second.event.body, second.event.content_type) == (b"\0\xff", "image/png")
    assert (first.is_replay, again.is_replay, again.event) == (False, True, first.event)
    inbox = Inbox("paid", schema=SCHEMA)
    with db.transaction():
        for delivery, is_first in [(first, True), (first, False), (again, True), (again, False)]:
            assert inbox.first_time(db, delivery.event, replay=delivery.replay_id) == is_first


async def test_a_lease_is_extended_until_the_job_is_cancelled_or_times_out(server: Server) -> None:
    [slow] = enqueue(server, "slow", [{}], "--max-attempts 1 --timeout-ms 50")
    [long] = enqueue(server, "long", [{}])
    worker = new_worker(server)

    @worker.job("slow")
    async def hang(_: Job) -> None:
        await asyncio.Future()

    @worker.job("long")
    def block(job: Job) -> None:
        job.interrupted.wait(PATIENCE)
        job.raise_if_interrupted()

    extended = "select from session where name = 'pull long' and expires_at > started_at + '31 s'"
    async with serving(worker):
        assert await server.ended(slow) == ("discarded", 1, "timed out after 0.05 s")
        await until(lambda: server.rows(extended))
        postrider(f"jobs cancel {long}")
        assert (await server.ended(long))[0] == "cancelled"


def test_sigterm_finishes_the_running_jobs_and_starts_no_more(server: Server) -> None:
    *running, waiting = enqueue(server, "stopping", [0, 1, 2])
    worker = new_worker(server)
    both = threading.Barrier(2, lambda: os.kill(os.getpid(), signal.SIGTERM), PATIENCE)
    worker.job("stopping", concurrency=2)(lambda _: both.wait())
    worker.run()
    assert [asyncio.run(server.ended(job)) for job in running] == [("completed", 1, None)] * 2
    assert state(server, waiting) == ("pending", 0, 0)


async def test_a_job_that_outlasts_the_grace_period_uses_no_attempt(server: Server) -> None:
    [job] = enqueue(server, "unfinished", [{}])
    worker = new_worker(server, grace=0)

    @worker.job("unfinished", concurrency=1)
    async def hang(_: Job) -> None:
        task.cancel()
        await asyncio.Future()

    task = asyncio.create_task(worker.serve())
    await asyncio.wait([task])
    assert task.cancelled()
    assert state(server, job) == ("pending", 0, 0)


async def test_an_outage_ends_only_attempts_whose_lease_expires(
    server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    [job] = enqueue(server, "outage", [{}])
    enqueue(server, "expiring", [{}])
    worker, expiring = new_worker(server), new_worker(server, lease=1, grace=0)
    gate, started = asyncio.Event(), set[str]()

    @worker.job("outage")
    @expiring.job("expiring", concurrency=1)
    async def handle(job: Job) -> None:
        started.add(job.kind)
        await (gate if job.kind == "outage" else asyncio.Event()).wait()

    logged = ["cannot pull outage", "cannot acknowledge", "expiring is interrupted"]
    async with serving(worker), serving(expiring):
        await until(lambda: len(started) == 2)
        server.kill()
        gate.set()
        await until(lambda: all(words in caplog.text for words in logged))
        server.start()
        for each in [job, recorder.enqueue(server.db, "outage").id]:
            assert await server.ended(each) == ("completed", 1, None)


async def test_misconfiguration_is_reported(server: Server) -> None:
    for token, code in [("wrong", "401"), (server.token, "400")]:
        worker = Worker(server.url, token=token)
        worker.job("mail")(print)
        with pytest.raises(InvalidError, match="already has a handler"):
            worker.job("mail")(print)
        with pytest.raises(InvalidError, match="concurrency"):
            worker.job("other", concurrency=0)(print)
        with pytest.raises(RejectedError) as rejected:
            await worker.serve()
        assert rejected.value.code == code
    assert "--sink pull" in str(rejected.value)
    with pytest.raises(InvalidError, match="url"):
        Worker(server.url.removeprefix("http://"))
