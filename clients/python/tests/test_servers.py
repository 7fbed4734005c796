"""A worker that `start` runs inside a synchronous server."""

import os
import re
import signal
import subprocess
from collections.abc import Iterator
from urllib.request import urlopen
from uuid import uuid4

import pytest
from conftest import DATABASE_URL, PATIENCE, Project, engine_of, finished, said, until
from postrider_client import App, InvalidError, Job
from psycopg.conninfo import make_conninfo
from test_django import DATABASE

SITE = f"""
    import os, threading, time
    import django
    from django.conf import settings
    from django.core.wsgi import get_wsgi_application
    from django.db import connection
    from django.http import HttpResponse
    from django.urls import path

    settings.configure(
        INSTALLED_APPS=["postrider_client.django"],
        DATABASES={{"default": {DATABASE!r}}},
        ROOT_URLCONF="web",
        ALLOWED_HOSTS=["*"],
        SECRET_KEY="test",
    )
    application = get_wsgi_application()
    from postrider_client.django import app

    @app.job("served", max_attempts=1)
    def served(job):
        job.step("query", lambda: connection.cursor().execute("select") and None)
        print(f"ran in {{os.getpid()}}")
        while not all(each.was_stopped for each in app._sessions):
            time.sleep(0.01)

    @app.job("awaited", max_attempts=1)
    async def awaited(job):
        await job.step_async("one", int)

    def enqueue(request):
        return HttpResponse(globals()[request.GET["kind"]].enqueue(connection).id)

    urlpatterns = [path("", enqueue)]
    if os.environ["RECIPE"] == "start":
        app.start(migrate=False, relay=False)
    else:
        options = {{"migrate": False, "relay": False}}
        threading.Thread(target=app.run, kwargs=options, daemon=True).start()
"""
HISTORY = "select state::text, attempt from job_history"


@pytest.mark.parametrize(
    ("recipe", "flags"),
    [
        ("start", "--threads=2"),
        ("start", "--preload"),
        ("start", "--worker-class=gevent"),
        ("thread", "--worker-class=gevent"),
    ],
)
async def test_gunicorn_serves_views_and_jobs_and_drains(
    project: Project, recipe: str, flags: str
) -> None:
    project.write("web.py", SITE)
    command = ["-m", "gunicorn", "web", "--bind=127.0.0.1:0", "--no-control-socket", flags]
    server = project.start(*command, RECIPE=recipe)
    [url] = re.findall(r"http://\S+", said(server, "Listening at"))
    worker = int(said(server, "Booting worker").split()[-1])
    said(server, "handling")

    urlopen(f"{url}/?kind=awaited", timeout=PATIENCE).close()
    await project.has(HISTORY, [("completed", 1)])
    urlopen(f"{url}/?kind=served", timeout=PATIENCE).close()
    assert said(server, "ran in").split()[-1] == str(worker)

    server.terminate()
    assert "Traceback" not in finished(server)
    assert project.rows(HISTORY) == [("completed", 1)] * 2
    assert project.rows("select count(*) from session") == [(1,)]


@pytest.mark.parametrize(("master", "warnings"), [("getpid", 1), ("getppid", 0)])
def test_a_start_in_uwsgis_master_is_warned_of(
    project: Project, master: str, warnings: int
) -> None:
    script = f"""
    import os, sys, types
    from postrider_client import App
    sys.modules["uwsgi"] = types.SimpleNamespace(masterpid=os.{master})

    App().start(migrate=False, relay=False)
    """
    project.write("script.py", script)
    assert project.run("script.py").count("only in uWSGI's master process") == warnings


def test_gevents_patches_may_follow_the_import(project: Project) -> None:
    script = """
    import asyncio, threading
    from postrider_client import App
    app = App()
    from gevent import monkey; monkey.patch_all()

    done = threading.Event()
    app.job("patched")(lambda job: job.step("one", done.set))
    app.start(migrate=False, relay=False)
    done.wait()
    assert asyncio._get_running_loop() is None
    """
    project.write("script.py", script)
    worker = project.start("script.py")
    said(worker, "handling")

    project.db.execute("select enqueue('patched')")
    finished(worker)
    assert project.rows(HISTORY) == [("completed", 1)]


@pytest.mark.parametrize(
    ("patch", "method", "refusal"),
    [
        ("gevent.monkey.patch_all(thread=False)", "start", "gevent has left threading unpatched"),
        ("gevent.monkey.patch_all(subprocess=False)", "run", "gevent has left subprocess"),
        ("eventlet.monkey_patch()", "start", "that eventlet has patched"),
        ("eventlet.monkey_patch()", "run", "that eventlet has patched"),
    ],
)
def test_unfit_patches_are_refused(project: Project, patch: str, method: str, refusal: str) -> None:
    module = patch.rpartition(".")[0]
    script = f"import {module}; {patch}; from postrider_client import App; App().{method}()"
    assert refusal in project.run("-c", script, code=1)


@pytest.fixture
def locked_out(project: Project) -> Iterator[str]:
    role = f"late_{uuid4().hex[:8]}"
    project.db.execute(f"create role {role} superuser password 'secret'")
    yield role
    project.end_processes()
    project.db.execute(f"reassign owned by {role} to current_user; drop role {role}")


def start_script(project: Project, script: str, **variables: str) -> subprocess.Popen[str]:
    head = """
    import os, signal, subprocess, sys, threading, time
    from postrider_client import App

    def start(version, **options):
        app = App()
        app.job("versioned")(lambda job: print(f"ran in version {version}"))
        app.start(migrate=False, relay=False, **options)
        return app

    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    """
    project.write("script.py", f"{head}{script}\n    while True: time.sleep(0.01)")
    return project.start("script.py", **variables)


def test_a_worker_returns_after_each_failure(project: Project, locked_out: str) -> None:
    url = make_conninfo(DATABASE_URL, user=locked_out, password="secret")
    server = start_script(project, "start(1)", DATABASE_URL=url)
    assert "not permitted to log in" in said(server, "starts again in")
    project.db.execute(f"alter role {locked_out} login")

    for number, reason in [(signal.SIGKILL, "killed by signal 9"), (signal.SIGTERM, "was stopped")]:
        said(server, "handling")
        os.kill(engine_of(server), number)
        assert reason in said(server, "starts again in")

    said(server, "handling")
    project.db.execute("select enqueue('versioned')")
    said(server, "ran in")
    server.terminate()
    assert "starts again" not in finished(server)


def test_a_process_exits_while_its_worker_cannot_start(project: Project) -> None:
    server = start_script(project, "start(1)", POSTRIDER_PROGRAM="missing")
    said(server, "starts again in")
    server.terminate()
    finished(server)


async def test_a_second_start_and_a_reload_leave_one_worker(project: Project) -> None:
    live = "select count(*) from session where ended_at is null"
    script = """
    first = start(1)
    first.start(migrate=False, relay=False)
    while not os.path.exists("edited"): time.sleep(0.01)
    start(2)"""
    server = start_script(project, script)
    said(server, "handling")

    project.write("edited", "")
    said(server, "handling")
    await project.has(live, [(1,)])
    project.db.execute("select enqueue('versioned')")
    assert "version 2" in said(server, "ran in")
    assert project.rows("select count(*) from session") == [(2,)]


async def test_flasks_reloader_leaves_the_jobs_to_the_new_code(project: Project) -> None:
    script = """
    import flask
    start(os.environ.get("WERKZEUG_RUN_MAIN"), name=f"test:{os.getpid()}")
    flask.Flask("shop").run(port=0, use_reloader=True)"""
    server = start_script(project, script)
    said(server, "leaving the jobs to the process that reloads the code")

    of_parent = f"select name = 'test:{server.pid}' from session where ended_at is null"
    await project.has(of_parent, [(False,)])


def test_a_fork_has_no_worker_until_it_starts_one(project: Project) -> None:
    script = """
    app = start(1)
    while not os.path.exists("fork"): time.sleep(0.01)
    if os.fork() == 0:
        app.stop()
        sys.exit()
    os.wait()
    if os.fork() == 0:
        app.start(migrate=False, relay=False)"""
    server = start_script(project, script)
    said(server, "handling")

    project.write("fork", "")
    said(server, "handling")
    assert project.rows("select count(*) from session where ended_at is null") == [(2,)]


async def test_one_app_has_a_worker_for_each_queue_until_it_stops(project: Project) -> None:
    app, ran = App(schema=project.schema), list[Job]()
    kinds = [app.job(f"queued.{name}", queue=name)(ran.append) for name in "ab"]
    with pytest.raises(InvalidError, match="no handler is in the queue c"):
        app.start(queues={"c": 1})

    app.declare(migrate=False)
    try:
        for name, kind in zip("ab", kinds, strict=True):
            app.start(queues={name: 1}, migrate=False, relay=False)
            kind.enqueue(project.db)
        with pytest.raises(RuntimeError, match="before the worker starts"):
            app.event("late")
        await until(lambda: len(ran) == 2)
    finally:
        app.stop()
    await until(lambda: not app._sessions)
