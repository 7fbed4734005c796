"""One stop drains once, and nothing works on after its job was given back."""

import asyncio
import math
import os
import shutil
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import pytest
from conftest import PATIENCE, SCHEMA, Project, Server, engine_of, finished, said, until
from postrider_client import App, Job
from postrider_client._handlers import signals

SHOP = """
    import asyncio, os, signal, sys, threading, time
    from concurrent.futures import ThreadPoolExecutor
    from postrider_client import App
    from postrider_client._handlers import signals
    app, pool = App(), ThreadPoolExecutor()

    def forever():
        print("started")
        threading.Event().wait()

    async def in_thread(job):
        await asyncio.to_thread(forever)

    async def blocking(job):
        forever()

    def leaving(job):
        pool.submit(forever)
        job.interrupted.wait()
        job.raise_if_interrupted()

    def signalled(job):
        print("started")
        main = threading.main_thread().ident
        while sys._current_frames()[main].f_code.co_name != "select":
            time.sleep(0.01)
        signal.pthread_kill(threading.get_ident(), signal.SIGTERM)
        job.interrupted.wait()
        print("interrupted")

    async def draining(job):
        print("started")
        while not all(session.was_stopped for session in app._sessions):
            await asyncio.sleep(0.01)
        await asyncio.to_thread(print, "drained")

    async def web_server(**options):
        signals = asyncio.Queue()
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, signals.put_nowait, None)
        async with app.running(**options):
            print("serving")
            await signals.get()
            print("closing connections")
            while options["grace"] and app._sessions:
                await asyncio.sleep(0.01)
            await asyncio.sleep(0)

    def gunicorn(**options):
        signal.signal(signal.SIGTERM, lambda *_: sys.exit())
        threading.Thread(target=app.run, kwargs=options, daemon=True).start()
        while True:
            time.sleep(0.01)

    kind, handler, host, grace = sys.argv[1:]
    app.job(kind, timeout=3600)(globals()[handler])
    options = {"grace": int(grace), "migrate": False, "relay": False}
    if host == "web_server":
        asyncio.run(web_server(**options))
    else:
        (app.run if host == "run" else globals()[host])(**options)
"""


def start(
    project: Project, handler: str, host: str, grace: int
) -> tuple[subprocess.Popen[str], int]:
    """Returns a worker that has begun a job, and that job's id."""
    kind = f"stop.{uuid4().hex}"
    project.write("shop.py", SHOP)
    worker = project.start("shop.py", kind, handler, host, str(grace))
    said(worker, "serving" if host == "web_server" else "handling")

    [(job,)] = project.rows(f"select job_id from enqueue('{kind}')")
    said(worker, "started")
    return worker, job


def test_a_repeated_signal_is_one_stop(monkeypatch: pytest.MonkeyPatch) -> None:
    calls: list[object] = []
    previous = signal.getsignal(signal.SIGTERM)

    with signals.stopping_on_signal(lambda: calls.append("stop"), calls.append):
        monkeypatch.setattr(signals, "REPEAT_WITHIN", math.inf)
        signal.raise_signal(signal.SIGTERM)
        signal.raise_signal(signal.SIGINT)
        assert calls == ["stop"]

        monkeypatch.setattr(signals, "REPEAT_WITHIN", 0)
        signal.raise_signal(signal.SIGTERM)
        assert calls == ["stop", signal.SIGTERM]
    assert signal.getsignal(signal.SIGTERM) is previous


def test_a_signal_that_does_not_wake_the_event_loop_stops_too(quick_project: Project) -> None:
    worker, _ = start(quick_project, "signalled", "run", grace=0)
    said(worker, "interrupted")
    finished(worker)


def test_work_that_outlasts_a_stop_ends_with_its_process(quick_project: Project) -> None:
    cases = [("in_thread", "run"), ("blocking", "run"), ("leaving", "run")]
    cases.append(("in_thread", "web_server"))
    workers = [start(quick_project, handler, host, grace=0) for handler, host in cases]

    # Together, because the engine waits five seconds for each.
    for worker, _ in workers:
        worker.terminate()

    for (worker, job), (_, host) in zip(workers, cases, strict=True):
        assert "exiting while these still run" in finished(worker, 0 if host == "run" else 1)
        state = f"select state::text, attempt from job where id = {job}"
        assert quick_project.rows(state) == [("pending", 0)]


def test_a_web_server_is_not_stopped_twice_by_a_signal_to_all(quick_project: Project) -> None:
    quick_project.write("shop.py", SHOP)
    worker = quick_project.start("shop.py", "stop.twice", "draining", "web_server", "600")
    said(worker, "serving")

    worker.terminate()
    said(worker, "closing connections")
    os.kill(engine_of(worker), signal.SIGTERM)
    assert "stopping this process" not in finished(worker)


async def test_a_web_server_keeps_its_own_threads_after_a_job_was_given_back(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    app, began, gate = App(schema=SCHEMA), asyncio.Event(), threading.Event()
    exits: list[object] = []
    monkeypatch.setattr(signals, "exit_soon", lambda *arguments: exits.append(arguments))

    @app.job("stop.guest")
    async def handle(_: Job) -> None:
        began.set()
        await asyncio.Future()

    async with app.running(migrate=False, relay=False, grace=0):
        threading.Thread(target=gate.wait, args=[PATIENCE], name="upload").start()
        handle.enqueue(server.db)
        await began.wait()

    gate.set()
    assert exits == []


def test_a_worker_in_a_daemon_thread_drains_at_the_exit(quick_project: Project) -> None:
    worker, job = start(quick_project, "draining", "gunicorn", grace=600)
    worker.terminate()
    assert "Traceback" not in finished(worker)

    state = f"select state::text, attempt from job_history where id = {job}"
    assert quick_project.rows(state) == [("completed", 1)]


@pytest.mark.parametrize("has_own_executor", [False, True])
async def test_an_interrupted_job_waits_for_its_thread(
    server: Server, has_own_executor: bool
) -> None:
    app, gate, story = App(schema=SCHEMA), threading.Event(), list[str]()
    executor = ThreadPoolExecutor() if has_own_executor else None

    def work() -> None:
        story.append("began")
        gate.wait(PATIENCE)
        story.append("ended")

    @app.job(f"stop.thread.{int(has_own_executor)}")
    async def handle(_: Job) -> None:
        try:
            await asyncio.get_running_loop().run_in_executor(executor, work)
        finally:
            story.append("cancelled")

    async with app.running(migrate=False, relay=False):
        job = handle.enqueue(server.db).id
        await until(lambda: story)
        handle.cancel(server.db, job)
        await until(lambda: "cancelled" in story)

        [session] = app._sessions
        assert job in session.running
        gate.set()
        assert (await server.ended(job))[0] == "cancelled"
    assert story == ["began", "cancelled", "ended"]


@pytest.mark.parametrize(("init", "warnings"), [([], 1), (["sh", "-c", '"$@"; exit', "sh"], 0)])
def test_a_worker_that_is_its_containers_first_process_is_warned(
    project: Project, init: list[str], warnings: int
) -> None:
    container = ["unshare", "--map-root-user", "--pid", "--fork"]
    if not shutil.which("unshare") or subprocess.run([*container, "true"], check=False).returncode:
        pytest.skip("needs a namespace for processes")

    worker = "from postrider_client import App; App().run_once(migrate=False)"
    command = [*container, *init, sys.executable, "-c", worker]
    output = project.run("-c", f"import os; os.execvp('unshare', {command!r})")
    assert output.count("is its container's first process") == warnings
