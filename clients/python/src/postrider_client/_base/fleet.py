"""Many databases that one app serves, and the database of a job."""

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from .duration import DAY, Duration, seconds
from .errors import invalid

MAIN = "main"
# Every variable of a fleet begins with this one's name.
VARIABLE = "POSTRIDER_FLEET"
URL = re.compile(r"([\w+:]+://(?:[^/]*@)?)[^?]*\??(.*)", re.S)
ADDRESS = re.compile(r"(host|hostaddr|port|dbname|database)=")


@dataclass(frozen=True, kw_only=True)
class Fleet:
    """A list of databases that an `App` serves beside its own, such as one for each customer.

    Give either `file` or `query`. A field that you leave out comes from the program's settings: the
    variables that begin with `POSTRIDER_FLEET`, or its configuration file. A handler learns from
    `Job.database` which database has its job.

    ```python
    app = App(strict=True, fleet=Fleet(file="fleet.txt"))
    ```

    Raises:
        InvalidError: Both `file` and `query` are given, or one of them is empty.
    """

    file: str | os.PathLike[str] | None = None
    """The path of a text file that has the name and the URL of a database on each line."""
    query: str | None = field(default=None, repr=False)
    """A SQL query that lists the databases, or the word `citus` for the nodes of a Citus cluster.

    Each row has `name`, and either `url` or some of `host`, `port` and `dbname`.
    """
    connections: int | None = None
    """How many connections all engines together open to one server; 60 by default.

    The connections that your handlers open come on top of these.
    """
    sleep_after: Duration | None = None
    """How long an idle database keeps its connections; 30 seconds by default, at most a day."""

    def __post_init__(self) -> None:
        if self.file is not None and self.query is not None:
            raise invalid("fleet", "takes a file or a query, not both")
        if "" in (self.file, self.query):
            raise invalid("fleet", "its file or query is empty")

    def _apply(self, variables: dict[str, str]) -> None:
        if self.file is not None:
            variables[VARIABLE] = os.fspath(self.file)
            variables.pop(f"{VARIABLE}_QUERY", None)
        if self.query is not None:
            variables[f"{VARIABLE}_QUERY"] = self.query
            variables.pop(VARIABLE, None)
        if self.connections is not None:
            variables[f"{VARIABLE}_CONNECTIONS"] = str(self.connections)
        if self.sleep_after is not None:
            idle = seconds("sleep_after", self.sleep_after, 0, DAY)
            variables[f"{VARIABLE}_SLEEP_AFTER"] = f"{round(idle * 1000)}ms"


def fleet_variables() -> list[str]:
    return [name for name in os.environ if name.startswith(VARIABLE)]


def fleet_of_environment() -> Fleet | None:
    return Fleet() if any(os.environ[name] for name in fleet_variables()) else None


@dataclass(frozen=True, kw_only=True)
class Database:
    """The database that has a job, as found in `Job.database` and `Delivery.database`.

    With a `Fleet`, use it to choose the connection for the handler's work:

    ```python
    with psycopg.connect(job.database.url) as connection:
        confirm_order(connection, job.arguments)
        job.complete(connection)
    ```
    """

    name: str = MAIN
    """The database's name in the fleet. The app's own database is `main`."""
    url: str = field(default="", repr=False)
    """The connection string, which may contain a password. It is empty for a `Worker`."""
    host: str | None = None
    """The server's host, or None for the app's own database and for a `Worker`."""
    port: int | None = None
    """The server's port, or None for the app's own database and for a `Worker`."""
    dbname: str | None = None
    """The database's name in PostgreSQL, or None for the app's own database and for a `Worker`."""


def to_database(fields: Mapping[str, Any], main: Database) -> Database:
    if fields["name"] == MAIN:
        return main
    host, port, dbname = fields["host"], fields["port"], fields["dbname"]
    url = fields["url"] or url_at(main.url, host, port, dbname)
    return Database(name=fields["name"], url=url, host=host, port=port, dbname=dbname)


def database_behind(server_url: str) -> Database:
    named = re.search(r"[^/]/db/([^/]+)/*$", server_url)
    return Database(name=named[1] if named else MAIN)


def url_at(main: str, host: str, port: int, dbname: str) -> str:
    """Returns a connection string with the login and settings of `main`, and another address."""
    if not (parts := URL.fullmatch(main or "postgresql://")):
        host, dbname = (re.sub(r"['\\]", r"\\\g<0>", text) for text in (host, dbname))
        return f"{main} hostaddr='' host='{host}' port={port} dbname='{dbname}'"
    host = f"[{host}]" if ":" in host and "/" not in host else quote(host, safe="")
    kept = "&".join(each for each in parts[2].split("&") if not ADDRESS.match(each))
    return f"{parts[1]}{host}:{port}/{quote(dbname, safe='')}{kept and '?'}{kept}"
