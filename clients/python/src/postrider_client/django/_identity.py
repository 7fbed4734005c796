"""Asks Django's database who it is, so that the engine can prove that it reaches the same one."""

from concurrent.futures import Future

from django.db import connections
from django.db.backends.base.base import BaseDatabaseWrapper

from .._base.errors import EngineError
from .._base.strict import log
from .._base.threads import start_thread

IDENTITY = """
select oid || case when pg_is_in_recovery() then ''
    else '@' || extract(epoch from pg_postmaster_start_time()) end
from pg_catalog.pg_database where datname = current_database()"""
# The seconds that Django gets to connect, and to answer.
CONNECT_WITHIN = 10
ANSWER_WITHIN = 30


def cure_for(alias: str) -> str:
    return (
        f"The engine connects with the parameters of DATABASES[{alias!r}], but Django's backend or "
        "driver goes elsewhere with them. Name the real HOST, PORT and NAME there, or set "
        "`app.database_url` in a module `jobs`."
    )


def identity_of(connection: BaseDatabaseWrapper, *, strict: bool) -> str | None:
    """Returns None, unless `strict`, if Django cannot connect."""
    answer: Future[str] = Future()

    def ask() -> None:
        try:
            answer.set_result(ask_on_copy(connection))
        except Exception as error:
            answer.set_exception(error)

    # The caller's thread may run an event loop, where Django refuses to connect.
    if not start_thread(ask):
        ask()

    try:
        return answer.result(ANSWER_WITHIN)
    except Exception as error:
        reason = " ".join(str(error).split()) or f"no answer within {ANSWER_WITHIN} s"
        problem = (
            f"cannot check that the engine reaches the database of DATABASES[{connection.alias!r}],"
            f" because Django cannot connect: {reason}"
        )
        if strict:
            raise EngineError(problem) from error
        log.warning("%s", problem)
        return None


def ask_on_copy(connection: BaseDatabaseWrapper) -> str:
    """The application's connection may be in a failed transaction, and its pool may be empty."""
    options = {"connect_timeout": CONNECT_WITHIN, **connection.settings_dict["OPTIONS"]}
    options.pop("pool", None)
    copy = type(connection)({**connection.settings_dict, "OPTIONS": options}, connection.alias)

    # For the receivers of `connection_created`. It applies only in this thread.
    connections[connection.alias] = copy
    try:
        copy.ensure_connection()
        # Django's own cursor warns while the apps are loading.
        with copy.connection.cursor() as cursor:
            cursor.execute(IDENTITY)
            return str(cursor.fetchone()[0])
    finally:
        del connections[connection.alias]
        copy.close()
