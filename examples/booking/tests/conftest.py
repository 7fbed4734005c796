"""Runs the service as its README does, on a new database beside the one in DATABASE_URL."""

import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from urllib.parse import urlsplit
from uuid import uuid4

import psycopg
import pytest
from browser import Browser
from processes import PROJECT, Process, Site, python


@pytest.fixture(scope="session")
def database_url() -> Iterator[str]:
    server_url = os.environ["DATABASE_URL"]
    # Time can be advanced only in a database with the word `test` in its name.
    name = f"booking_{uuid4().hex}_test"
    url = urlsplit(server_url)._replace(path=f"/{name}").geturl()

    with (
        psycopg.connect(server_url, autocommit=True) as server,
        pytest.MonkeyPatch.context() as env,
    ):
        server.execute(f"create database {name}")
        try:
            env.setenv("DATABASE_URL", url)
            subprocess.run([sys.executable, "-m", "booking.install"], cwd=PROJECT, check=True)
            yield url
        finally:
            server.execute(f"drop database {name} with (force)")


@pytest.fixture(autouse=True)
def db(database_url: str) -> Iterator[psycopg.Connection]:
    with psycopg.connect(database_url, autocommit=True) as db:
        db.execute("delete from public.bookings")
        db.execute("delete from public.messages")
        db.execute("select postrider.clear_work()")
        yield db


@pytest.fixture(scope="session")
def panel_url(database_url: str) -> Iterator[str]:
    with Process("postrider", "serve", "--listen=127.0.0.1:0") as panel:
        yield panel.wait_for(r"(http://127\.0\.0\.1:\d+)\s")


@pytest.fixture(scope="session")
def site(panel_url: str) -> Iterator[Site]:
    with socket.create_server(("127.0.0.1", 0)) as listener, pytest.MonkeyPatch.context() as env:
        env.setenv("PANEL_URL", panel_url)
        site = Site(listener)
        try:
            site.start()
            yield site
        finally:
            site.kill()


@pytest.fixture
def worker(db: psycopg.Connection) -> Iterator[None]:
    with python("booking.worker") as worker:
        worker.wait_for("handling booking")
        yield
        worker.stop()


@pytest.fixture(scope="session")
def browser(site: Site) -> Iterator[Browser]:
    with Process("chromedriver", "--port=0") as driver:
        port = driver.wait_for(r"successfully on port (\d+)\.")
        browser = Browser(f"http://127.0.0.1:{port}", site.url)
        yield browser
        browser.close()
