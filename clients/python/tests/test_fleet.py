"""One app for three databases, whose jobs have the same ids and tokens."""

import asyncio
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

import psycopg
import pytest
from conftest import CLEAR, DATABASE_URL, PATIENCE, Project, until
from postrider_client import App, Batch, Discard, EngineError, Fleet, InvalidError, Job
from postrider_client._base.fleet import url_at
from postrider_client.testing import Testing, temporary_database
from psycopg.conninfo import conninfo_to_dict
from test_drivers import DRIVERS
from test_frameworks import recipe

NAMES = ["main", "acme", "beta"]
HISTORY = "select id, state::text, output from job_history order by id"


class Databases:
    def __init__(self, main: Project, urls: list[str]) -> None:
        self.schema, self.file = main.schema, main.folder / "fleet.txt"
        self.urls = dict(zip(NAMES, [DATABASE_URL, *urls], strict=True))
        self.file.write_text(f"acme {urls[0]}\nbeta {urls[1]}\n")

        options = f"-c search_path={self.schema}"
        self._connections = [
            psycopg.connect(url, options=options, autocommit=True) for url in self.urls.values()
        ]

    def close(self) -> None:
        for db in self._connections:
            db.close()

    def app(self) -> App:
        return App(schema=self.schema, fleet=Fleet(file=self.file))

    def rows(self, query: str) -> list[list[tuple[Any, ...]]]:
        """Runs a query in each database."""
        cursors = [db.execute(query) for db in self._connections]
        return [cursor.fetchall() if cursor.description else [] for cursor in cursors]

    async def finished(self, jobs: int) -> list[list[tuple[Any, ...]]]:
        await until(lambda: all(len(rows) == jobs for rows in self.rows(HISTORY)))
        return self.rows(HISTORY)


@pytest.fixture(scope="module")
def urls(shared_schema: tuple[psycopg.Connection, str]) -> Iterator[list[str]]:
    _, schema = shared_schema
    with temporary_database(schema=schema) as acme, temporary_database(schema=schema) as beta:
        yield [acme, beta]


@pytest.fixture
def fleet(project: Project, urls: list[str]) -> Iterator[Databases]:
    with closing(Databases(project, urls)) as databases:
        databases.rows(f"{CLEAR}; alter sequence lease_token_seq restart")
        yield databases
        databases.rows("alter table lease enable trigger stamp")


@pytest.fixture
def new_fleet(new_project: Project, urls: list[str]) -> Iterator[Databases]:
    with closing(Databases(new_project, urls)) as databases:
        yield databases


async def test_every_driver_works_only_in_the_database_of_its_job(fleet: Databases) -> None:
    app, together = fleet.app(), asyncio.Barrier(3)

    @app.job("k", max_attempts=1, timeout=600)
    async def handle(job: Job) -> None:
        name, url = job.database.name, job.database.url
        await together.wait()
        async with DRIVERS["asyncpg"](fleet.urls[NAMES[NAMES.index(name) - 1]]) as tx:
            with pytest.raises(InvalidError, match=f"another database than {name}"):
                await job.complete_async(tx)
        await together.wait()
        for driver, begin in DRIVERS.items():
            async with begin(url) as tx:
                if driver.startswith("async"):
                    await job.step_async(driver, lambda: name, connection=tx)
                else:
                    await asyncio.to_thread(job.step, driver, lambda: name, connection=tx)
        stored = await job.step_async("plain", lambda: name)
        with psycopg.connect(url) as db:
            job.complete(db, [job.id, stored, url in repr([job, job.database])])

    app.declare()
    fleet.rows("alter table lease disable trigger stamp; select enqueue('k')")
    async with app.running():
        assert await fleet.finished(1) == [[(1, "completed", [1, n, False])] for n in NAMES]


async def test_batches_and_concurrency_span_a_queried_fleet(fleet: Databases) -> None:
    listed = [str((name, conninfo_to_dict(fleet.urls[name])["dbname"])) for name in NAMES[1:]]
    query = f"select * from (values {', '.join(listed)}) t(name, dbname)"
    app = App(schema=fleet.schema, fleet=Fleet(query=query, connections=50, sleep_after=60))
    app.event("order.placed")
    called, release = list[str](), asyncio.Event()

    @app.batch_subscription("ledger", "order.*", batch=3, timeout=600)
    async def book(batch: Batch) -> None:
        called.append(batch.database.name)
        await release.wait()
        batch.fail(batch.deliveries[NAMES.index(batch.database.name)], Discard("no"))
        with psycopg.connect(batch.database.url) as db:
            batch.complete(db)

    app.job("probe", queue="other")(lambda _: asyncio.sleep(0))
    app.declare()
    fleet.rows("select record('order.placed', 'order:1', '{}') from generate_series(1, 3)")
    async with app.running(concurrency=2):
        await until(lambda: len(called) >= 2 and not any(fleet.rows("select 1 from owed")))
        # Each engine runs a later job of another queue, so it has had its chance.
        fleet.rows("select enqueue('probe')")
        await fleet.finished(1)
        at_once = len(called)
        release.set()
        await until(lambda: not any(fleet.rows("select 1 from job")))
    assert at_once == 2
    discarded = "select id from job_history where state = 'discarded'"
    assert (fleet.rows(discarded), len(called)) == ([[(1,)], [(2,)], [(3,)]], 3)


async def test_tests_leave_a_configured_fleet_alone(
    fleet: Databases, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    app = App(schema=fleet.schema)
    app.job("k")(lambda job: job.database.url)
    app.declare()
    # Any use of this fleet fails.
    (tmp_path / "postrider.toml").write_text('fleet = "missing.txt"')
    monkeypatch.setenv("POSTRIDER_CONFIG", str(tmp_path / "postrider.toml"))
    with pytest.raises(EngineError, match="does not say that it serves one"):
        await app.serve()
    monkeypatch.setenv("POSTRIDER_FLEET", "missing.txt")
    with pytest.raises(EngineError, match=r"missing\.txt"):
        await app.serve()
    Testing(app).reset()
    with psycopg.connect(DATABASE_URL) as db:
        db.execute(f"select {fleet.schema}.enqueue('k')")
    assert [run.output for run in await Testing(app).run_due_async()] == [DATABASE_URL]


def test_django_runs_each_job_under_its_alias(new_project: Project, new_fleet: Databases) -> None:
    project, fleet = new_project, new_fleet
    databases = {
        alias: {key.upper().removeprefix("DB"): v for key, v in conninfo_to_dict(url).items()}
        | {"ENGINE": "django.db.backends.postgresql", "CONN_MAX_AGE": None}
        | {"OPTIONS": {"application_name": "shop", "options": f"-c search_path={fleet.schema}"}}
        for alias, url in zip(["default", *NAMES[1:]], fleet.urls.values(), strict=True)
    }
    settings = f"DATABASES = {databases!r}\n{recipe('settings.py')}"
    settings += recipe("settings.py, for a fleet") + recipe("settings.py, for tasks")
    project.write("settings.py", settings)
    project.write("unaware.py", f"{settings}del POSTRIDER['ALIASES']")
    project.write("shop/__init__.py", "")
    project.write("shop/routers.py", recipe("shop/routers.py"))
    project.write(
        "shop/jobs.py",
        """
        from django.db import connections, router, transaction
        from django.tasks import task
        from postrider_client.django import app, current_alias

        @task
        def follow():
            return router.db_for_read(None)

        @app.job("k", max_attempts=1)
        def handle(job):
            with transaction.atomic(using=current_alias()):
                follow.enqueue()
                job.complete(connections[current_alias()], current_alias())

        @app.job("a", max_attempts=1)
        async def handle_async(job):
            return current_alias()
        """,
    )
    worker = ("-m", "django", "postrider_worker", "--settings")
    assert 'Set POSTRIDER["ALIASES"]' in project.run(*worker, "unaware", code=1)
    fleet.rows(f"create schema {fleet.schema}")
    for nth, alias in enumerate(databases, 1):
        project.run("-m", "django", "migrate", "--settings=settings", "--database", alias)
        assert fleet.rows("select to_regclass('job') is not null").count([(True,)]) == nth
    fleet.rows("select enqueue('k'), enqueue('a')")
    project.start(*worker, "settings")
    expected = [[(job, "completed", alias) for job in (1, 2, 3)] for alias in databases]
    assert asyncio.run(asyncio.wait_for(fleet.finished(3), PATIENCE)) == expected
    kept = "select 1 from pg_stat_activity where datname = current_database()"
    closed = until(lambda: not any(fleet.rows(f"{kept} and application_name = 'shop'")[1:]))
    asyncio.run(asyncio.wait_for(closed, PATIENCE))


@pytest.mark.parametrize("host", ["db2", "::1", "/run/postgresql"])
@pytest.mark.parametrize(
    "main",
    [
        "postgres://me:p%40ss@one:1,two:2/shop?sslmode=require",
        "postgresql://?host=one&dbname=shop&port=1&user=me&password=p%40ss&sslmode=require",
        "host=one hostaddr=127.0.0.1 user=me password=p@ss sslmode=require",
    ],
)
def test_a_listed_address_gets_the_main_login(main: str, host: str) -> None:
    given = conninfo_to_dict(url_at(main, host, 7, "a'/ b"))
    login = {"user": "me", "password": "p@ss", "sslmode": "require"}
    assert not given.pop("hostaddr", None)
    assert given == {**login, "host": host, "port": "7", "dbname": "a'/ b"}


def test_a_fleet_has_one_list() -> None:
    with pytest.raises(InvalidError, match="not both"):
        replace(Fleet(file="fleet.txt"), query="citus")
