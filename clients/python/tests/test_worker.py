"""Workers against a real server."""

import asyncio
import os
import signal
import threading
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from typing import Any, Literal, TypedDict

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
        *ended, error = await server.ended(jobs[1])
        assert ended == ["discarded", 2]
        assert error.startswith("ValueError: bad ?\n") and "in handle" in error
        assert await server.ended(jobs[2]) == ("discarded", 1, "no")
        await until(lambda: state(server, jobs[3]) == ("pending", 1, 1))
        await until(lambda: state(server, jobs[4]) == ("pending", 0, 2))


async def test_a_delivery_knows_its_last_attempt_and_is_warned_once_that_it_has_no_log(
    server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    postrider("types declare parcel.lost --external")
    policy = "--max-attempts 2 --backoff 10ms"
    postrider(f"subscriptions create parcels --type parcel.lost --sink pull {policy}")
    recorder.record(server.db, "parcel.lost", "order:7", {})
    worker, seen = new_worker(server), []

    @worker.subscription("parcels")
    def handle(delivery: Delivery) -> None:
        delivery.log("trying")
        seen.append(delivery.is_last_attempt)
        raise Retry("busy")

    async with serving(worker):
        await until(lambda: len(seen) == 2)
    assert seen == [False, True]
    assert caplog.text.count("`log` stores nothing in a `Worker` over HTTP") == 1


@dataclass
class Order:
    amount: int


class Tree(TypedDict):
    colour: Literal["red"] | None
    children: "list[Tree]"


class Booking(TypedDict):
    days: list[date] | None


def test_a_handler_that_expects_more_than_plain_json_is_warned(
    caplog: pytest.LogCaptureFixture,
) -> None:
    def typed(job: Job[Order]) -> None: ...
    def nested(job: Job[Booking]) -> None: ...
    def plain(job: Job[dict[str, Tree]]) -> None: ...
    def unknown(job: "Job[Undefined]") -> None: ...  # type: ignore[name-defined]  # noqa: F821

    worker = Worker()
    for handler in (typed, nested, plain, unknown):
        worker.job(handler.__name__)(handler)

    assert [line.partition(", but")[0] for line in caplog.messages] == [
        "the handler of `typed` expects Order",
        "the handler of `nested` expects date",
    ]


async def test_threads_are_reused_and_hooks_run_in_them(server: Server) -> None:
    jobs = enqueue(server, "threads", [0] * 12)
    worker, hooked, handled = new_worker(server), [], []
    worker.job("threads", concurrency=2)(lambda _: handled.append(threading.current_thread()))

    @worker.around
    def hook(_: Job | Delivery) -> Iterator[None]:
        hooked.append(threading.current_thread())
        yield

    async with serving(worker):
        for job in jobs:
            await server.ended(job)
    assert set(hooked) == set(handled) and len(set(handled)) <= 2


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
    worker = new_worker(server, name="long")

    @worker.job("slow")
    async def hang(_: Job) -> None:
        await asyncio.Future()

    @worker.job("long")
    def block(job: Job) -> None:
        job.interrupted.wait(PATIENCE)
        job.raise_if_interrupted()

    extended = "select from session where name = 'long' and expires_at > started_at + '31 s'"
    async with serving(worker):
        assert await server.ended(slow) == ("discarded", 1, "timed out after 0.05 s")
        await until(lambda: server.rows(extended))
        postrider(f"jobs cancel {long}")
        assert (await server.ended(long))[0] == "cancelled"


async def test_a_handler_has_its_subscriptions_timeout_unless_it_sets_one(server: Server) -> None:
    postrider("types declare clock.struck --external")
    for name in ["timed.batch", "timed.own", "timed.plain"]:
        flags = "--type clock.struck --sink pull --timeout-ms 50 --max-attempts 1"
        postrider(f"subscriptions create {name} {flags}")
    recorder.record(server.db, "clock.struck", "a")

    async def hang(_: object) -> None:
        await asyncio.Future()

    worker = new_worker(server)
    worker.batch_subscription("timed.batch", batch=2)(hang)
    worker.subscription("timed.own", timeout=0.07)(hang)
    worker.subscription("timed.plain")(hang)

    errors = """select split_part(last_error, E'\\n', 1) from job_history
        join subscription s on s.id = subscription_id where s.name ^@ 'timed.' order by s.name"""
    async with serving(worker):
        await until(lambda: len(server.rows(errors)) == 3)
    assert server.rows(errors) == [(f"timed out after {time} s",) for time in [0.05, 0.07, 0.05]]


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


async def test_a_handler_that_ignores_a_stop_keeps_its_job_until_it_ends(server: Server) -> None:
    [job] = enqueue(server, "stubborn", [{}])
    worker, gate = new_worker(server, grace=0), threading.Event()

    @worker.job("stubborn")
    def ignore(_: Job) -> None:
        worker.stop()
        gate.wait(PATIENCE)

    await worker.serve()
    assert state(server, job)[:2] == ("running", 1)
    gate.set()
    await until(lambda: state(server, job) == ("pending", 0, 0))


async def test_an_outage_ends_only_ordered_attempts_whose_lease_expires(
    server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    [job] = enqueue(server, "outage", [{}])
    enqueue(server, "expiring", [{}], "--lanes subscription --running 1")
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

    failed_pulls = [line for line in caplog.messages if line.startswith("cannot pull outage")]
    assert len(failed_pulls) == len(set(failed_pulls))


async def test_one_session_gets_internal_types_and_stores_outputs(server: Server) -> None:
    postrider("types declare fraud.flagged")
    postrider("subscriptions create risk --type fraud.*")
    token = postrider("tokens create risk --role consumer --handles risk").strip()
    jobs = enqueue(server, "outputs", list(range(120)))
    recorder.record(server.db, "fraud.flagged", "customer:7")
    worker = Worker(server.url, token=token, store_outputs=True)
    worker.subscription("risk")(lambda delivery: delivery.event.subject)
    worker.job("outputs", concurrency=100)(lambda job: job.arguments or print)
    ours = f"from job_history h join session s on s.id = session_id where h.id >= {jobs[0]}"
    async with serving(worker):
        await until(lambda: server.rows(f"select count(*) {ours}") == [(121,)])
    first, *outputs = [output for (output,) in server.rows(f"select output {ours} order by h.id")]
    assert (list(first), outputs) == (["output_not_stored"], [*range(1, 120), "customer:7"])
    [(_, name, reason)] = server.rows(f"select distinct s.id, s.name, end_reason {ours}")
    assert name.endswith(f":{os.getpid()} python") and reason == "stopped"


async def test_a_job_is_retried_only_once_its_handler_is_stuck(server: Server) -> None:
    [late] = enqueue(server, "late", [{}], "--timeout-ms 500")
    [last] = enqueue(server, "last", [{}], "--timeout-ms 500 --max-attempts 1")
    [stuck] = enqueue(server, "stuck", [{}], "--timeout-ms 500 --backoff 1h")
    patient, impatient = new_worker(server), new_worker(server, stuck_after=0.1)
    gate = threading.Event()
    patient.job("late")(lambda _: gate.wait(PATIENCE))
    patient.job("last")(lambda _: gate.wait(PATIENCE))
    impatient.job("stuck")(lambda _: gate.wait(PATIENCE))
    renewed = f"""select from job j join lease l on token = lease_token
        join session s on s.id = session_id
        where j.id = {late} and s.expires_at > claimed_at + '31 s'"""
    async with serving(patient), serving(impatient):
        await until(lambda: state(server, stuck) == ("pending", 1, 1))
        error = "timed out after 0.5 s, and did not stop"
        assert await server.ended(last) == ("discarded", 1, error)
        await until(lambda: server.rows(renewed))
        gate.set()
        assert await server.ended(late) == ("completed", 1, None)


async def test_a_blocked_event_loop_keeps_its_lease(server: Server) -> None:
    [job] = enqueue(server, "blocking", [{}])
    worker = new_worker(server, lease=6, name="blocking")

    @worker.job("blocking")
    async def block(job: Job) -> None:
        query, ends = "select expires_at from session where name = 'blocking'", set[object]()
        # The second change cannot come from a request that began before this.
        while len(ends) < 3 and not job.interrupted.wait(0.05):
            ends.update(server.rows(query))

    async with serving(worker):
        assert await server.ended(job) == ("completed", 1, None)


async def test_a_worker_whose_session_was_lost_interrupts_and_goes_on(server: Server) -> None:
    [job] = enqueue(server, "lost", [{}])
    worker = new_worker(server, name="lost")

    @worker.job("lost", concurrency=1)
    async def handle(job: Job) -> None:
        if job.attempt == 1:
            server.db.execute(
                "update session set ended_at = now(), end_reason = 'lost' where name = 'lost'"
            )
            await asyncio.Future()

    async with serving(worker):
        assert (await server.ended(job))[:2] == ("completed", 2)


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
