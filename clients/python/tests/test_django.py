"""In Django, each job is a request, and the engine connects as Django does."""

from uuid import uuid4

import pytest
from conftest import DATABASE_URL, Project, finished
from psycopg.conninfo import conninfo_to_dict

GIVEN = conninfo_to_dict(DATABASE_URL)
DATABASE = {
    "ENGINE": "django.db.backends.postgresql",
    **{key.upper().removeprefix("DB"): value for key, value in GIVEN.items()},
}
START = """
    import django
    from django.conf import settings

    settings.configure(INSTALLED_APPS=["postrider_client.django"], **{settings!r})
    django.setup()

    from django.db import connection, connections
    from postrider_client.django import app, current_job
"""


def run(project: Project, script: str, **settings: object) -> None:
    """Runs a script with assertions, in a process that has these settings."""
    project.write("script.py", START.format(settings=settings) + script)
    project.run("script.py")


def test_local_state_begins_and_ends_with_each_job(project: Project) -> None:
    project.write(
        "cache.py",
        """
        from django.core.cache.backends.dummy import DummyCache

        class Cache(DummyCache):
            is_open = False

            def close(self):
                self.is_open = False
        """,
    )
    script = """
    from asgiref.local import Local
    from asgiref.sync import sync_to_async
    from django.core.cache import caches
    from django.urls import get_script_prefix
    from django.utils import timezone, translation

    local, seen = Local(), []

    def leave_traces():
        local.user = "ada"
        translation.activate("de")
        timezone.activate("Asia/Tokyo")
        caches["default"].is_open = True
        connection.cursor().execute("select")

    def look():
        state = (
            getattr(local, "user", None),
            translation.get_language(),
            timezone.get_current_timezone_name(),
            get_script_prefix(),
            [query for query in connection.queries if query["sql"] == "select"],
            any(cache.is_open for _, cache, _ in seen),
        )
        leave_traces()
        seen.append((state, caches["default"], connection.connection))

    @app.job("plain", max_attempts=1)
    def plain(job):
        look()
        if job.arguments == "fail":
            raise ValueError

    @app.job("coroutine")
    async def coroutine(job):
        await sync_to_async(look)()

    @app.job("stop")
    def stop(job):
        app.stop()

    app.declare()
    plain.enqueue_many(connection, ["pass", "pass", "fail", "fail"])
    coroutine.enqueue_many(connection, [1, 2])
    stop.enqueue(connection)
    leave_traces()
    app.run(concurrency=1)

    states, clients, used = zip(*seen)
    assert states == ((None, "en-us", "UTC", "/shop/", [], False),) * 6, states
    assert caches["default"] not in clients and not any(each.is_open for each in clients)
    assert all(each.closed for each in used)

    # A thread keeps both until a job fails in it.
    assert len(set(clients)) == len(set(used)) == 4
    """
    run(
        project,
        script,
        DATABASES={"default": {**DATABASE, "CONN_MAX_AGE": 600}},
        CACHES={"default": {"BACKEND": "cache.Cache"}},
        DEBUG=True,
        FORCE_SCRIPT_NAME="/shop",
        TIME_ZONE="UTC",
    )


def test_tasks_keep_djangos_contract_and_can_be_interrupted(project: Project) -> None:
    project.write(
        "shop.py",
        """
        from postrider_client.django.tasks import PostriderBackend

        class Backend(PostriderBackend):
            pass
        """,
    )
    project.write(
        "tasks.py",
        """
        import asyncio, sys, threading
        from asgiref.sync import sync_to_async
        from django.tasks import task
        from postrider_client.django import current_job

        # Counts the tasks that have finished, or begun to wait.
        progress = threading.Semaphore(0)

        @task
        async def where():
            return id(asyncio.get_running_loop()), await sync_to_async(threading.get_ident)()

        @task
        def leave():
            sys.exit(3)

        @task
        async def hang():
            progress.release()
            await asyncio.Event().wait()

        @task
        def block():
            progress.release()
            current_job().interrupted.wait()
            current_job().raise_if_interrupted()
        """,
    )
    script = """
    import asyncio, threading
    from django.tasks import signals
    import shop, tasks

    finished, threads = {}, {}

    @app.around
    def note_thread(job):
        threads[str(job.id)] = threading.get_ident()
        yield

    def note(sender, task_result, **_):
        connection.cursor().execute("select")
        finished[task_result.task.name] = sender, task_result
        tasks.progress.release()

    async def work():
        serving = asyncio.create_task(app.serve(grace=0))
        for _ in range(4):
            await asyncio.to_thread(tasks.progress.acquire)
        app.stop()
        await serving
        return id(asyncio.get_running_loop())

    signals.task_finished.connect(note)
    app.declare()
    enqueued = tasks.where.using(priority=5).enqueue()
    for each in [tasks.leave, tasks.hang, tasks.block]:
        each.enqueue()
    loop = asyncio.run(work())

    sender, result = finished.pop("where")
    assert (sender, result.task) == (shop.Backend, enqueued.task)
    assert result.enqueued_at == enqueued.enqueued_at
    assert result.return_value == [loop, threads[result.id]]

    errors = {name: each.errors[0].exception_class.__name__ for name, (_, each) in finished.items()}
    assert errors == {"leave": "SystemExit", "hang": "CancelledError", "block": "Interrupted"}
    assert current_job() is None
    """
    backend = {"BACKEND": "shop.Backend", "OPTIONS": {"max_attempts": 1}}
    run(project, script, DATABASES={"default": DATABASE}, TASKS={"default": backend})


@pytest.mark.parametrize("way", ["service", "conninfo"])
def test_the_engine_connects_as_django_does(new_project: Project, way: str) -> None:
    role = f"Shop \\ {uuid4().hex[:8]}"
    login = {key: value for key, value in GIVEN.items() if key != "password"}
    new_project.write("services", "[shop]\n" + "".join(f"{k}={v}\n" for k, v in login.items()))
    new_project.write("passwords", f"*:*:*:*:{GIVEN.get('password', '')}\n")
    (new_project.folder / "passwords").chmod(0o600)

    options = {"assume_role": role, "sslrootcert": None, "sslcert": "", "isolation_level": 2}
    ways: dict[str, dict[str, object]] = {
        "service": {"OPTIONS": {**options, "service": "shop", "passfile": "passwords"}},
        "conninfo": {
            "NAME": "overridden",
            "OPTIONS": {**options, "conninfo": DATABASE_URL, "dbname": GIVEN["dbname"]},
        },
    }
    script = """
    import os

    os.environ["PGSERVICEFILE"] = "services"
    app.declare()

    with connection.cursor() as cursor:
        owned = "select nspname from pg_namespace where pg_get_userbyid(nspowner) = current_user"
        assert cursor.execute(owned).fetchall() == [(app.schema,)]
    """

    new_project.db.execute(f'create role "{role}" superuser')
    try:
        run(new_project, script, DATABASES={"default": {"ENGINE": DATABASE["ENGINE"], **ways[way]}})
    finally:
        new_project.db.execute(f'drop owned by "{role}" cascade; drop role "{role}"')


def test_the_engine_refuses_another_database_than_djangos(new_project: Project) -> None:
    new_project.write(
        "routed/base.py",
        """
        from django.db.backends.postgresql import base

        class DatabaseWrapper(base.DatabaseWrapper):
            def get_new_connection(self, parameters):
                return super().get_new_connection({**parameters, "dbname": "postgres"})
        """,
    )
    script = f"""
    import asyncio
    from unittest import TestCase
    from django.core.management import execute_from_command_line
    from postrider_client import EngineError
    from postrider_client.testing import Testing

    said = r"(?s)another database than the application.*DATABASES.'default'.*app.database_url"
    kind = app.job("followed")(lambda job: None)
    starts = [app.declare, app.run, lambda: asyncio.run(app.serve()), Testing(app).reset]
    for start in [*starts, lambda: kind.result(1), lambda: asyncio.run(kind.result_async(1))]:
        with TestCase().assertRaisesRegex(EngineError, said):
            start()

    app.database_url = {DATABASE_URL!r}
    assert "POSTRIDER_DATABASE_IDENTITY" not in app._program().identified().variables()
    app.database_url = None
    execute_from_command_line(["manage.py", "postrider", "migrate"])
    """
    settings = {"DATABASES": {"default": {**DATABASE, "ENGINE": "routed"}}}
    new_project.write("script.py", START.format(settings=settings) + script)
    output = finished(new_project.start("script.py"), code=2)

    assert "another database than the application" in output and "Traceback" not in output
    assert new_project.rows("select current_schema()") == [(None,)]


@pytest.mark.parametrize("strict", [False, True])
def test_a_database_that_django_cannot_ask_stops_only_a_strict_app(
    project: Project, strict: bool
) -> None:
    project.write(
        "broken/base.py",
        """
        from django.db.backends.postgresql import base

        class DatabaseWrapper(base.DatabaseWrapper):
            def get_new_connection(self, parameters):
                raise OSError("no tunnel")
        """,
    )
    settings = {
        "DATABASES": {"default": {**DATABASE, "ENGINE": "broken"}},
        "POSTRIDER": {"STRICT": strict},
    }
    project.write("script.py", START.format(settings=settings) + "    app.declare(migrate=False)")
    assert "Django cannot connect: no tunnel" in project.run("script.py", code=int(strict))


def test_a_failed_step_leaves_its_atomic_block_usable(project: Project) -> None:
    script = """
    from django.db import transaction
    from postrider_client import StepFailed
    from postrider_client.testing import Testing

    written, committed = app.event("written"), []

    def write(name):
        # As `Model.save` does, this marks the enclosing block for a rollback if it fails.
        with transaction.atomic(savepoint=False):
            written.record(connection, name)
            transaction.on_commit(lambda: committed.append(name))
            assert name == "refund"

    @app.job("saga")
    def saga(job):
        with transaction.atomic():
            try:
                job.step("ship", lambda: write("ship"), connection=connection, max_attempts=1)
            except StepFailed:
                job.step("refund", lambda: write("refund"), connection=connection)

    app.declare()
    saga.enqueue(connection)
    Testing(app).run_due()
    assert [event.subject for event in Testing(app).recorded(connection)] == committed == ["refund"]
    """
    run(project, script, DATABASES={"default": DATABASE})


def test_a_password_callback_replaces_the_password_of_the_settings(project: Project) -> None:
    stale = {**DATABASE, "PASSWORD": "stale"}
    script = f"""
    import django
    from django.conf import settings
    from django.core.management import call_command

    settings.configure(
        INSTALLED_APPS=["postrider_client.django"],
        DATABASES={{"default": {stale!r}}},
        POSTRIDER={{"PASSWORD": lambda login: {GIVEN.get("password", "unused")!r}}},
    )
    django.setup()
    call_command("postrider_worker", "--once", "--no-migrate", "--no-relay")
    """
    project.write("script.py", script)
    assert '"is_finished": true' in project.run("script.py")
