"""A process that runs no worker waits for jobs, through one engine."""

import asyncio
import os
import pickle
import signal
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from decimal import Decimal
from typing import Any
from uuid import uuid4

import pytest
from conftest import DATABASE_URL, PATIENCE, Project, finished, until
from postrider_client import (
    App,
    DatabaseLogin,
    Discard,
    EngineError,
    InvalidError,
    Job,
    JobFailedError,
    JobNotFoundError,
    SchemaError,
    WaitTimeoutError,
)
from postrider_client._app import follower, follower_process
from psycopg.conninfo import make_conninfo
from test_django import DATABASE, START

PRICE = Decimal("0.12345678901234567890123")


@dataclass
class Quote:
    number: int
    price: Decimal


def quote(job: Job[int]) -> Quote:
    if job.arguments < 0:
        raise Discard("no such article")
    return Quote(job.arguments, PRICE)


class Site:
    """An app whose connections can be told from all others."""

    def __init__(self, project: Project) -> None:
        self.project, self.db, self.name = project, project.db, f"site_{uuid4().hex[:8]}"
        url = make_conninfo(DATABASE_URL, application_name=self.name)
        self.app = App(url, schema=project.schema)
        self.quote = self.app.job("results.quote")(quote)

    def connections(self) -> int:
        query = f"select from pg_stat_activity where application_name like '%{self.name}%'"
        return len(self.project.rows(query))

    def process(self) -> follower_process.FollowerProcess:
        assert self.app._follower._process
        return self.app._follower._process

    async def engine(self) -> int:
        """Returns the id of the engine's process, once a request is waiting for it."""
        await until(lambda: self.app._follower._process and not self.process().is_idle())
        await until(lambda: self.process()._process)
        started = self.process()._process
        assert started
        return started.pid

    async def work(self) -> None:
        worker = App(schema=self.project.schema)
        worker.job("results.quote")(quote)
        await worker.run_once_async(migrate=False, concurrency=100)


@pytest.fixture(scope="module")
def declared(shared_schema: tuple[object, str]) -> None:
    app = App(schema=shared_schema[1])
    app.job("results.quote")(quote)
    app.declare(migrate=False)


@pytest.fixture
def site(project: Project, declared: None) -> Iterator[Site]:
    site = Site(project)
    yield site
    site.app._follower.release()


async def test_a_thousand_waiters_share_one_connection_and_need_no_threads(site: Site) -> None:
    jobs = site.quote.enqueue_many(site.db, range(1000))
    threads = set(threading.enumerate())
    waiters = [asyncio.create_task(site.quote.result_async(j.id, timeout=PATIENCE)) for j in jobs]

    # The engine reads in order, so it has all requests once it has answered a later one.
    await asyncio.sleep(0)
    with pytest.raises(WaitTimeoutError):
        await site.quote.result_async(jobs[0].id, timeout=0)
    assert site.connections() == 1
    assert len(set(threading.enumerate()) - threads) == 2

    await site.work()
    assert await asyncio.gather(*waiters) == [Quote(number, PRICE) for number in range(1000)]
    assert site.connections() <= 1


async def test_threads_and_loops_learn_how_jobs_end(site: Site) -> None:
    good, bad, unwanted = site.quote.enqueue_many(site.db, [1, -1, 2], tenant="acme")
    site.quote.cancel(site.db, unwanted.id, tenant="acme")
    options: dict[str, Any] = {"tenant": "acme", "timeout": PATIENCE}

    with ThreadPoolExecutor() as threads:
        plain = threads.submit(site.quote.result, good.id, **options)
        on_loop = threads.submit(asyncio.run, site.quote.result_async(good.id, **options))
        discarded = threads.submit(site.quote.result, bad.id, **options)
        await site.work()
    assert plain.result() == on_loop.result() == Quote(1, PRICE)

    error = pickle.loads(pickle.dumps(discarded.exception()))
    assert isinstance(error, JobFailedError)
    assert (error.job_id, error.state) == (bad.id, "discarded")
    assert "no such article" in str(error) and "no such article" in str(error.error)

    with pytest.raises(JobFailedError, match="was cancelled") as cancelled:
        await site.quote.result_async(unwanted.id, **options)
    assert cancelled.value.state == "cancelled"

    with pytest.raises(JobNotFoundError):
        await site.quote.result_async(good.id, tenant="other")
    with pytest.raises(JobNotFoundError):
        await site.app.job("results.other")(quote).result_async(good.id, **options)
    with pytest.raises(RuntimeError, match="result_async"):
        site.quote.result(good.id)


def test_a_wait_times_out_and_bad_arguments_leave_the_engine_running(site: Site) -> None:
    job = site.quote.enqueue(site.db, 1)
    with pytest.raises(WaitTimeoutError, match=r"has not ended within 0\.01 s\nhint: .*worker"):
        site.quote.result(job.id, timeout=0.01)
    process = site.process()

    wrong: list[dict[str, Any]] = [
        *({"job_id": each} for each in (job, str(job.id), None, True, 2**63)),
        *({"tenant": each} for each in (None, "\ud800")),
        *({"timeout": each} for each in (None, -1, float("inf"))),
        *({"after": each} for each in ("1", -1, 2**31)),
        *({"database": each} for each in ("", site.db)),
    ]
    for arguments in wrong:
        with pytest.raises(InvalidError) as raised:
            next(site.quote.follow(**{"job_id": job.id, **arguments}))
        assert [raised.value.field] == list(arguments)

    with pytest.raises(TimeoutError, match="has logged nothing new"):
        next(site.quote.follow(job.id, timeout=0, database=DATABASE_URL))
    assert site.process() is process


async def test_a_cancelled_wait_is_forgotten_and_others_outlive_the_engine(site: Site) -> None:
    job = site.quote.enqueue(site.db, 1)
    cancelled = asyncio.create_task(site.quote.result_async(job.id, timeout=PATIENCE))
    await site.engine()
    cancelled.cancel()
    await asyncio.wait([cancelled])
    assert site.process().is_idle()

    waiter = asyncio.create_task(site.quote.result_async(job.id, timeout=PATIENCE))
    os.kill(await site.engine(), signal.SIGKILL)
    site.quote.cancel(site.db, job.id)
    with pytest.raises(JobFailedError):
        await waiter


async def test_a_wait_fails_if_its_engines_keep_dying(site: Site) -> None:
    job = site.quote.enqueue(site.db, 1)
    waiter = asyncio.create_task(site.quote.result_async(job.id, timeout=PATIENCE))
    for _ in range(follower.TRIES_MAX):
        engine = await site.engine()
        process = site.process()
        os.kill(engine, signal.SIGKILL)
        await until(lambda: not process.is_usable())  # noqa: B023

    with pytest.raises(EngineError, match="killed by signal 9"):
        await waiter


@pytest.mark.parametrize("is_async", [False, True])
async def test_an_engine_that_hangs_is_replaced(
    site: Site, monkeypatch: pytest.MonkeyPatch, is_async: bool
) -> None:
    job = site.quote.enqueue(site.db, 1)
    patient = asyncio.create_task(site.quote.result_async(job.id, timeout=PATIENCE))
    os.kill(await site.engine(), signal.SIGSTOP)

    monkeypatch.setattr(follower_process, "BACKSTOP", 0)
    with pytest.raises(WaitTimeoutError, match="did not reply"):
        if is_async:
            await site.quote.result_async(job.id, timeout=0.01)
        else:
            await asyncio.to_thread(site.quote.result, job.id, timeout=0.01)

    site.quote.cancel(site.db, job.id)
    with pytest.raises(JobFailedError):
        await patient


def test_an_engine_that_cannot_work_says_why(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(SchemaError, match="migrate"):
        App(schema="results_missing").job("results.quote")(quote).result(1)

    def password(_: DatabaseLogin) -> str:
        raise KeyError("hunter2")

    locked = App(make_conninfo(DATABASE_URL, password=""), password=password)
    with pytest.raises(EngineError, match="it raised KeyError"):
        locked.job("results.quote")(quote).result(1, timeout=1)

    monkeypatch.setenv("POSTRIDER_PROGRAM", "missing")
    with pytest.raises(EngineError, match="not an executable file"):
        site.quote.result(1)

    monkeypatch.delenv("POSTRIDER_PROGRAM")
    with pytest.raises(JobNotFoundError):
        site.quote.result(1)


@pytest.mark.parametrize("patch", ["", "from gevent import monkey; monkey.patch_all()"])
def test_a_fork_gets_its_own_engine_and_both_exit(site: Site, patch: str) -> None:
    script = f"""
    from postrider_client import App, JobFailedError, WaitTimeoutError
    app = App()
    kind = app.job("results.quote")(lambda job: None)
    {patch}
    import os, sys, threading, time, warnings, psycopg
    warnings.filterwarnings("ignore", "This process .* is multi-threaded")

    def wait(timeout):
        try:
            kind.result({site.quote.enqueue(site.db, 1).id}, timeout=timeout)
        except (JobFailedError, WaitTimeoutError) as error:
            return type(error)

    assert wait(0) is WaitTimeoutError
    inherited, seen = app._follower._process, []
    waiters = [threading.Thread(target=lambda: seen.append(wait(60))) for _ in range(20)]
    for waiter in waiters:
        waiter.daemon = True
        waiter.start()
    while len(inherited._open) < 20:
        time.sleep(0.01)

    if (child := os.fork()) == 0:
        assert wait(0) is WaitTimeoutError
        assert app._follower._process is not inherited
        sys.exit()

    assert os.waitpid(child, 0)[1] == 0
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        kind.cancel(db, 1)
    for waiter in waiters:
        waiter.join()
    assert seen == [JobFailedError] * 20 and app._follower._process is inherited
    """
    site.project.write("script.py", script)
    assert finished(site.project.start("script.py")) == ""


def test_django_follows_the_database_of_its_settings(site: Site) -> None:
    script = """
    import asyncio
    from unittest import TestCase
    from postrider_client import SchemaError, WaitTimeoutError

    kind = app.job("results.quote")(lambda job: None)
    job = kind.enqueue(connection, 1)
    with TestCase().assertRaises(WaitTimeoutError):
        asyncio.run(kind.result_async(job.id, timeout=0))

    # As the test runner does.
    connection.settings_dict["NAME"] = "postgres"
    with TestCase().assertRaises(SchemaError):
        kind.result(job.id)
    """
    start = START.format(settings={"DATABASES": {"default": DATABASE}})
    site.project.write("script.py", start + script)
    site.project.run("script.py")
