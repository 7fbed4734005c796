"""The `App` of a Django project, which takes its database from the settings."""

from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from urllib.parse import quote, urlencode

from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.core.exceptions import ImproperlyConfigured
from django.db import close_old_connections, connections, reset_queries

from .._app import App, RunOptions
from .._errors import InvalidError
from .._messages import Delivery, Job
from .._program import Program
from .._session import Session
from ._aliases import DATABASE, SETTINGS, alias_of, use_alias

# The keys of OPTIONS that are for Django or the driver, and not for libpq.
DRIVER_OPTIONS = {
    "assume_role",
    "autocommit",
    "client_encoding",
    "context",
    "cursor_factory",
    "isolation_level",
    "pool",
    "prepare_threshold",
    "row_factory",
    "server_side_binding",
}


def database_url(alias: str) -> str:
    connection = connections[alias]
    if connection.vendor != "postgresql":
        raise ImproperlyConfigured(f"Postrider needs PostgreSQL in DATABASES[{alias!r}]")
    given = connection.settings_dict
    parameters = {k: v for k, v in given["OPTIONS"].items() if k not in DRIVER_OPTIONS}
    if role := given["OPTIONS"].get("assume_role"):
        escaped = role.replace("\\", "\\\\").replace(" ", "\\ ")
        parameters["options"] = f"{parameters.get('options', '')} -c role={escaped}".strip()
    for key in ("NAME", "USER", "PASSWORD", "HOST", "PORT"):
        if given[key]:
            parameters["dbname" if key == "NAME" else key.lower()] = given[key]
    return f"postgresql://?{urlencode(parameters, quote_via=quote)}"


class DjangoApp(App):
    def _program(self) -> Program:
        # Read each time, because the test runner changes the database's name.
        return replace(super()._program(), database_url=self.database_url or database_url(DATABASE))

    def _install(self, alias: str) -> None:
        """Leaves out the fleet, whose list does not name the databases of a test."""
        program = (
            self._program() if alias == DATABASE else Program(self.schema, database_url(alias))
        )
        self._store(program.without_fleet(), migrate=True)

    def _session(self, options: RunOptions, *, owns_process: bool) -> Session:
        if self._program().fleet and "ALIASES" not in SETTINGS:
            raise InvalidError(
                "a fleet is configured, but Django cannot tell which connection a job needs",
                hint='Set POSTRIDER["ALIASES"] to the alias of each database, by its name.',
            )
        return super()._session(options, owns_process=owns_process)


app = DjangoApp(schema=SETTINGS.get("SCHEMA"), fleet=SETTINGS.get("FLEET"))


@app.around
def like_a_request(message: Job | Delivery) -> Iterator[None]:
    """Drops broken and expired connections, and returns the others to their pool."""
    alias = alias_of(message.database)
    reset_queries()
    close_old_connections()
    try:
        with use_alias(alias):
            yield
    finally:
        # Otherwise each thread could keep a connection to each database of a fleet.
        for connection in connections.all(initialized_only=True) if alias != DATABASE else ():
            if connection.alias == alias:
                connection.close()
        close_old_connections()


@app.around
async def like_an_async_request(_: Job | Delivery) -> AsyncIterator[None]:
    """Gives the handler's queries a thread of their own, whose connections end with it."""
    async with ThreadSensitiveContext():
        try:
            yield
        finally:
            await sync_to_async(connections.close_all)()
