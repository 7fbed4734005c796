"""Handlers and loggers append to a job's log, and applications follow it."""

import asyncio
import json
import logging
from collections.abc import Iterator
from decimal import Decimal

import psycopg
import pytest
from conftest import DATABASE_URL, Project
from postrider_client import App, Job, JobLogHandler
from postrider_client._steps import job_log
from postrider_client._values.json import Codec
from postrider_client.testing import Testing

EXACT = Decimal("0.12345678901234567890123")


@pytest.fixture
def logger() -> Iterator[logging.Logger]:
    logger, handler = logging.getLogger("shop.logged"), JobLogHandler()
    logger.setLevel(logging.DEBUG)
    logger.addHandler(handler)
    yield logger
    logger.removeHandler(handler)


async def test_a_log_is_followed_while_it_grows_and_across_attempts(project: Project) -> None:
    app, seen = App(schema=project.schema), asyncio.Event()

    @app.job("log.answer", backoff=[0.001])
    async def answer(job: Job) -> None:
        if job.attempt == 1:
            job.log("Hel")
            await seen.wait()
            raise KeyError("again")
        job.log({"price": EXACT})
        job.log(None)

    async with app.running(migrate=False):
        job = answer.enqueue(project.db)
        entries = []
        async for entry in answer.follow_async(job.id):
            entries.append(entry)
            seen.set()

    assert [(each.number, each.attempt, each.level, each.value) for each in entries] == [
        (1, 1, None, "Hel"),
        (2, 2, None, {"price": EXACT}),
        (3, 2, None, None),
    ]
    assert await asyncio.to_thread(list, answer.follow(job.id, after=1)) == entries[1:]
    async with await psycopg.AsyncConnection.connect(DATABASE_URL) as db:
        assert await Testing(app).logged_async(db, job.id) == entries


async def test_records_and_values_reach_the_log_of_their_own_job(
    project: Project, logger: logging.Logger, caplog: pytest.LogCaptureFixture
) -> None:
    app, together = App(schema=project.schema), asyncio.Barrier(2)

    class Talkative:
        def __str__(self) -> str:
            logging.getLogger("shop.logged").handlers[0].emit(logging.makeLogRecord({}))
            return "talkative"

    @app.job("log.task")
    async def task(job: Job[str]) -> None:
        await together.wait()
        logger.debug("task %s", job.arguments)
        await asyncio.to_thread(logger.warning, "thread %s", job.arguments)

    @app.job("log.thread")
    def thread(_: Job) -> None:
        logger.info("%s \0 \ud800", Talkative())
        logger.critical("failed", exc_info=KeyError("email"))

    @app.job("log.unfit", max_attempts=1)
    def unfit(job: Job) -> None:
        for value in [object(), "x" * 17_000_000, float("nan"), "\0", "\ud800"]:
            job.log(value)

    @app.job("log.completing", max_attempts=1)
    def completing(job: Job) -> None:
        job.log("before")
        with psycopg.connect(DATABASE_URL) as db:
            job.complete(db)
            # The engine was asked first. Without that, the entry would only usually be in time.
            assert job._held().opened
            assert [each.value for each in Testing(app).logged(db, job.id)] == ["before"]

    app.declare(migrate=False)
    first, second = task.enqueue_many(project.db, ["a", "b"])
    threaded, dropping, _ = (kind.enqueue(project.db) for kind in (thread, unfit, completing))
    logger.error("outside")
    report = await app.run_once_async(migrate=False)
    assert report.completed == 5

    def logged(job_id: int) -> list[tuple[str | None, object]]:
        return [(each.level, each.value) for each in Testing(app).logged(project.db, job_id)]

    assert logged(first.id) == [("debug", "task a"), ("warning", "thread a")]
    assert logged(second.id) == [("debug", "task b"), ("warning", "thread b")]
    assert logged(threaded.id) == [
        ("info", r"talkative \x00 \ud800"),
        ("error", "failed\nKeyError: 'email'"),
    ]
    assert sum(each.dropped for each in Testing(app).logged(project.db, dropping.id)) == 5
    assert caplog.text.count("is dropped") == 1


def test_a_job_that_a_test_has_built_can_log() -> None:
    Job(id=1, kind="log.direct", arguments=None).log(object())


def test_unsent_lines_have_a_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(job_log, "UNSENT_BYTES_MAX", 10_000)
    lines = job_log.LogLines(Codec())
    unsent: list[str] = []
    while len(unsent) < 10_000 and (line := lines.line("1", "x" * 1000, None)):
        unsent.append(line)
    assert sum(map(len, unsent)) < 20_000
    assert json.loads(unsent[-1]) == {"type": "log", "id": 1}

    lines.note_sent()
    assert json.loads(lines.line("1", "x", None) or "")["output"] == "x"


def test_the_handler_alone_silences_neither_warnings_nor_the_worker(project: Project) -> None:
    script = """
    import logging
    from postrider_client import App, JobLogHandler

    logging.getLogger().addHandler(JobLogHandler())
    logging.getLogger("shop").warning("low on stock")
    App().run_once(migrate=False, relay=False)
    logging.getLogger("postrider_client").info("handling no jobs")
    """
    project.write("script.py", script)
    output = project.run("script.py")
    assert output.count("low on stock") == output.count("handling no jobs") == 1
