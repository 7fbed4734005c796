"""The headers and idempotency keys of jobs."""

import asyncio
from collections.abc import Callable
from uuid import UUID, uuid5

import asyncpg
import pytest
from conftest import DATABASE_URL, SCHEMA, Server, postrider, until
from postrider_client import (
    App,
    AsyncRecorder,
    Batch,
    Delivery,
    EngineError,
    InvalidError,
    Job,
    Recorder,
    Retry,
    Worker,
)
from postrider_client.testing import Testing

recorder = Recorder(schema=SCHEMA)


async def test_headers_arrive_from_every_way_to_enqueue(server: Server) -> None:
    app, db, own = App(schema=SCHEMA), server.db, await asyncpg.connect(DATABASE_URL)
    testing, asynchronous = Testing(app), AsyncRecorder(schema=SCHEMA)

    @app.job("headers.echo")
    def echo(job: Job[int]) -> object:
        return job.headers

    app.declare(migrate=False)
    sent = [{"Request-Id": f"ü {number}"} for number in range(8)]
    echo.enqueue(db, 0, headers=sent[0])
    echo.enqueue_many(db, [1], headers=sent[1])
    await echo.enqueue_async(own, 2, headers=sent[2])
    await echo.enqueue_many_async(own, [3], headers=sent[3])
    recorder.enqueue(db, echo.name, 4, headers=sent[4])
    recorder.enqueue_many(db, [{"kind": echo.name, "arguments": 5, "headers": sent[5]}])
    await asynchronous.enqueue(own, echo.name, 6, headers=sent[6])
    await asynchronous.enqueue_many(own, [{"kind": echo.name, "arguments": 7, "headers": sent[7]}])
    echo.enqueue(db, 8)
    await own.close()

    with pytest.raises(InvalidError, match="headers: the value of n must be a string"):
        echo.enqueue(db, 9, headers={"n": 1})  # type: ignore[dict-item]

    await testing.run_due_async()
    jobs = sorted(testing.enqueued(db, echo), key=lambda job: job.arguments)
    assert [job.output for job in jobs] == [job.headers for job in jobs] == [*sent, {}]


@pytest.mark.parametrize("way", ["app", "http"])
async def test_each_job_and_delivery_keeps_one_key_of_its_own(server: Server, way: str) -> None:
    kind, single, batched = names = [f"keys.{way}.{name}" for name in ("job", "single", "batch")]
    keys: dict[str, list[str]] = {name: [] for name in names}

    def handle(message: Job | Delivery) -> None:
        name = message.kind if isinstance(message, Job) else message.subscription
        keys[name].append(message.idempotency_key)
        if message.attempt == 1:
            raise Retry("again", delay=0)
        assert isinstance(message, Delivery) or message.headers == {"a": "b"}

    def handle_batch(batch: Batch) -> None:
        handle(batch.deliveries[0])

    app = App(schema=SCHEMA)
    event = app.event(f"keys.{way}")
    app.job(kind)(handle)
    app.subscription(single, event)(handle)
    app.batch_subscription(batched, event, batch=2)(handle_batch)
    app.declare(migrate=False)

    job = recorder.enqueue(server.db, kind, headers={"a": "b"}).id
    event.record(server.db, "a")

    def has_ended() -> bool:
        return all(len(each) == 2 for each in keys.values())

    if way == "app":
        async with app.running(migrate=False, relay=False):
            await until(has_ended)
    else:
        await pull(server, names, handle, handle_batch, has_ended)

    assert await server.ended(job) == ("completed", 2, "again")
    assert all(first == second == str(UUID(first)) for first, second in keys.values())
    assert len({first for first, _ in keys.values()}) == 3


async def pull(
    server: Server,
    names: list[str],
    handle: Callable[[Job | Delivery], None],
    handle_batch: Callable[[Batch], None],
    has_ended: Callable[[], bool],
) -> None:
    handles = " ".join(f"--handles {name}" for name in names)
    token = postrider(f"tokens create keys --role consumer {handles}")

    worker = Worker(server.url, token=token)
    worker.job(names[0])(handle)
    worker.subscription(names[1])(handle)
    worker.batch_subscription(names[2], batch=2)(handle_batch)

    serving = asyncio.create_task(worker.serve())
    await until(has_ended)
    worker.stop()
    await serving


def test_a_steps_key_follows_from_the_jobs_key_and_its_name() -> None:
    # The example of RFC 9562.
    key = "6ba7b810-9dad-11d1-80b4-00c04fd430c8"
    job = Job(id=1, kind="k", arguments=None, idempotency_key=key)
    assert job.step_idempotency_key("www.example.com") == "2ed6657d-e927-568b-95e1-2665a8aea6a2"
    assert job.step_idempotency_key("zählen") == str(uuid5(UUID(key), "zählen"))

    with pytest.raises(InvalidError, match="name: must be a string"):
        job.step_idempotency_key(7)  # type: ignore[arg-type]
    with pytest.raises(EngineError, match="without an idempotency key"):
        Job(id=1, kind="k", arguments=None, idempotency_key="").step_idempotency_key("a")


def test_a_job_built_by_hand_has_a_key_and_still_equals_its_like() -> None:
    first, second = (Job(id=1, kind="k", arguments=None) for _ in range(2))
    assert first == second and first.headers == {}
    assert first.step_idempotency_key("a") != second.step_idempotency_key("a")
