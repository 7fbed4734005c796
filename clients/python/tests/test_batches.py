"""Batched subscriptions and batch handlers, in an app and over HTTP."""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any
from uuid import uuid4

import psycopg
import pytest
from conftest import DATABASE_URL, PATIENCE, SCHEMA, Project, Server, postrider, until
from postrider_client import (
    App,
    Batch,
    Delivery,
    Discard,
    InvalidError,
    Job,
    Recorder,
    Retry,
    Snooze,
    Worker,
)
from postrider_client.testing import Testing
from test_drivers import DRIVERS
from test_worker import new_worker, serving

DONE = ("completed", 1, None)
BOTH = pytest.mark.parametrize("way", ["app", "http"])


@dataclass
class Item:
    n: int


def numbers(batch: Batch) -> list[int]:
    return [int(each.event.subject) for each in batch.deliveries]


def done_alone(way: str, size: int) -> tuple[Any, ...]:
    """The end of a delivery after its batch failed, of which only an app's engine learns."""
    return ("completed", 1, f"its batch of {size} failed as a whole") if way == "app" else DONE


class Topic:
    """An event type and a subscription of one name. The events' subjects count from 0."""

    def __init__(self, server: Server) -> None:
        self.server, self.name = server, f"t{uuid4().hex[:8]}"
        self.app, self.worker = App(schema=SCHEMA), new_worker(server, grace=0)
        self.app.event(self.name)

    def jobs(self, columns: str) -> list[tuple[Any, ...]]:
        shared = "id, batch, subscription_id, state::text, attempt, last_error"
        return self.server.rows(f"""
            select {columns} from (
              select {shared}, due_at from job union all select {shared}, null from job_history) j,
              unnest(coalesce((batch).ids, array[id])) as job_id
            where subscription_id = (select id from subscription where name = '{self.name}')
            order by job_id""")

    async def has(self, *expected: tuple[Any, ...]) -> None:
        """Waits for each job's state, attempts and error."""
        # On a busy machine, an error may get a note that a handler blocked the event loop.
        error = "regexp_replace(last_error, ' [(]event .* blocked the event loop .*', '', 'n')"
        columns = f"state, attempt, split_part({error}, e'\\n', 1)"
        try:
            await until(lambda: self.jobs(columns) == list(expected))
        finally:
            assert self.jobs(columns) == list(expected)

    async def record(self, payloads: list[str]) -> None:
        query = """select record(%s, (n - 1)::text, data::jsonb)
            from unnest(%s::text[]) with ordinality as given (data, n)"""
        expected = len(self.jobs("1")) + len(payloads)
        self.server.db.execute(query, [self.name, payloads])
        await until(lambda: len(self.jobs("1")) == expected)

    @contextlib.asynccontextmanager
    async def handling(
        self, way: str, handler: Callable[[Batch], object], events: int | list[str], **options: Any
    ) -> AsyncIterator[None]:
        """Records events, and then runs a batch handler in one slot, with two attempts."""
        name, options = self.name, {"batch": 10, **options}
        if way == "app":
            self.app.batch_subscription(name, name, max_attempts=2, backoff="1ms", **options)(
                handler
            )
            self.app.declare(migrate=False)
            running = self.app.running(concurrency=1, migrate=False, relay=False, grace=0)
        else:
            postrider(f"types declare {name} --external")
            flags = f"--sink pull --max-attempts 2 --backoff 1ms --batch {options['batch']}"
            postrider(f"subscriptions create {name} --type {name} {flags}")
            self.worker.batch_subscription(name, concurrency=1, **options)(handler)
            running = serving(self.worker)
        await self.record(['{"n": 1}'] * events if isinstance(events, int) else events)
        async with running:
            yield


@pytest.fixture
def topic(server: Server) -> Topic:
    return Topic(server)


async def test_a_plain_handler_gets_each_event_of_a_batch(topic: Topic) -> None:
    @topic.app.subscription(topic.name, topic.name, batch=10)
    def handle(delivery: Delivery[Item]) -> None:
        assert delivery.batch is None
        if delivery.event.data.n == 1:
            raise Discard("no")

    topic.app.declare(migrate=False)
    await topic.record([f'{{"n": {n}}}' for n in range(3)])
    assert topic.jobs("cardinality((batch).ids)") == [(3,)] * 3
    async with topic.app.running(migrate=False, relay=False):
        await topic.has(DONE, ("discarded", 1, "no"), DONE)


@BOTH
async def test_deliveries_fail_alone_and_hooks_wrap_the_call(topic: Topic, way: str) -> None:
    errors = [Discard("no"), None, Retry("x", delay=3600), Snooze(7200), KeyError(4), KeyError(5)]
    calls, hooked = [], []

    @topic.app.around
    @topic.worker.around
    def hook(message: Job | Delivery) -> Iterator[None]:
        assert isinstance(message, Delivery) and message.batch
        hooked.append(numbers(message.batch))
        yield

    def handle(batch: Batch) -> None:
        calls.append(numbers(batch))
        for delivery in batch.deliveries:
            if error := errors[int(delivery.event.subject)]:
                batch.fail(delivery, error)

    async with topic.handling(way, handle, 6):
        later = [("pending", 1, "x"), ("pending", 0, None)]
        retried = [("discarded", 2, f"KeyError: {n}") for n in (4, 5)]
        await topic.has(("discarded", 1, "no"), DONE, *later, *retried)
    assert sorted(calls) == [[0, 1, 2, 3, 4, 5], [4], [5]] and hooked == calls
    assert topic.jobs("round(extract(epoch from due_at - now()) / 3600)")[2:4] == [(1,), (2,)]


@BOTH
async def test_after_a_call_raises_each_delivery_runs_alone(topic: Topic, way: str) -> None:
    calls = []

    async def handle(batch: Batch) -> None:
        calls.append(numbers(batch))
        for delivery in batch.deliveries:
            del delivery.event.data["n"]
            if delivery.event.subject == "3":
                batch.fail(delivery, Discard("alone"))
        if 1 in numbers(batch):
            raise Discard("no")

    async with topic.handling(way, handle, 4):
        done = done_alone(way, 4)
        await topic.has(done, ("discarded", 1, "no"), done, ("discarded", 1, "alone"))
    assert (calls[0], sorted(calls[1:])) == ([0, 1, 2, 3], [[0], [1], [2]])


@BOTH
async def test_a_raised_snooze_postpones_the_whole_batch(topic: Topic, way: str) -> None:
    calls = []

    def handle(batch: Batch) -> None:
        calls.append(numbers(batch))
        raise Snooze(7200)

    async with topic.handling(way, handle, 3):
        await until(lambda: topic.jobs("attempt, due_at > now() + '1 h'") == [(0, True)] * 3)
    assert calls == [[0, 1, 2]]


@BOTH
async def test_a_timeout_costs_only_the_slow_delivery_an_attempt(topic: Topic, way: str) -> None:
    def handle(batch: Batch) -> None:
        if 1 in numbers(batch) and batch.deliveries[0].attempt == 1:
            batch.interrupted.wait(PATIENCE)
            batch.deliveries[-1].raise_if_interrupted()

    error = "timed out after 1 s" if way == "http" else "the handler took longer than 1000 ms"
    async with topic.handling(way, handle, 3, timeout=1):
        await topic.has(done_alone(way, 3), ("completed", 2, error), done_alone(way, 3))


@BOTH
@pytest.mark.parametrize("size", [3, 1])
async def test_a_stop_returns_running_and_waiting_deliveries(
    topic: Topic, way: str, size: int
) -> None:
    started = asyncio.Event()

    async def handle(batch: Batch) -> None:
        assert len(batch.deliveries) == size
        started.set()
        await asyncio.Future()

    async with topic.handling(way, handle, 3):
        await started.wait()
    assert topic.jobs("state, attempt") == [("pending", 0)] * 3


@BOTH
async def test_a_cancellation_spares_the_other_deliveries(topic: Topic, way: str) -> None:
    async def handle(batch: Batch) -> None:
        if len(batch.deliveries) == 3:
            postrider(f"jobs cancel {topic.jobs('job_id')[1][0]}")
            if way == "app":  # Its engine would let the call go on.
                raise KeyError
            await asyncio.Future()

    async with topic.handling(way, handle, 3):
        await until(lambda: topic.jobs("state") == [("completed",), ("cancelled",), ("completed",)])
    assert topic.jobs("attempt")[::2] == [(1,), (1,)]


async def test_a_call_over_http_gets_at_most_500_deliveries(topic: Topic) -> None:
    sizes = []
    async with topic.handling(
        "http", lambda batch: sizes.append(len(batch.deliveries)), 502, batch=1000
    ):
        await topic.has(*[DONE] * 502)
    assert sizes == [500, 2]


async def test_a_payload_that_does_not_fit_is_left_out(topic: Topic) -> None:
    calls = []

    async def handle(batch: Batch[Item]) -> None:
        calls.append([each.event.data for each in batch.deliveries])

    error = "InvalidError: data.n: is missing"
    async with topic.handling("app", handle, ["{}", '{"n": 1}', '{"n": 2}']):
        await topic.has(("discarded", 2, error), DONE, DONE)
    assert calls == [[Item(1), Item(2)]]


@pytest.mark.usefixtures("small_stack")
async def test_a_payload_that_python_cannot_parse_spares_its_batch(topic: Topic) -> None:
    async with topic.handling("app", lambda _: None, ["{}", "[" * 3000 + "]" * 3000]):
        error = "the payload is nested too deeply for Python"
        await topic.has(done_alone("app", 2), ("discarded", 2, error))


async def test_every_driver_completes_a_batch(topic: Topic) -> None:
    drivers, states = list(DRIVERS), []

    async def handle(batch: Batch) -> None:
        driver = drivers.pop()
        batch.fail(batch.deliveries[0], Discard("no"))
        async with DRIVERS[driver]() as tx:
            if driver.startswith("async"):
                await batch.complete_async(tx)
            else:
                batch.complete(tx)
            states.append(topic.jobs("state")[-3:])
        states.append(topic.jobs("state")[-3:])

    async with topic.handling("app", handle, 0):
        for batches in range(1, len(DRIVERS) + 1):
            await topic.record(["{}"] * 3)
            await topic.has(*[("discarded", 1, "no"), DONE, DONE] * batches)

    before, after = [("running",)] * 3, [("running",), ("completed",), ("completed",)]
    assert states == [before, after] * len(DRIVERS)


async def test_the_first_claim_splits_batches_for_declared_transactions(topic: Topic) -> None:
    in_batch = []

    @topic.app.subscription(topic.name, topic.name, batch=10, completes_in_transaction=True)
    def handle(delivery: Delivery) -> None:
        in_batch.append(topic.jobs("batch is not null"))
        with psycopg.connect(DATABASE_URL) as tx:
            delivery.complete(tx)

    topic.app.declare(migrate=False)
    await topic.record(["{}"] * 3)
    assert topic.jobs("batch is not null") == [(True,)] * 3

    async with topic.app.running(concurrency=1, migrate=False, relay=False):
        await topic.has(DONE, DONE, DONE)
    assert in_batch[0] == [(False,)] * 3


@pytest.mark.parametrize("end", ["rollback", "commit and raise"])
async def test_the_writes_of_a_batch_happen_once(topic: Topic, end: str) -> None:
    calls = []

    def handle(batch: Batch) -> None:
        calls.append(numbers(batch))
        with psycopg.connect(DATABASE_URL) as tx:
            for n in numbers(batch):
                Recorder(schema=SCHEMA).enqueue(tx, "mail", n, key=topic.name)
            batch.complete(tx)
            if end == "rollback" and len(calls) == 1:
                tx.rollback()
        if end != "rollback":
            raise KeyError

    async with topic.handling("app", handle, 3):
        await until(lambda: topic.jobs("state") == [("completed",)] * 3)
    written = f"select arguments from job where key = '{topic.name}' order by 1"
    assert topic.server.rows(written) == [(0,), (1,), (2,)]
    assert (calls[0], sorted(calls[1:])) == (
        [0, 1, 2],
        [[0], [1], [2]] if end == "rollback" else [],
    )


async def test_mistakes_in_a_batch_handler_are_explained(topic: Topic) -> None:
    def handle(batch: Batch) -> None:
        first = batch.deliveries[0]
        with pytest.raises(InvalidError, match="one of this batch's"):
            batch.fail(replace(first), Discard())
        with pytest.raises(InvalidError, match="must be an exception"):
            batch.fail(first, "no")  # type: ignore[arg-type]
        with pytest.raises(InvalidError, match="not in a transaction"):
            batch.complete(topic.server.db)
        with psycopg.connect(DATABASE_URL) as tx:
            with pytest.raises(RuntimeError, match="use the batch's `complete`"):
                first.complete(tx)
            batch.complete(tx)
            with pytest.raises(RuntimeError, match="call `fail` before `complete`"):
                batch.fail(first, Discard())

    async with topic.handling("app", handle, 2):
        await topic.has(DONE, DONE)


def apply_runs(project: Project, subjects: str, **options: Any) -> tuple[list[str], list[str]]:
    """Returns what a batch handler wrote, and the runs. A subject is `[TENANT/]KEY:N`.

    The handler fails `a:2` once, and the payload of `c:2` does not fit.
    """
    db, app = project.db, App(schema=project.schema)
    app.event("item.added")
    table = f"{project.schema}.entry"
    db.execute(f"create table {table} (n serial, subject text)")

    @app.batch_subscription("apply", "item.added", max_attempts=2, backoff="1h", **options)
    def apply(batch: Batch[Item]) -> None:
        assert all(isinstance(each.event.data, Item) for each in batch.deliveries)
        assert not any(map(batch.is_held_back, batch.deliveries))

        with psycopg.connect(DATABASE_URL) as tx:
            for each in batch:
                if each.event.subject == "a:2" and each.attempt == 1:
                    batch.fail(each, Retry("once"))
                else:
                    tx.execute(f"insert into {table} (subject) values (%s)", [each.event.subject])

            for each in filter(batch.is_held_back, batch.deliveries):
                batch.fail(each, Discard("has no effect"))
            batch.complete(tx)

    testing, recorder = Testing(app), Recorder(schema=project.schema)
    testing.reset()
    with db.transaction():
        for subject in subjects.split():
            tenant, _, key = subject.partition(":")[0].rpartition("/")
            data = {} if subject == "c:2" else {"n": 1}
            recorder.record(db, "item.added", subject, data, key=key, tenant=tenant)

    runs = testing.run_due(raise_errors=False)
    testing.advance(7200)
    runs += testing.run_due(raise_errors=False)

    applied = project.rows(f"select subject from {table} order by n")
    db.execute(f"drop table {table}")

    ends = [
        run.message.event.subject + ("!" if run.error else "")
        for run in runs
        if isinstance(run.message, Delivery)
    ]
    return [subject for (subject,) in applied], ends


def test_a_pipelined_batch_applies_each_key_in_order_and_once(project: Project) -> None:
    applied, runs = apply_runs(project, "a:1 b:1 a:2 b:2 t/a:1 a:3 b:3 a:4", pipelined=True)

    assert applied == ["a:1", "b:1", "b:2", "t/a:1", "b:3", "a:2", "a:3", "a:4"]
    assert runs == ["a:1", "b:1", "a:2!", "b:2", "t/a:1", "b:3", "a:2", "a:3", "a:4"]


def test_a_payload_that_does_not_fit_holds_back_its_key(project: Project) -> None:
    applied, runs = apply_runs(project, "c:1 c:2 c:3 b:1", pipelined=True, in_order="skip")

    assert applied == ["c:1", "b:1", "c:3"]
    assert runs == ["c:1", "c:2!", "b:1", "c:2!", "c:3"]


def test_an_unordered_batch_holds_nothing_back(project: Project) -> None:
    applied, _ = apply_runs(project, "a:1 a:2 a:3 c:2 c:3", batch=10, pipelined=False)
    assert applied == ["a:1", "a:3", "c:3", "a:2"]


def test_bad_sizes_are_refused() -> None:
    for size in list[Any]([1, 1001, 2.5, "2", None]):
        with pytest.raises(InvalidError, match="batch: must be between 2 and 1000"):
            App().batch_subscription("s", "a.*", batch=size)
        with pytest.raises(InvalidError, match="batch: must be between 2 and 1000"):
            Worker().batch_subscription("s", batch=size)
    with pytest.raises(InvalidError, match="batch: must be between"):
        App().subscription("s", "a.*", batch=0)
    with pytest.raises(InvalidError, match="concurrency: times batch must be at most 50000"):
        Worker().batch_subscription("s", batch=500, concurrency=101)(print)


def test_the_test_helpers_list_each_delivery(project: Project) -> None:
    db = project.db
    app, error = App(schema=project.schema), Retry("x", delay=3600)
    added, testing = app.event("item.added", Item), Testing(app)

    @app.batch_subscription("index", added, batch=10)
    def index(batch: Batch[Item]) -> None:
        batch.fail(batch.deliveries[-1], error)

    testing.reset()
    with db.transaction():
        for n in range(3):
            added.record(db, "item", Item(n))
    assert [run.error for run in testing.run_due(raise_errors=False)] == [None, None, error]
    testing.advance(4000)
    with pytest.raises(Retry):
        testing.run_due()
    index(batch := Batch(Delivery(event=each) for each in testing.recorded(db, added)))
    assert [(each.event.data, why) for each, why in batch.failures] == [(Item(2), error)]
