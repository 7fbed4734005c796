"""A real server. The tests need `postrider` on the PATH and a database in DATABASE_URL.

The database needs the word `test` in its name.
"""

import asyncio
import atexit
import compileall
import contextlib
import functools
import inspect
import json
import json.scanner
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, cast
from uuid import uuid4

import psycopg
import pytest
from psycopg.sql import Identifier

DATABASE_URL = os.environ["DATABASE_URL"]
# Contains the placeholders of every driver.
SCHEMA = f'Py %s :a $1 "{uuid4().hex[:8]}'
PATIENCE = 60
CLEAR = "select clear_work(); delete from session; alter sequence job_id_seq restart"


def postrider(command: str) -> str:
    return subprocess.check_output(["postrider", "--schema", SCHEMA, *command.split()], text=True)


async def until(condition: Callable[[], object]) -> None:
    pause = 0.02
    while not condition():
        await asyncio.sleep(pause)
        pause = min(pause * 1.2, 0.2)


@functools.cache
def compiled_package() -> str:
    """Returns a folder with a copy of the package, which each process would otherwise compile."""
    folder = tempfile.mkdtemp(prefix="postrider-client-")
    atexit.register(shutil.rmtree, folder)

    shutil.copytree(Path(__file__).parent.parent / "src", folder, dirs_exist_ok=True)
    compileall.compile_dir(folder, quiet=1)
    return folder


class Server:
    def __init__(self, db: psycopg.Connection) -> None:
        self.db, self.url = db, "http://127.0.0.1:0"
        self.token = json.loads(postrider("tokens create tests --role consumer --json"))["token"]
        self.start()

    def start(self) -> None:
        address = self.url.removeprefix("http://")
        command = ["postrider", "serve", "--json", "--schema", SCHEMA, "--listen", address]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE)
        assert self.process.stdout
        self.url = json.loads(self.process.stdout.readline())["http_url"]

    def kill(self) -> None:
        with self.process:
            self.process.kill()

    def rows(self, query: str) -> list[tuple[Any, ...]]:
        return self.db.execute(query).fetchall()

    async def ended(self, job: int) -> tuple[Any, ...]:
        query = f"select state::text, attempt, last_error from job_history where id = {job}"
        await until(lambda: self.rows(query))
        return self.rows(query)[0]


@pytest.fixture(scope="session")
def server() -> Iterator[Server]:
    with psycopg.connect(DATABASE_URL, autocommit=True) as db:
        schema = Identifier(SCHEMA).as_string()
        postrider("migrate")
        try:
            db.execute(f"set search_path = {schema}")
            postrider("types declare order.placed order.paid --external")
            postrider("jobs declare mail")
            server = Server(db)
            yield server
            server.kill()
        finally:
            db.execute(f"drop schema {schema} cascade")


@pytest.fixture
def small_stack(monkeypatch: pytest.MonkeyPatch) -> None:
    """Limits the depth of JSON. On a usual stack, Python parses all that PostgreSQL can store."""

    def decoder(parse_float: Callable[[str], object]) -> json.JSONDecoder:
        made: Any = json.JSONDecoder(parse_float=parse_float)
        made.scan_once = vars(json.scanner)["py_make_scanner"](made)
        return cast(json.JSONDecoder, made)

    monkeypatch.setattr("postrider_client._values.json.decoder", decoder)


class Project:
    """A folder with an application, and the schema of its processes."""

    def __init__(self, folder: Path, db: psycopg.Connection, schema: str) -> None:
        self.folder, self.db, self.schema = folder, db, schema
        self.processes: list[subprocess.Popen[str]] = []

    def write(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(textwrap.dedent(text))

    def start(self, *arguments: str, **settings: str) -> subprocess.Popen[str]:
        variables = os.environ | {"PYTHONPATH": compiled_package(), "POSTRIDER_SCHEMA": self.schema}
        process = subprocess.Popen(
            [sys.executable, "-Bu", *arguments],
            cwd=self.folder,
            env=variables | settings,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )
        self.processes.append(process)
        return process

    def run(self, *arguments: str, code: int = 0) -> str:
        return finished(self.start(*arguments), code)

    def end_processes(self) -> None:
        for process in self.processes:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(process.pid, signal.SIGKILL)

            # The output ends with the engine, which must not take the jobs of the next test.
            if process.stdout and not process.stdout.closed:
                process.communicate(timeout=PATIENCE)

    def rows(self, query: str) -> list[tuple[Any, ...]]:
        return self.db.execute(query).fetchall()

    async def has(self, query: str, expected: list[tuple[Any, ...]]) -> None:
        try:
            await until(lambda: self.rows(query) == expected)
        finally:
            assert self.rows(query) == expected


def finished(process: subprocess.Popen[str], code: int = 0) -> str:
    """Returns the rest of the output, which ends only when the engine has exited too."""
    output, _ = process.communicate(timeout=PATIENCE)
    assert process.returncode == code, output
    return output


def said(process: subprocess.Popen[str], words: str) -> str:
    """Reads the output up to the line with these words, and returns that line."""
    assert process.stdout
    # The whole group, because a child would keep the output open.
    lines, deadline = [], threading.Timer(PATIENCE, os.killpg, [process.pid, signal.SIGKILL])
    deadline.start()
    try:
        for line in process.stdout:
            if words in line:
                return str(line)
            lines.append(line)
    finally:
        deadline.cancel()
    raise AssertionError("".join(lines))


@contextlib.contextmanager
def new_schema() -> Iterator[tuple[psycopg.Connection, str]]:
    """Yields a connection, and the name of a schema that does not exist yet."""
    schema = f"project_{uuid4().hex[:8]}"
    with psycopg.connect(DATABASE_URL, autocommit=True) as db:
        db.execute(f"set search_path = {schema}")
        yield db, schema
        db.execute(f"drop schema if exists {schema} cascade")


@pytest.fixture
def new_project(tmp_path: Path) -> Iterator[Project]:
    """A project whose schema is not installed. An installation takes a second of processor."""
    with new_schema() as (db, schema):
        project = Project(tmp_path, db, schema)
        yield project
        project.end_processes()


@pytest.fixture(scope="session")
def shared_schema() -> Iterator[tuple[psycopg.Connection, str]]:
    with new_schema() as (db, schema):
        subprocess.check_output(["postrider", "--schema", schema, "migrate"])
        yield db, schema


@pytest.fixture
def project(tmp_path: Path, shared_schema: tuple[psycopg.Connection, str]) -> Iterator[Project]:
    """A project without work or workers. The declarations of earlier tests are still there."""
    project = Project(tmp_path, *shared_schema)
    project.db.execute(CLEAR)
    yield project
    project.end_processes()


@pytest.fixture
def quick_project(tmp_path: Path, server: Server) -> Iterator[Project]:
    """A project in the server's schema, which has a relay. Its job kinds must be new."""
    project = Project(tmp_path, server.db, SCHEMA)
    yield project
    project.end_processes()


def engine_of(worker: subprocess.Popen[str]) -> int:
    return int(subprocess.check_output(["pgrep", "-P", str(worker.pid)]))


def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Runs `async def` tests, with a time limit."""
    test = pyfuncitem.obj
    if not inspect.iscoroutinefunction(test):
        return None
    arguments = [pyfuncitem.funcargs[name] for name in inspect.signature(test).parameters]
    asyncio.run(asyncio.wait_for(test(*arguments), PATIENCE))
    return True
