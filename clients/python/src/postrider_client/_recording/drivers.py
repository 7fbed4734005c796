"""Runs a statement on the caller's connection.

Every statement takes one JSON document and returns one, both as text, so a connection's codecs
cannot change a value. A driver is imported only when one of its connections is passed.
"""

import contextlib
import inspect
import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, Protocol, cast

from .._base.errors import invalid, translated
from .._values.json import DEFAULT_CODEC, Codec
from . import aborts

if TYPE_CHECKING:
    import asyncpg
    import psycopg
    import sqlalchemy
    from sqlalchemy import orm
    from sqlalchemy.ext import asyncio as async_orm


class DbApiConnection(Protocol):
    def cursor(self) -> Any: ...
    def commit(self) -> None: ...


type Connection = DbApiConnection | sqlalchemy.Connection | orm.Session | orm.scoped_session[Any]
type AsyncConnection = (
    psycopg.AsyncConnection[Any]
    | asyncpg.Connection[Any]
    | asyncpg.pool.PoolConnectionProxy[Any]
    | async_orm.AsyncConnection
    | async_orm.AsyncSession
    | async_orm.async_scoped_session[Any]
)


@dataclass(frozen=True)
class Call:
    """A SQL expression, and the document that it reads as `input`."""

    expression: str
    input: object = None
    is_batch: bool = False
    codec: Codec = DEFAULT_CODEC
    follows_writes: bool = True
    """False if its transaction is known to have written nothing, which a failure could lose."""

    def sql(self, placeholder: str) -> str:
        source = f"cast(cast({placeholder} as text) as jsonb)"
        return f"select to_json({self.expression})::text as output from {source} as input"


def quote(schema: str) -> str:
    """Quotes a schema name, and escapes whatever a driver could take for a placeholder."""
    if not 0 < len(schema.encode()) <= 63:
        raise invalid("schema", "must be 1 to 63 bytes long")
    escaped = re.sub(r"\W", lambda match: f"\\+{ord(match[0]):06x}", schema)
    return f'"{schema}"' if escaped == schema else f'U&"{escaped}"'


def is_from(package: str, connection: object) -> bool:
    return any(base.__module__.split(".")[0] == package for base in connection.__class__.__mro__)


def is_async(connection: object) -> bool:
    execute = getattr(connection, "execute", None)
    return is_from("asyncpg", connection) or inspect.iscoroutinefunction(execute)


def unsupported(connection: object) -> TypeError:
    name = type(connection).__name__
    return TypeError(f"expected a psycopg, SQLAlchemy or asyncpg connection or session, got {name}")


def open_cursor(connection: Any) -> tuple[Any, str]:
    """Returns a cursor and its placeholder, whichever factories the connection has."""
    if not hasattr(connection, "cursor"):
        raise unsupported(connection)
    if not is_from("psycopg", connection):
        return connection.cursor(), "%s"
    from psycopg.rows import tuple_row

    cursor = connection.cursor(row_factory=tuple_row)
    is_raw = any(base.__name__.endswith("RawCursor") for base in cursor.__class__.__mro__)
    return cursor, "$1" if is_raw else "%s"


def run(connection: Any, call: Call) -> Any:
    if is_async(connection):
        raise TypeError("this connection is asynchronous: use AsyncRecorder, AsyncInbox or *_async")

    document = call.codec.dumps(call.input)
    fetch = fetch_with_sqlalchemy if hasattr(connection, "scalar") else fetch_with_cursor
    with translated(is_batch=call.is_batch):
        return json.loads(fetch(connection, call, document))


def fetch_with_sqlalchemy(connection: Any, call: Call, document: str) -> Any:
    from sqlalchemy import text

    statement = text(call.sql(":input"))
    try:
        return connection.scalar(statement, {"input": document})
    except Exception as error:
        # A session that cannot give its connection cannot commit either.
        with contextlib.suppress(Exception):
            if hasattr(connection, "get_bind"):
                connection = connection.connection(bind_arguments={"clause": statement})
            if call.follows_writes and not aborts.loses_nothing(error):
                aborts.guard_sqlalchemy(connection, error)
        raise


def fetch_with_cursor(connection: Any, call: Call, document: str) -> Any:
    cursor, placeholder = open_cursor(connection)
    # The connection may be Django's, or the wrapper of a pool or a tracer.
    driver = getattr(cursor, "connection", None)
    is_django = is_from("django", connection)
    may_lose_work = call.follows_writes and aborts.has_begun(driver)
    needs_savepoint = may_lose_work and not is_django and is_from("psycopg2", driver)

    with cursor:
        try:
            if needs_savepoint and call not in (TRANSACTION, TRANSACTION_SO_FAR):
                row = aborts.fetch_guarded_by_savepoint(cursor, call.sql(placeholder), document)
            else:
                cursor.execute(call.sql(placeholder), [document])
                row = cursor.fetchone()
        except BaseException as error:
            if aborts.loses_nothing(error):
                raise
            if may_lose_work and is_django:
                aborts.guard_django(cursor.db, error)
            elif may_lose_work and is_from("psycopg", driver):
                aborts.guard_psycopg(driver, error)
            raise
    return row["output"] if isinstance(row, Mapping) else row[0]


async def run_async(connection: Any, call: Call) -> Any:
    if not is_async(connection):
        if not hasattr(connection, "commit"):
            raise unsupported(connection)
        raise TypeError("this connection is synchronous: use Recorder, Inbox, or omit `_async`")

    document = call.codec.dumps(call.input)
    with translated(is_batch=call.is_batch):
        if hasattr(connection, "scalar"):
            return json.loads(await fetch_with_async_sqlalchemy(connection, call, document))
        if hasattr(connection, "fetchval"):
            return json.loads(await fetch_with_asyncpg(connection, call, document))
        return json.loads(await fetch_with_async_cursor(connection, call, document))


async def fetch_with_async_sqlalchemy(connection: Any, call: Call, document: str) -> Any:
    from sqlalchemy import text

    statement = text(call.sql(":input"))
    try:
        return await connection.scalar(statement, {"input": document})
    except Exception as error:
        # After a cancellation, SQLAlchemy drops the connection, and refuses the commit itself.
        with contextlib.suppress(Exception):
            if hasattr(connection, "get_bind"):
                connection = await connection.connection(bind_arguments={"clause": statement})
            if call.follows_writes and not aborts.loses_nothing(error):
                aborts.guard_sqlalchemy(connection.sync_connection, error)
        raise


async def fetch_with_asyncpg(connection: Any, call: Call, document: str) -> Any:
    try:
        return await connection.fetchval(call.sql("$1"), document)
    except BaseException as error:
        if call.follows_writes and not aborts.loses_nothing(error):
            aborts.guard_asyncpg(connection, error)
        raise


async def fetch_with_async_cursor(connection: Any, call: Call, document: str) -> Any:
    cursor, placeholder = open_cursor(connection)
    driver = getattr(cursor, "connection", None)
    may_lose_work = call.follows_writes and aborts.has_begun(driver)

    async with cursor:
        try:
            await cursor.execute(call.sql(placeholder), [document])
            return (await cursor.fetchone())[0]
        except BaseException as error:
            if may_lose_work and is_from("psycopg", driver) and not aborts.loses_nothing(error):
                aborts.guard_psycopg(driver, error)
            raise


# A write that must commit with the caller's work is made only if two statements see the same
# transaction id. That detects autocommit with any driver.
TRANSACTION = Call("pg_current_xact_id()::text")
# Whether the transaction has written, and its id. Only a write or that question assigns one.
TRANSACTION_SO_FAR = Call(
    f"""case when pg_current_xact_id_if_assigned() is null
    then json_build_array(false, {TRANSACTION.expression})
    else json_build_array(true, {TRANSACTION.expression}) end"""
)


def guarded(call: Call, transaction: str) -> Call:
    is_same = f"{TRANSACTION.expression} = input ->> 'transaction'"
    fields = {**cast(Mapping[str, object], call.input), "transaction": transaction}
    expression = f"case when {is_same} then json_build_array({call.expression}) end"
    return replace(call, expression=f"coalesce({expression}, '[]')", input=fields)


def only(results: list[Any]) -> Any:
    if not results:
        raise invalid("connection", "is not in a transaction; begin one that also does the work")
    return results[0]


def run_in_transaction(connection: Any, call: Call) -> Any:
    """Runs a call whose input is a mapping, unless it would commit by itself."""
    has_written, transaction = run(connection, TRANSACTION_SO_FAR)
    call = replace(call, follows_writes=has_written)
    return only(run(connection, guarded(call, transaction)))


async def run_in_transaction_async(connection: Any, call: Call) -> Any:
    has_written, transaction = await run_async(connection, TRANSACTION_SO_FAR)
    call = replace(call, follows_writes=has_written)
    return only(await run_async(connection, guarded(call, transaction)))


def current_transaction(connection: Any) -> str:
    """Returns the id of the connection's transaction, and refuses a connection without one."""
    return str(run_in_transaction(connection, replace(TRANSACTION, input={})))


async def current_transaction_async(connection: Any) -> str:
    return str(await run_in_transaction_async(connection, replace(TRANSACTION, input={})))
