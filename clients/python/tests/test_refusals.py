"""A refusal that the application catches never ends in a commit that only seems to succeed."""

import asyncio
import contextlib
import importlib
from collections.abc import AsyncIterator, Callable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any
from uuid import uuid4

import asyncpg
import psycopg
import pytest
from conftest import DATABASE_URL, SCHEMA, Project, Server, until
from postrider_client import (
    App,
    AsyncInbox,
    AsyncRecorder,
    Batch,
    Inbox,
    Job,
    PostriderError,
    Recorder,
    RolledBackError,
)
from postrider_client._recording.drivers import is_async
from sqlalchemy import create_engine, text
from sqlalchemy.ext.asyncio import AsyncSession, async_scoped_session, async_sessionmaker
from sqlalchemy.ext.asyncio import create_async_engine as create_async
from sqlalchemy.orm import Session, scoped_session, sessionmaker
from test_django import DATABASE, run
from test_drivers import result

psycopg2 = importlib.import_module("psycopg2")
TABLE = f"public.refusals_{uuid4().hex[:8]}"


@dataclass
class Driver:
    """A connection, and the application's way to begin, commit and make savepoints on it."""

    connection: Any
    transaction: Callable[[], Any]
    savepoint: Callable[[], Any]

    async def execute(self, sql: str) -> None:
        if hasattr(self.connection, "scalar"):
            await result(self.connection.execute(text(sql)))
        elif hasattr(self.connection, "execute"):
            await result(self.connection.execute(sql))
        else:
            self.connection.cursor().execute(sql)


@contextlib.asynccontextmanager
async def entered(manager: Any) -> AsyncIterator[None]:
    async with contextlib.AsyncExitStack() as stack:
        if hasattr(manager, "__aenter__"):
            await stack.enter_async_context(manager)
        else:
            stack.enter_context(manager)
        yield


@contextlib.asynccontextmanager
async def by_methods(connection: Any) -> AsyncIterator[None]:
    try:
        yield
        await result(connection.commit())
    except BaseException:
        await result(connection.rollback())
        raise


def by_hand(connection: Any, transaction: Callable[[], Any]) -> Driver:
    @contextlib.asynccontextmanager
    async def savepoint() -> AsyncIterator[None]:
        await driver.execute("savepoint own")
        try:
            yield
        except BaseException:
            await driver.execute("rollback to savepoint own")
            raise
        await driver.execute("release savepoint own")

    driver = Driver(connection, transaction, savepoint)
    return driver


@contextlib.asynccontextmanager
async def connected(library: str, kind: str, style: str) -> AsyncIterator[Driver]:
    async with contextlib.AsyncExitStack() as stack:
        if library.startswith("postgresql"):
            connection = await of_sqlalchemy(stack, library, kind)
            block, savepoint = connection.begin, connection.begin_nested
        elif library == "asyncpg":
            pool = await stack.enter_async_context(asyncpg.create_pool(DATABASE_URL, min_size=1))
            lent = await stack.enter_async_context(pool.acquire())
            connection = lent if kind == "pool" else lent._con  # type: ignore[attr-defined]
            block = savepoint = connection.transaction
        elif library == "psycopg2":
            connection = stack.enter_context(contextlib.closing(psycopg2.connect(DATABASE_URL)))
            block, savepoint = lambda: connection, None
        else:
            connection = await result(getattr(psycopg, kind).connect(DATABASE_URL))
            stack.push_async_callback(lambda: result(connection.close()))
            block = savepoint = connection.transaction

        transaction = block if style == "block" else partial(by_methods, connection)
        if savepoint and (style == "block" or hasattr(connection, "scalar")):
            yield Driver(connection, transaction, savepoint)
        else:
            yield by_hand(connection, transaction)


async def of_sqlalchemy(stack: contextlib.AsyncExitStack, url: str, kind: str) -> Any:
    engine: Any
    if "asyncpg" in url:
        engine = create_async(url, async_creator=partial(asyncpg.connect, DATABASE_URL))
    elif kind.lower().startswith("async"):
        connect = partial(psycopg.AsyncConnection.connect, DATABASE_URL)
        engine = create_async(url, async_creator=connect)
    else:
        module = psycopg2 if "psycopg2" in url else psycopg
        engine = create_engine(url, creator=partial(module.connect, DATABASE_URL))

    ways: dict[str, Callable[[], Any]] = {
        "Connection": engine.connect,
        "Session": lambda: Session(engine),
        "scoped_session": lambda: scoped_session(sessionmaker(engine)),
        "raw_connection": engine.pool.connect,
        "AsyncConnection": engine.connect,
        "AsyncSession": lambda: AsyncSession(engine),
        "async_scoped_session": lambda: async_scoped_session(async_sessionmaker(engine), int),
    }
    stack.push_async_callback(lambda: result(engine.dispose()))
    connection = await result(ways[kind]())
    stack.push_async_callback(lambda: result(connection.close()))
    if kind == "raw_connection":
        connection.begin = connection.begin_nested = None
    return connection


STYLES = ("block", "methods")
SYNC_KINDS = ("Connection", "Session", "scoped_session")
ASYNC_KINDS = ("AsyncConnection", "AsyncSession", "async_scoped_session")
DRIVERS = [
    *(("psycopg", kind, style) for kind in ("Connection", "AsyncConnection") for style in STYLES),
    *(("psycopg2", "connection", style) for style in STYLES),
    *(("asyncpg", kind, "block") for kind in ("Connection", "pool")),
    *((f"postgresql+psycopg{n}://", "raw_connection", "methods") for n in ("", "2")),
    *(
        (f"postgresql+{dialect}://", kind, style)
        for dialect, kinds in [
            ("psycopg", SYNC_KINDS + ASYNC_KINDS),
            ("psycopg2", SYNC_KINDS),
            ("asyncpg", ASYNC_KINDS),
        ]
        for kind in kinds
        for style in STYLES
    ),
]


def refused_calls(connection: Any) -> dict[str, Callable[[], object]]:
    """Returns each call of a recorder and an inbox, with arguments that the database refuses."""
    kinds: Any = (AsyncRecorder, AsyncInbox) if is_async(connection) else (Recorder, Inbox)
    recorder, lost = kinds[0](schema=SCHEMA), kinds[0](schema="missing")
    inbox = kinds[1]("ledger", schema=SCHEMA)

    calls = {
        "record": partial(recorder.record, connection, "order.placed", "1", "x" * 300_000),
        "record_many": partial(recorder.record_many, connection, [{"type": "no", "subject": "1"}]),
        "enqueue": partial(recorder.enqueue, connection, "undeclared"),
        "enqueue_many": partial(recorder.enqueue_many, connection, [{"kind": "mail"}, {}]),
        "close_group": partial(recorder.close_group, connection, "group", "undeclared"),
        "lock_key": partial(lost.lock_key, connection, "key"),
        "job_status": partial(lost.job_status, connection, 1),
        "cancel_job": partial(lost.cancel_job, connection, 1),
        "cancel_group": partial(lost.cancel_group, connection, "group"),
        "group_status": partial(lost.group_status, connection, "group"),
        "find_job": partial(lost.find_job, connection, "mail", "key"),
        "set_schedule": partial(recorder.set_schedule, connection, "mail", "key", "never"),
        "delete_schedule": partial(lost.delete_schedule, connection, "mail", "key"),
        "list_schedules": partial(lost.list_schedules, connection),
    }
    assert calls.keys() == {name for name in vars(kinds[0]) if not name.startswith("_")}
    return {**calls, "first_time": partial(inbox.first_time, connection, "no UUID")}


@pytest.fixture(scope="module")
def table(server: Server) -> Iterator[None]:
    server.db.execute(f"create table {TABLE} (name text)")
    yield
    server.db.execute(f"drop table {TABLE}")


async def write(driver: Driver, name: str) -> None:
    await driver.execute(f"insert into {TABLE} values ('{name}')")


def take_written(server: Server) -> list[str]:
    return sorted(name for (name,) in server.rows(f"delete from {TABLE} returning name"))


async def check(server: Server, driver: Driver, refused: Callable[[], object]) -> None:
    """Catches a refusal in each way, on one connection, which each way must leave usable."""
    own_class = type(driver.connection)

    with pytest.raises((RolledBackError, psycopg2.Error), match="a call of Postrider had failed"):
        async with entered(driver.transaction()):
            await write(driver, "caught")
            with pytest.raises(PostriderError):
                await result(refused())

    with pytest.raises(PostriderError) as uncaught:
        async with entered(driver.transaction()):
            await write(driver, "uncaught")
            await result(refused())
    assert not isinstance(uncaught.value, RolledBackError)

    async with entered(driver.transaction()):
        await write(driver, "before")
        for _ in range(2):
            with pytest.raises(PostriderError):
                async with entered(driver.savepoint()):
                    await write(driver, "undone")
                    await result(refused())
        await write(driver, "after")

    assert take_written(server) == ["after", "before"]
    assert type(driver.connection) is own_class


@pytest.mark.usefixtures("table")
@pytest.mark.parametrize("way", DRIVERS, ids="-".join)
async def test_a_write_survives_or_its_commit_raises(
    server: Server, way: tuple[str, str, str]
) -> None:
    async with connected(*way) as driver:
        for name, refused in refused_calls(driver.connection).items():
            print(name)
            await check(server, driver, refused)


@pytest.mark.usefixtures("table")
@pytest.mark.parametrize("tried", ["complete", "step", "batch"])
async def test_the_same_holds_for_the_calls_of_a_handler(server: Server, tried: str) -> None:
    """The lease's token is wrong, as after the lease was lost."""
    app, failures = App(schema=SCHEMA), list[BaseException | None]()

    async def try_all(message: Any, method: str, arguments: Callable[[], list[Any]]) -> None:
        lease = (message._first if isinstance(message, Batch) else message)._held()
        token, lease.token = lease.token, "0"

        async def refused(connection: Any) -> None:
            if is_async(connection):
                await getattr(message, f"{method}_async")(*arguments(), connection=connection)
            else:
                call = partial(getattr(message, method), *arguments(), connection=connection)
                await asyncio.to_thread(call)

        try:
            for way in (each for each in DRIVERS if "scoped_session" not in each[1]):
                async with connected(*way) as driver:
                    await check(server, driver, partial(refused, driver.connection))
        except BaseException as error:
            failures.append(error)
        else:
            failures.append(None)
        lease.token, lease.completes_itself = token, False

    @app.job("refusals.stale", max_attempts=1)
    async def handle(job: Job) -> None:
        await try_all(job, tried, lambda: [uuid4().hex, int] if tried == "step" else [])

    event = app.event("refusals.happened")

    @app.batch_subscription("refusals.batches", event, batch=2)
    async def handle_batch(batch: Batch) -> None:
        await try_all(batch, "complete", list)

    async with app.running(migrate=False, relay=False):
        if tried == "batch":
            event.record(server.db, "1")
        else:
            await server.ended(handle.enqueue(server.db).id)
        await until(lambda: failures)

    for failure in filter(None, failures):
        raise failure


@pytest.mark.usefixtures("table")
@pytest.mark.parametrize(
    "way", [each for each in DRIVERS if "sync" in each[0] + each[1]], ids="-".join
)
async def test_a_cancelled_call_does_not_let_the_commit_pass(
    server: Server, way: tuple[str, str, str]
) -> None:
    key, waiting = uuid4().hex, "select from pg_locks where locktype = 'advisory' and not granted"
    with psycopg.connect(DATABASE_URL) as holder:
        Recorder(schema=SCHEMA).lock_key(holder, key)
        own = f"{waiting} and {holder.info.backend_pid} = any(pg_blocking_pids(pid))"

        async with connected(*way) as driver:
            with pytest.raises(Exception, match=r"rolled back|closed transaction"):
                async with entered(driver.transaction()):
                    await write(driver, "lost")
                    locking = AsyncRecorder(schema=SCHEMA).lock_key(driver.connection, key)
                    task = asyncio.create_task(locking)
                    await until(lambda: server.rows(own))
                    task.cancel()
                    await asyncio.wait([task])

    assert take_written(server) == []


@pytest.mark.parametrize("module", [psycopg, psycopg2])
def test_a_commit_passes_if_the_refused_call_was_its_first(server: Server, module: Any) -> None:
    with contextlib.closing(module.connect(DATABASE_URL)) as connection:
        with pytest.raises(PostriderError):
            Recorder(schema=SCHEMA).enqueue(connection, "undeclared")
        connection.commit()


@pytest.mark.parametrize("way", [each for each in DRIVERS if each[2] == "block"], ids="-".join)
async def test_a_commit_passes_if_nothing_preceded_the_refused_inbox(
    server: Server, way: tuple[str, str, str]
) -> None:
    async with connected(*way) as driver, entered(driver.transaction()):
        await driver.execute("select")
        with pytest.raises(PostriderError):
            await result(refused_calls(driver.connection)["first_time"]())


@pytest.mark.parametrize("way", DRIVERS, ids="-".join)
async def test_a_commit_passes_if_only_reads_preceded_the_refusal(
    server: Server, way: tuple[str, str, str]
) -> None:
    async with connected(*way) as driver:
        for name in ("enqueue", "record"):
            async with entered(driver.transaction()):
                await driver.execute("select")
                with pytest.raises(PostriderError):
                    await result(refused_calls(driver.connection)[name]())


def test_a_harmless_refusal_keeps_an_earlier_guard_of_psycopg2(server: Server) -> None:
    with contextlib.closing(psycopg2.connect(DATABASE_URL)) as connection:
        connection.cursor().execute("select")
        for name in ("job_status", "enqueue"):
            with pytest.raises(PostriderError):
                refused_calls(connection)[name]()

        with pytest.raises(psycopg2.Error, match="a call of Postrider had failed"):
            connection.commit()


@pytest.mark.usefixtures("table")
def test_a_pipeline_of_psycopg_does_not_hide_the_rollback(server: Server) -> None:
    with (
        contextlib.closing(psycopg.connect(DATABASE_URL)) as connection,
        pytest.raises(RolledBackError),
        connection.transaction(),
        connection.pipeline(),
    ):
        connection.execute(f"insert into {TABLE} values ('lost')")
        with pytest.raises(PostriderError):
            Recorder(schema=SCHEMA).enqueue(connection, "undeclared")
    assert take_written(server) == []


IN_DJANGO = """
    import contextlib
    from unittest import TestCase
    from django.db import DatabaseError, transaction
    from django.db.transaction import atomic
    from django.http import HttpResponse
    from django.test import Client
    from django.urls import path
    from django.tasks import task
    from postrider_client import Inbox, PostriderError, Recorder, RolledBackError

    raises, committed = TestCase().assertRaises, []
    assert connection.Database.__name__ == DRIVER
    app.declare(migrate=False)
    connection.cursor().execute("create temporary table written (name text)")

    @task
    def mail(text):
        pass

    def write(name):
        connection.cursor().execute("insert into written values (%s)", [name])
        if connection.in_atomic_block:
            transaction.on_commit(lambda: committed.append(name))

    def caught():
        write("caught")
        with raises(PostriderError):
            refused()

    def view(request):
        caught()
        return HttpResponse()

    with atomic():
        connection.cursor().execute("select from written")
        with raises(PostriderError):
            mail.enqueue("x" * 300_000)

    urlpatterns = [path("", view)]
    for refused in [
        lambda: mail.enqueue("x" * 300_000),
        lambda: Recorder(schema=app.schema).record(connection, "undeclared", "1"),
        lambda: Inbox("ledger", schema=app.schema).first_time(connection, "no UUID"),
    ]:
        with raises(RolledBackError) as raised, atomic():
            caught()
        assert isinstance(raised.exception.__cause__, DatabaseError)

        with raises(RolledBackError):
            Client().get("/")

        # As in a receiver of `post_delete`.
        with raises(RolledBackError), atomic():
            write("marked")
            with raises(PostriderError), atomic(savepoint=False):
                refused()

        transaction.set_autocommit(False)
        caught()
        with raises(RolledBackError):
            transaction.commit()
        caught()
        transaction.rollback()
        transaction.set_autocommit(True)

        with atomic():
            caught()
            transaction.set_rollback(True)

        with atomic():
            write("before")
            with raises(PostriderError), atomic():
                write("undone")
                refused()
            with raises(DatabaseError), atomic():
                caught()
            with raises(DatabaseError), atomic(), raises(PostriderError), atomic(savepoint=False):
                refused()
            with atomic():
                caught()
                transaction.set_rollback(True)
            write("after")

        with raises(PostriderError):
            refused()
        with connection.cursor() as cursor:
            cursor.execute("delete from written returning name")
            assert [name for (name,) in cursor.fetchall()] == committed == ["before", "after"]
        committed.clear()
"""


@pytest.mark.parametrize("driver", ["psycopg", "psycopg2"])
def test_django_raises_at_the_end_of_atomic(project: Project, driver: str) -> None:
    if driver == "psycopg2":
        project.write("psycopg.py", "raise ImportError")

    run(
        project,
        IN_DJANGO.replace("DRIVER", repr(driver)),
        DATABASES={"default": {**DATABASE, "ATOMIC_REQUESTS": True}},
        TASKS={"default": {"BACKEND": "postrider_client.django.tasks.PostriderBackend"}},
        ROOT_URLCONF="__main__",
        ALLOWED_HOSTS=["*"],
        SECRET_KEY="test",
    )
