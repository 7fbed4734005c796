"""The settings, and the alias in DATABASES of each database that has jobs."""

import contextlib
from collections.abc import Callable, Iterator, Mapping
from contextvars import ContextVar
from typing import Any

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import DEFAULT_DB_ALIAS, connections

from .._base.fleet import MAIN, Database

SETTINGS: dict[str, Any] = getattr(settings, "POSTRIDER", {})
KEYS = (
    "NAME",
    "DATABASE",
    "SCHEMA",
    "FLEET",
    "ALIASES",
    "PASSWORD",
    "STRICT",
    "CONTINUE_AFTER_ROLLBACK",
)
if unknown := SETTINGS.keys() - KEYS:
    raise ImproperlyConfigured(f"POSTRIDER takes {', '.join(KEYS)}, not {', '.join(unknown)}")
DATABASE: str = SETTINGS.get("DATABASE", DEFAULT_DB_ALIAS)
ALIASES: Mapping[str, str] | Callable[[Database], str] = SETTINGS.get("ALIASES", {})
if not isinstance(ALIASES, Mapping) and not callable(ALIASES):
    raise ImproperlyConfigured('POSTRIDER["ALIASES"] must be a dictionary or a function')
# Where `manage.py migrate` installs the schema.
MIGRATED = {DATABASE, *(ALIASES.values() if isinstance(ALIASES, Mapping) else ())}
CURRENT = ContextVar("postrider_alias", default=DATABASE)


def current_alias() -> str:
    """Returns the alias in `DATABASES` that the current code should use, for a fleet.

    In a handler, that is the alias of the job's database. Inside `use_alias`, it is the given one.
    Anywhere else it is `POSTRIDER["DATABASE"]`. Return it from a database router, and pass it to
    `transaction.atomic(using=...)`, which routers do not reach.
    """
    return CURRENT.get()


@contextlib.contextmanager
def use_alias(alias: str) -> Iterator[None]:
    """Sets `current_alias` for the body of a `with`, and so the database for Django's tasks.

    ```python
    with use_alias("acme"):
        send_report.enqueue()  # A task of Django, enqueued in the database "acme".
    ```

    It does not affect a `JobKind`, which uses the connection that you pass.
    """
    before = CURRENT.set(alias)
    try:
        yield
    finally:
        CURRENT.reset(before)


def alias_of(database: Database) -> str:
    if database.name == MAIN:
        return DATABASE
    alias = ALIASES.get(database.name) if isinstance(ALIASES, Mapping) else ALIASES(database)
    if alias is None or alias not in connections:
        raise ImproperlyConfigured(
            f'add the database {database.name} to POSTRIDER["ALIASES"], and its alias to DATABASES'
        )
    return alias
