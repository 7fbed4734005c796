"""Undoes the writes of a failed step, so that its handler can go on in the same transaction.

An ORM makes the savepoint itself, because it must also forget the step's objects and callbacks.
"""

import contextlib
from collections.abc import AsyncIterator, Iterator
from typing import Any

from .._recording.drivers import is_from, open_cursor

BEGIN = "savepoint postrider_step"
UNDO = "rollback to savepoint postrider_step"
END = "release savepoint postrider_step"


def savepoint(connection: Any) -> contextlib.AbstractContextManager[object]:
    manager: contextlib.AbstractContextManager[object]
    if hasattr(connection, "begin_nested"):
        manager = connection.begin_nested()
    elif is_from("django", connection):
        from django.db import transaction

        manager = transaction.atomic(using=connection.alias)
    else:
        manager = plain_savepoint(connection)
    return manager


@contextlib.contextmanager
def plain_savepoint(connection: Any) -> Iterator[None]:
    cursor, _ = open_cursor(connection)
    with cursor:
        cursor.execute(BEGIN)
        try:
            yield
            cursor.execute(END)
        except BaseException:
            # If this fails, the transaction cannot commit, and the step's own error says more.
            with contextlib.suppress(Exception):
                cursor.execute(UNDO)
                cursor.execute(END)
            raise


@contextlib.asynccontextmanager
async def savepoint_async(connection: Any) -> AsyncIterator[None]:
    if hasattr(connection, "begin_nested"):
        async with connection.begin_nested():
            yield
        return

    await connection.execute(BEGIN)
    try:
        yield
        await connection.execute(END)
    except BaseException:
        with contextlib.suppress(Exception):
            await connection.execute(UNDO)
            await connection.execute(END)
        raise
