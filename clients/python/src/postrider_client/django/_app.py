"""The `App` of a Django project, which takes its database from the settings."""

from asgiref.sync import sync_to_async
from django.db import connections
from django.db.backends.base.base import BaseDatabaseWrapper

from .._app.app import App
from .._app.program import Program
from .._app.run_options import RunOptions
from .._app.session import Session
from .._base.errors import InvalidError
from .._base.threads import CLEANUPS
from . import _request
from ._aliases import DATABASE, SETTINGS
from ._connection import connected_as


class DjangoApp(App):
    def _program(self) -> Program:
        # Read each time, because the test runner changes the database's name.
        return super()._program() if self.database_url else self._program_of(DATABASE)

    def _destination(self) -> object:
        # Not the engine's URL, for which a backend may fetch a new token each time.
        settings = connections.settings.get(DATABASE, {})
        return self.database_url or [settings.get(key) for key in ("HOST", "PORT", "NAME")]

    def _program_of(self, alias: str) -> Program:
        return connected_as(alias, super()._program(), strict=bool(self._codec.strict))

    def _install(self, alias: str) -> None:
        """Leaves out the fleet, whose list does not name the databases of a test."""
        # This also follows each `TransactionTestCase`, and a connection would keep the test runner
        # from dropping its database.
        self._follower.release()

        program = self._program() if alias == DATABASE else self._program_of(alias)
        self._store(program.without_fleet(), migrate=True)

    def _session(self, options: RunOptions, *flags: str, owns_process: bool) -> Session:
        if self._program().fleet and "ALIASES" not in SETTINGS:
            raise InvalidError(
                "a fleet is configured, but Django cannot tell which connection a job needs",
                hint='Set POSTRIDER["ALIASES"] to the alias of each database, by its name.',
            )
        return super()._session(options, *flags, owns_process=owns_process)

    def _require_commit(self) -> None:
        """Fails a test whose rows the engine and the handlers cannot see."""
        for connection in connections.all(initialized_only=True):
            if has_uncommitted_rows(connection):
                raise InvalidError(
                    f"handlers cannot see the rows that this test has written in "
                    f"{connection.alias!r}, because its transaction is still open",
                    hint="Mark the test with @pytest.mark.django_db(transaction=True), or use "
                    "TransactionTestCase. Run the handlers outside `atomic`.",
                )

    async def _require_commit_async(self) -> None:
        await sync_to_async(self._require_commit)()


def has_uncommitted_rows(connection: BaseDatabaseWrapper) -> bool:
    is_open = connection.vendor == "postgresql" and connection.connection is not None
    if not is_open or connection.get_autocommit():
        return False

    with connection.cursor() as cursor:
        cursor.execute("select pg_current_xact_id_if_assigned() is not null")
        return bool(cursor.fetchone()[0])


app = DjangoApp(
    name=SETTINGS.get("NAME"),
    schema=SETTINGS.get("SCHEMA"),
    fleet=SETTINGS.get("FLEET"),
    password=SETTINGS.get("PASSWORD"),
    strict=SETTINGS.get("STRICT"),
    continue_after_rollback=SETTINGS.get("CONTINUE_AFTER_ROLLBACK"),
)
"""The project's `App`. Its engine connects with the parameters in Django's `DATABASES`.

The setting `POSTRIDER` supplies its other arguments. Around each handler, it resets Django's local
state and closes expired connections, as a server does around a request.
"""
app.around(_request.like_a_request)
app.around(_request.like_an_async_request)
app._hooks.context = _request.context_without_locals
app._hooks.run_coroutine = _request.run_coroutine
CLEANUPS.append(connections.close_all)
