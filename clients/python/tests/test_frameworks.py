"""Django, and the manual's recipes for Flask, FastAPI and Alembic, as projects of their own."""

import contextlib
import re
import signal
import subprocess
from pathlib import Path
from urllib.request import Request, urlopen

import pytest
from alembic import command
from alembic.config import Config
from conftest import DATABASE_URL, PATIENCE, Project, finished, said
from psycopg.conninfo import conninfo_to_dict

MANUAL = Path(__file__).parents[3] / "docs/application/python-frameworks.md"
STATES = "select state::text, count(*) from job_history group by 1"


def recipe(file: str) -> str:
    """Returns the manual's code block that begins with this file's name."""
    [code] = re.findall(rf"```python\n# {re.escape(file)}\n(.*?)```", MANUAL.read_text(), re.S)
    return str(code)


@pytest.fixture
def django(project: Project) -> Project:
    given = conninfo_to_dict(DATABASE_URL)
    database = {key.upper().removeprefix("DB"): value for key, value in given.items()}
    pool = {"min_size": 1, "max_size": 2, "timeout": 20}
    database |= {"ENGINE": "django.db.backends.postgresql", "OPTIONS": {"pool": pool}}  # type: ignore[dict-item]
    before = f"""
import os
os.environ["DATABASE_URL"] = "postgres://the-settings-decide.invalid"
SECRET_KEY = "test"
DATABASES = {{"default": {database!r}}}
"""
    project.write("settings.py", before + recipe("settings.py") + recipe("settings.py, for tasks"))
    project.write(
        "manage.py",
        """
        import os, sys
        from django.core.management import execute_from_command_line
        os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
        execute_from_command_line(sys.argv)
        """,
    )
    project.write("shop/__init__.py", "")
    project.write(
        "shop/models.py",
        """
        from django.db import models
        class Order(models.Model):
            id = models.AutoField(primary_key=True)
            is_confirmed = models.BooleanField(default=False)
        """,
    )
    project.write("shop/jobs.py", recipe("shop/jobs.py"))
    project.write("shop/views.py", recipe("shop/views.py"))
    project.db.execute("drop table if exists public.django_migrations, public.shop_order")
    return project


async def test_django_enqueues_in_atomic_and_returns_connections(django: Project) -> None:
    django.run("manage.py", "migrate", "--run-syncdb")
    django.write(
        "shop/jobs.py",
        recipe("shop/jobs.py")
        + """
@app.job("count", max_attempts=1)
async def count(job):
    return await Order.objects.acount()
""",
    )
    django.run("manage.py", "migrate")
    script = """
from django.db import connection, transaction
from shop.jobs import count
from shop.views import place_order
with transaction.atomic():
    place_order(None)
    transaction.set_rollback(True)
for _ in range(8):
    place_order(None)
    count.enqueue(connection)
"""
    django.run("manage.py", "shell", "-c", script)
    worker = django.start("manage.py", "postrider_worker", "--concurrency=4")
    await django.has(STATES, [("completed", 16)])
    assert django.rows("select count(*) from public.shop_order where is_confirmed") == [(8,)]
    assert "order.confirm" in django.run("manage.py", "postrider", "jobs", "kinds")
    worker.send_signal(signal.SIGINT)
    assert "handling order.confirm, count" in finished(worker)


async def test_django_tasks_run_with_their_options(django: Project) -> None:
    django.write(
        "shop/tasks.py",
        """
        from django.tasks import task

        @task(takes_context=True)
        def add(context, a, b):
            return [a + b, context.attempt, context.task_result.id]

        @task(queue_name="mail")
        async def fail():
            raise ValueError("as told")
        """,
    )
    script = """
from datetime import timedelta
from django.db import transaction
from django.utils import timezone
from shop.tasks import add, fail
assert add.enqueue(1, b=2).id == "1"
fail.enqueue()
add.using(run_after=timezone.now() + timedelta(hours=1), priority=5).enqueue(0, 0)
with transaction.atomic():
    add.enqueue(0, 0)
    transaction.set_rollback(True)
"""
    django.run("manage.py", "migrate")
    django.run("manage.py", "shell", "-c", script)
    django.start("manage.py", "postrider_worker")
    await django.has("select output from job_history where id = 1", [([3, 1, "1"],)])
    failed = "select distinct split_part(error, e'\\n', 1) from job_attempt"
    await django.has(failed, [("ValueError: as told",)])
    later = "select priority from job where due_at > now() + '50 min'"
    assert django.rows(later) == [(1,)]


async def test_fastapi_runs_a_worker_in_its_lifespan(project: Project) -> None:
    project.write("main.py", recipe("main.py"))
    server = project.start("-m", "uvicorn", "main:api", "--port=0")
    [url] = re.findall(r"http://\S+", said(server, "Uvicorn running on"))
    with urlopen(Request(f"{url}/orders/42", method="POST"), timeout=PATIENCE):
        await project.has(STATES, [("completed", 1)])
    # The server must not go on without its worker.
    subprocess.run(["pkill", "-TERM", "-P", str(server.pid)], check=True)
    output = finished(server, -signal.SIGTERM)
    assert "receipt for order 42" in output and "Application shutdown complete" in output
    assert project.rows("select count(*) from session where ended_at is null") == [(0,)]


async def test_flask_runs_a_worker_inside_gunicorn(project: Project) -> None:
    project.write("shop.py", recipe("shop.py"))
    project.write("wsgi.py", recipe("wsgi.py"))
    command = ["-m", "gunicorn", "wsgi:web", "--bind=127.0.0.1:0", "--no-control-socket"]
    server = project.start(*command, DATABASE_URL=re.sub(r"^\w+", "postgresql", DATABASE_URL))
    [url] = re.findall(r"http://\S+", said(server, "Listening at"))
    said(server, "handling")

    with urlopen(Request(f"{url}/orders/42", method="POST"), timeout=PATIENCE):
        await project.has(STATES, [("completed", 1)])
    server.terminate()
    assert "receipt for order 42" in finished(server)


@pytest.mark.parametrize("driver", ["psycopg", "psycopg2", "asyncpg"])
def test_alembic_installs_the_schema(new_project: Project, driver: str) -> None:
    template = "async" if driver == "asyncpg" else "generic"
    with contextlib.chdir(new_project.folder):
        command.init(Config("alembic.ini"), "db", template)

    url = re.sub(r"^\w+", f"postgresql+{driver}", DATABASE_URL).replace("%", "%%")
    new_project.write(
        "alembic.ini",
        re.sub(
            r"(?m)^sqlalchemy.url = .*",
            f"sqlalchemy.url = {url}",
            (new_project.folder / "alembic.ini").read_text(),
        ),
    )
    revision = 'revision, down_revision = "1", None\n'
    new_project.write("db/versions/1.py", revision + recipe("versions/1_postrider.py"))
    new_project.db.execute("drop table if exists public.alembic_version")
    new_project.run("-m", "alembic", "upgrade", "head")
    assert new_project.rows("select count(*) from job") == [(0,)]


def test_djangos_test_database_has_the_declarations(django: Project) -> None:
    django.write(
        "shop/tests.py",
        """
        from django.test import TestCase, TransactionTestCase
        from postrider_client import InvalidError
        from postrider_client.django import app
        from postrider_client.testing import Testing
        from .models import Order
        from .views import place_order

        class RolledBack(TestCase):
            def test_order(self):
                place_order(None)
                with self.assertRaisesMessage(InvalidError, "transaction=True"):
                    Testing(app).run_due()

            async def test_order_async(self):
                await Order.objects.acreate()
                with self.assertRaisesMessage(InvalidError, "transaction=True"):
                    await Testing(app).run_due_async()

        class Committed(TransactionTestCase):
            def test_order(self):
                place_order(None)
                self.assertEqual(len(Testing(app).run_due()), 1)
        """,
    )
    assert "Ran 3 tests" in django.run("manage.py", "test", "--noinput")
    assert django.rows("select count(*) from job") == [(0,)]
