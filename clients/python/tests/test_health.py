"""The health probe of the worker command."""

import json
import os
import re
import signal
import socket
import subprocess
from typing import Any
from urllib.error import HTTPError
from urllib.request import urlopen
from uuid import uuid4

import pytest
from conftest import DATABASE_URL, PATIENCE, Project, finished, said, until
from postrider_client._command import health
from psycopg.conninfo import make_conninfo

SHOP = """
    import os, time
    from postrider_client import App
    app = App()

    @app.job("probed")
    def probed(job):
        print("started")
        while not os.path.exists("gate"):
            time.sleep(0.01)
"""
COMMAND = ["-m", "postrider_client", "shop", "--no-migrate", "--no-relay"]
READY = (200, {"status": "ready"})


class Probe:
    def __init__(self, worker: subprocess.Popen[str]) -> None:
        [self.url] = re.findall(r"http://\S+", said(worker, "health probes at"))

    def get(self, route: str) -> tuple[int, Any]:
        try:
            response = urlopen(f"{self.url}/health/{route}", timeout=PATIENCE)
        except HTTPError as error:
            response = error
        with response:
            return response.status, json.load(response)

    async def reports(self, trouble: str) -> None:
        await until(lambda: trouble in self.get("ready")[1].get("troubles", ()))
        assert self.get("live") == (200, {"status": "live"})


@pytest.mark.parametrize("flags", [[], ["--processes=1"]], ids=["alone", "supervised"])
async def test_a_worker_is_ready_while_it_can_take_jobs(project: Project, flags: list[str]) -> None:
    role = f"probed_{uuid4().hex[:8]}"
    url = make_conninfo(DATABASE_URL, user=role, password="secret")
    project.db.execute(f"create role {role} login superuser password 'secret'")
    project.write("shop.py", SHOP)

    worker = project.start(
        *COMMAND, *flags, DATABASE_URL=url, POSTRIDER_HEALTH_ADDRESS="127.0.0.1:0"
    )
    try:
        probe = Probe(worker)
        await until(lambda: probe.get("ready") == READY)
        assert probe.get("other")[0] == 404

        project.db.execute(f"alter role {role} nologin")
        ending = "select pg_terminate_backend(pid) from pg_stat_activity where usename = %s"
        project.db.execute(ending, [role])
        await probe.reports("database")
        project.db.execute(f"alter role {role} login")
        await until(lambda: probe.get("ready") == READY)

        project.db.execute("select enqueue('probed')")
        said(worker, "started")
        worker.terminate()
        await probe.reports("stopping")
        assert probe.get("ready") == (503, {"status": "not ready", "troubles": ["stopping"]})

        project.write("gate", "")
        finished(worker)
    finally:
        project.end_processes()
        project.db.execute(f"reassign owned by {role} to current_user; drop role {role}")


async def test_a_supervisor_is_ready_while_any_process_is(project: Project) -> None:
    project.write("shop.py", SHOP)
    worker = project.start(*COMMAND, "--processes=2", "--health-address=127.0.0.1:0")
    probe = Probe(worker)
    said(worker, "handling")
    said(worker, "handling")

    project.write("shop.py", "raise SystemExit(1)")
    first, second = map(int, subprocess.check_output(["pgrep", "-P", str(worker.pid)]).split())
    os.kill(first, signal.SIGKILL)
    said(worker, f"{first} was killed")
    await until(lambda: probe.get("ready") == READY)

    os.kill(second, signal.SIGKILL)
    await probe.reports("starting")


def test_a_silent_engine_is_not_ready(monkeypatch: pytest.MonkeyPatch) -> None:
    engine = health.EngineHealth()
    assert engine.troubles() == ["starting"]

    engine.note([])
    monkeypatch.setattr(health, "SILENCE_MAX", -1)
    assert engine.troubles() == ["engine"]


def test_an_unusable_address_ends_the_command(project: Project) -> None:
    project.write("shop.py", SHOP)
    assert "must be like 0.0.0.0:8080" in project.run(*COMMAND, "--health-address=8080", code=2)

    with socket.create_server(("127.0.0.1", 0)) as taken:
        flag = f"--health-address=127.0.0.1:{taken.getsockname()[1]}"
        assert "cannot listen on 127.0.0.1:" in project.run(*COMMAND, flag, code=1)
