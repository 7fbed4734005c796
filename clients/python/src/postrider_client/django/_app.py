"""The `App` of a Django project, which takes its database from the settings."""

from collections.abc import AsyncIterator, Iterator
from typing import Any
from urllib.parse import quote, urlencode

from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import DEFAULT_DB_ALIAS, close_old_connections, connections, reset_queries

from .._app import App
from .._messages import Delivery, Job
from .._program import Program

SETTINGS: dict[str, Any] = getattr(settings, "POSTRIDER", {})
if unknown := SETTINGS.keys() - {"DATABASE", "SCHEMA"}:
    raise ImproperlyConfigured(f"POSTRIDER takes DATABASE and SCHEMA, not {', '.join(unknown)}")
DATABASE: str = SETTINGS.get("DATABASE", DEFAULT_DB_ALIAS)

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


def database_url() -> str:
    connection = connections[DATABASE]
    if connection.vendor != "postgresql":
        raise ImproperlyConfigured(f"Postrider needs PostgreSQL in DATABASES[{DATABASE!r}]")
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
        return Program(self.schema, self.database_url or database_url())


app = DjangoApp(schema=SETTINGS.get("SCHEMA"))


@app.around
def like_a_request(_: Job | Delivery) -> Iterator[None]:
    """Drops broken and expired connections, and returns the others to their pool."""
    reset_queries()
    close_old_connections()
    try:
        yield
    finally:
        close_old_connections()


@app.around
async def like_an_async_request(_: Job | Delivery) -> AsyncIterator[None]:
    """Gives the handler's queries a thread of their own, whose connections end with it."""
    async with ThreadSensitiveContext():
        try:
            yield
        finally:
            await sync_to_async(connections.close_all)()
