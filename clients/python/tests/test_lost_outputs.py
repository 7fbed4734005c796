"""A result is the handler's value or an error with the true reason, and no value goes unheard."""

import logging
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

import psycopg
import pytest
from conftest import DATABASE_URL, PATIENCE, SCHEMA, Server, postrider, until
from postrider_client import (
    App,
    Batch,
    InvalidError,
    Job,
    JobFailedError,
    JobKind,
    JobLogHandler,
    OutputLostError,
    Worker,
)
from postrider_client._handlers.following import describe_end
from postrider_client.testing import Testing
from test_worker import enqueue, serving


@dataclass
class Invoice:
    number: int


@pytest.fixture
def app(server: Server) -> Iterator[App]:
    app = App(schema=SCHEMA)
    yield app
    app._follower.release()


def test_an_output_that_is_lost_is_an_error_and_no_value(
    app: App, server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    @app.job("lost.output")
    def lose(job: Job[str]) -> dict[str, Any]:
        if job.arguments == "completes":
            with psycopg.connect(DATABASE_URL) as db, db.transaction():
                job.complete(db, "\0")
        values = {"large": "ü" * 300_000, "odd": print, "erased": 7}
        return {"value": values.get(job.arguments)}

    app.declare(migrate=False)
    reasons = {"large": "longer than", "odd": "", "completes": "NUL", "erased": "it was erased"}
    ids = {way: lose.enqueue(server.db, way, key=f"lost:{way}").id for way in reasons}
    app.run_once(migrate=False)
    postrider("erase --subject lost:erased --yes")

    for way, reason in reasons.items():
        with pytest.raises(OutputLostError, match=f"has completed, but .* is lost: .*{reason}"):
            lose.result(ids[way], timeout=PATIENCE)
    assert "the output for `complete` is not stored" in caplog.text

    status = lose.status(server.db, ids["large"])
    assert status and list(status.output) == ["output_not_stored"]
    with pytest.raises(OutputLostError):
        print(status.typed_output)


def test_a_value_after_complete_is_reported_to_the_worker_and_to_those_who_miss_it(
    app: App, server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    @app.job("lost.late", completes_in_transaction=True)
    def create(job: Job[None]) -> Invoice:
        with psycopg.connect(DATABASE_URL) as db, db.transaction():
            job.complete(db)
        return Invoice(7)

    @app.job("lost.parent", max_attempts=1)
    def parent(job: Job[None]) -> None:
        job.call("invoice", create, None)

    app.declare(migrate=False)
    alone, _ = create.enqueue(server.db, None), parent.enqueue(server.db, None)
    runs = Testing(app).run_due(raise_errors=False)

    assert caplog.text.count("returned after `complete` is dropped") == 1
    assert any("has completed without an output" in str(run.error) for run in runs)
    with pytest.raises(InvalidError, match=r"(?s)completed without an output.*`complete`"):
        create.result(alone.id, timeout=PATIENCE)


def test_a_parent_that_gets_none_from_an_erased_child_is_warned(
    app: App, server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    child: JobKind[Any, Any] = app.job("lost.child")(lambda job: 7)

    @app.job("lost.heir")
    def heir(job: Job[None]) -> object:
        number = job.call("number", child, None, key="lost:child")
        job.sleep("rest", 3600)
        return [number]

    app.declare(migrate=False)
    job = heir.enqueue(server.db, None)
    Testing(app).run_due()
    postrider("erase --subject lost:child --yes")
    Testing(app).advance(7200)
    Testing(app).run_due()

    assert heir.result(job.id, timeout=PATIENCE) == [None]
    assert "gets null from a child whose output was erased" in caplog.text


def test_an_earlier_error_is_not_given_as_the_cause_of_a_cancellation(
    app: App, server: Server
) -> None:
    flaky: JobKind[Any, Any] = app.job("lost.flaky", backoff=[3600])(lambda job: 1 / 0)
    app.declare(migrate=False)
    job = flaky.enqueue(server.db, None)
    app.run_once(migrate=False)
    flaky.cancel(server.db, job.id)

    with pytest.raises(JobFailedError, match=r"was cancelled \(last error: ZeroDivisionError"):
        flaky.result(job.id, timeout=PATIENCE)


def test_the_value_of_a_batch_handler_is_reported(
    app: App, server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    placed = app.event("lost.placed")

    @app.batch_subscription("lost.batch", placed, batch=10)
    def index(batch: Batch) -> Any:
        return [False]

    app.declare(migrate=False)
    placed.record(server.db, "order:7", {})
    app.run_once(migrate=False)
    assert "the value that the handler of `lost.batch` returns is dropped" in caplog.text


def test_a_batch_handler_is_warned_once_that_it_has_no_log_but_not_for_its_logger(
    app: App, server: Server, caplog: pytest.LogCaptureFixture
) -> None:
    placed = app.event("lost.logged")
    logger = logging.Logger("index")
    logger.addHandler(JobLogHandler())

    @app.batch_subscription("lost.log", placed, batch=10)
    def index(batch: Batch) -> None:
        logger.info("indexing")
        for delivery in batch.deliveries:
            delivery.log("indexed")

    app.declare(migrate=False)
    placed.record(server.db, "order:7", {})
    placed.record(server.db, "order:8", {})
    app.run_once(migrate=False)
    assert caplog.text.count("`log` stores nothing in a batch handler") == 1


@pytest.mark.parametrize(("options", "warnings"), [({}, 1), ({"store_outputs": False}, 0)])
async def test_a_worker_over_http_warns_once_of_values_unless_it_is_told_to_drop_them(
    server: Server, caplog: pytest.LogCaptureFixture, options: dict[str, Any], warnings: int
) -> None:
    kind = f"lost.pulled{warnings}"
    jobs = enqueue(server, kind, [1, 2])
    worker = Worker(server.url, token=server.token, **options)
    worker.job(kind)(lambda job: job.arguments)

    async with serving(worker):
        await until(lambda: not server.rows(f"select from job where id in {tuple(jobs)}"))
    assert caplog.text.count("returns is dropped: set `store_outputs`") == warnings


@pytest.mark.parametrize("value", ["x" * 300_000, "\0", "\ud800", object()], ids=range(4))
async def test_an_output_that_a_worker_over_http_cannot_store_is_an_error_of_result(
    app: App, server: Server, value: object
) -> None:
    [job] = enqueue(server, "lost.stored", [1])
    worker = Worker(server.url, token=server.token, store_outputs=True)
    worker.job("lost.stored")(lambda job: value)
    async with serving(worker):
        assert await server.ended(job) == ("completed", 1, None)

    kind: JobKind[Any, Any] = app.job("lost.stored")(lambda job: None)
    with pytest.raises(OutputLostError):
        await kind.result_async(job, timeout=PATIENCE)


def test_the_status_and_the_error_of_a_job_say_why_it_has_ended(app: App, server: Server) -> None:
    late: JobKind[Any, Any] = app.job("lost.late")(lambda job: None)
    app.declare(migrate=False)
    year = datetime(2090, 1, 1, tzinfo=UTC)
    waiting = late.enqueue(server.db, {}, run_at=year, expires_after=timedelta(hours=1)).id
    expired = late.enqueue(server.db, {}, expires_at=year.replace(year=2020)).id
    app.run_once(migrate=False)

    status = late.status(server.db, waiting)
    assert status and (status.reason, status.due_at) == (None, year)
    assert status.expires_at == year + timedelta(hours=1)

    status = late.status(server.db, expired)
    assert status and (status.reason, status.due_at) == ("expired", None)
    with pytest.raises(JobFailedError) as raised:
        late.result(expired, timeout=PATIENCE)
    assert raised.value.reason == "expired"


def test_the_error_of_a_skipped_job_is_not_given_as_its_cause() -> None:
    assert describe_end("discarded", "skipped", "no\nstack") == "skipped (last error: no)"
    assert describe_end("cancelled", "moved", "moved to eu:7") == "cancelled: moved to eu:7"
