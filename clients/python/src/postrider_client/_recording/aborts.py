"""Makes the commit raise after a call has failed, even if the application has caught its error.

A failed statement aborts its transaction. PostgreSQL then answers COMMIT with a rollback, which no
driver reports. A guard is set only after a failure, and lasts until the transaction ends. It lets
the commit pass if the application has rolled back to a savepoint of its own. A refusal in a
transaction that has written nothing gets no guard.
"""

import contextlib
import re
from collections.abc import Generator
from typing import Any
from uuid import uuid4

from .._base.errors import RolledBackError, fields_of_pg8000

# The values of libpq's `PQtransactionStatus`.
IDLE, ABORTED = 0, 3
# The SQL function `refuse` puts this in an error's field for the data type.
NO_WRITES = "no_writes"

PROBLEM = "the transaction was rolled back, because a call of Postrider had failed in it"
CURE = "To go on after such an error, make the call in a savepoint. Otherwise roll back."
COMMIT = re.compile(r"\s*(commit|end)\b", re.IGNORECASE)

BEGIN_CALL = "savepoint postrider_call"
UNDO_CALL = "rollback to savepoint postrider_call"
END_CALL = "release savepoint postrider_call"


def has_begun(driver: Any) -> bool:
    """Returns whether a connection of psycopg 2 or 3 is in a transaction, and so may have work."""
    return getattr(getattr(driver, "info", None), "transaction_status", IDLE) != IDLE


def loses_nothing(failure: BaseException | None) -> bool:
    """Returns whether the database has marked a refusal as coming before any write."""
    if failure is None:
        return False
    if diag := getattr(failure, "diag", None):  # psycopg
        return bool(diag.datatype_name == NO_WRITES)
    if hasattr(failure, "data_type_name"):  # asyncpg
        return bool(failure.data_type_name == NO_WRITES)
    if fields := fields_of_pg8000(failure):
        return fields.get("d") == NO_WRITES
    return loses_nothing(failure.__cause__)


def rolled_back(failure: BaseException) -> RolledBackError:
    error = RolledBackError(PROBLEM, code="25P02", hint=CURE)
    error.__cause__ = failure
    return error


def unguard(connection: Any) -> Any:
    """Gives a connection its own class again, and returns that."""
    current = type(connection)
    connection.__class__ = getattr(current, "_postrider_unguarded", current)
    return type(connection)


def guard_psycopg(connection: Any, failure: BaseException) -> None:
    own_class = unguard(connection)

    class Guarded(own_class):  # type: ignore[misc, valid-type]
        __slots__ = ()
        _postrider_unguarded = own_class

        # Only this method sees both `commit` and the end of a `transaction` block.
        def _exec_command(self, command: Any, *more: Any, **named: Any) -> Generator[Any, Any, Any]:
            status = self.pgconn.transaction_status
            if status == IDLE or command in (b"COMMIT", b"ROLLBACK"):
                unguard(self)

            result = yield from own_class._exec_command(self, command, *more, **named)
            if status == ABORTED and command == b"COMMIT":
                raise rolled_back(failure)
            return result

    connection.__class__ = Guarded


def guard_asyncpg(given: Any, failure: BaseException) -> None:
    # A pool lends a proxy, but its transactions commit on the connection itself.
    connection = getattr(given, "_con", given)
    is_open = hasattr(connection, "is_in_transaction") and not connection.is_closed()
    if not is_open or not connection.is_in_transaction():
        return
    own_class = unguard(connection)

    class Guarded(own_class):  # type: ignore[misc, valid-type]
        __slots__ = ()
        _postrider_unguarded = own_class

        async def execute(self, query: str, *more: Any, **named: Any) -> Any:
            status = await own_class.execute(self, query, *more, **named)
            if not self.is_in_transaction():
                unguard(self)
            if status == "ROLLBACK" and COMMIT.match(query):
                raise rolled_back(failure)
            return status

    connection.__class__ = Guarded


def guard_django(connection: Any, failure: BaseException) -> None:
    def is_aborted() -> bool:
        driver = connection.connection
        return driver is not None and driver.info.transaction_status == ABORTED

    if not is_aborted():
        return
    own_class = unguard(connection)

    class Guarded(own_class):  # type: ignore[misc, valid-type]
        _postrider_unguarded = own_class

        def __setattr__(self, name: str, value: object) -> None:
            # An error that passes through `delete` or the like sets this mark, with which `atomic`
            # rolls back in silence. Without it, the block tries to commit, and raises.
            if not (name == "needs_rollback" and value and is_aborted()):
                own_class.__setattr__(self, name, value)

        def set_rollback(self, rollback: bool) -> None:
            if rollback:
                unguard(self)
            own_class.set_rollback(self, rollback)

        def rollback(self) -> None:
            unguard(self).rollback(self)

        def commit(self) -> None:
            unguard(self)
            if is_aborted() and not self.in_atomic_block:
                # This also drops the callbacks of `on_commit`.
                self.rollback()
                raise rolled_back(failure)
            self.commit()

    connection.__class__ = Guarded


def guard_sqlalchemy(connection: Any, failure: BaseException) -> None:
    """Takes a synchronous `Connection`, which every session and asynchronous one has inside."""
    from sqlalchemy import event

    # A listener cannot be removed during its event, so the connection keeps these two.
    if not event.contains(connection, "commit", check_sqlalchemy):
        event.listen(connection, "commit", check_sqlalchemy)
        event.listen(connection, "rollback", take_failure)
    connection._postrider_failure = failure


def take_failure(connection: Any) -> Any:
    return vars(connection).pop("_postrider_failure", None)


def check_sqlalchemy(connection: Any) -> None:
    if (failure := take_failure(connection)) is None:
        return

    driver = connection.connection
    try:
        # Not every driver knows the transaction's state, so this asks the server.
        with contextlib.closing(driver.cursor()) as cursor:
            cursor.execute("select 1")
    except Exception:
        # SQLAlchemy takes a transaction for ended once its commit has failed.
        with contextlib.suppress(Exception):
            driver.rollback()
        raise rolled_back(failure) from failure


def fetch_guarded_by_savepoint(cursor: Any, sql: str, document: str) -> Any:
    """Runs a statement in a transaction of psycopg2, and returns its row.

    The connections of psycopg2 are written in C, and nothing can come before their `commit`. So the
    server must refuse it, which it does only for a transaction that is not aborted.
    """
    try:
        cursor.execute(f"{BEGIN_CALL}; {sql}", [document])
        row = cursor.fetchone()
    except BaseException as error:
        # PostgreSQL evaluates a held cursor at the commit, unless a rollback has removed it.
        failing = f"declare postrider_{uuid4().hex} cursor with hold for select current_setting(%s)"
        with contextlib.suppress(Exception):  # The connection is broken, so its commit raises.
            if loses_nothing(error):
                # An aborted transaction would also lose the cursor of an earlier failure.
                cursor.execute(f"{UNDO_CALL}; {END_CALL}")
            else:
                cursor.execute(f"{UNDO_CALL}; {END_CALL}; {failing}", [f"{PROBLEM}. {CURE}"])
        raise

    cursor.execute(END_CALL)
    return row
