"""Tells the engine how Django connects to a database."""

import os
import re
from dataclasses import replace
from functools import partial
from typing import Any
from urllib.parse import quote, urlencode

from django.core.exceptions import ImproperlyConfigured
from django.db import connections

from .._app.program import Origin, Program
from ._identity import cure_for, identity_of

# The arguments that are for psycopg, and not for libpq.
DRIVER_ARGUMENTS = {
    "async",
    "async_",
    "autocommit",
    "client_encoding",
    "connection_factory",
    "context",
    "cursor_factory",
    "prepare_threshold",
    "row_factory",
}


def connected_as(alias: str, program: Program, *, strict: bool) -> Program:
    """Returns `program` with the database and the login of an alias.

    With `strict`, it does not start unless Django can connect too.
    """
    connection = connections[alias]
    if connection.vendor != "postgresql":
        raise ImproperlyConfigured(f"Postrider needs PostgreSQL in DATABASES[{alias!r}]")

    # A database backend can override this method, for example to add a token.
    parameters = libpq_parameters(connection.get_connection_params())

    if role := connection.settings_dict["OPTIONS"].get("assume_role"):
        options = parameters.get("options", os.environ.get("PGOPTIONS", ""))
        escaped = re.sub(r"[\\\s]", r"\\\g<0>", role)
        parameters["options"] = f"{options} -c role={escaped}".lstrip()

    # A password in the URL would win over the callback or the command.
    has_source = program.password or os.environ.get("POSTRIDER_PASSWORD_COMMAND")
    fallback = parameters.pop("password", None) if has_source else None
    url = f"postgresql://?{urlencode(parameters, quote_via=quote)}"
    origin = Origin(partial(identity_of, connection, strict=strict), cure_for(alias))
    return replace(program, database_url=url, fallback_password=fallback, origin=origin)


def libpq_parameters(arguments: dict[str, Any]) -> dict[str, Any]:
    """Reads the arguments of `connect` as psycopg and psycopg2 do."""
    parameters = {
        "dbname" if name == "database" else name: value
        for name, value in arguments.items()
        if value is not None and name not in DRIVER_ARGUMENTS
    }

    if "conninfo" in parameters:
        from psycopg.conninfo import conninfo_to_dict

        return conninfo_to_dict(parameters.pop("conninfo")) | parameters
    if "dsn" in parameters:
        from psycopg2.extensions import parse_dsn  # type: ignore[import-untyped, unused-ignore]

        return {**parse_dsn(parameters.pop("dsn")), **parameters}
    return parameters
