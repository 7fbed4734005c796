"""Answers the engine's requests for a database password."""

import json
import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .._base.errors import EngineError
from .._base.threads import start_thread

# A thread cannot be stopped, so the calls that hang must not add up.
CALLS_MAX = 16


@dataclass(frozen=True)
class DatabaseLogin:
    """The server and the user for which the engine needs a password.

    The function that you give to `App` as `password` gets this. With Amazon RDS, for example:

    ```python
    def token(login: DatabaseLogin) -> str:
        return rds.generate_db_auth_token(login.host, login.port, login.user)


    app = App(strict=True, password=token)
    ```
    """

    host: str
    """The host that the engine connects to. With a `Fleet`, it can be that of any listed database.
    """
    port: int
    """The port that the engine connects to."""
    user: str
    """The PostgreSQL role that logs in."""


PasswordCallback = Callable[[DatabaseLogin], str]


class Passwords:
    """The engine logs only the class of a callback's error, whose text may contain a secret."""

    def __init__(self, callback: PasswordCallback | None, write: Callable[[str], None]) -> None:
        self._callback, self._write = callback, write
        self._calls = threading.Semaphore(CALLS_MAX)
        self._last_error: Exception | None = None

    def take(self, request: dict[str, Any]) -> None:
        """Answers from another thread, so that a slow callback delays no job."""
        if not self._calls.acquire(blocking=False):
            self._answer(request, error=f"{CALLS_MAX} earlier calls have not returned")
        elif not start_thread(lambda: self._call(request)):
            # The process is exiting, and its last jobs may still need a connection.
            self._call(request)

    def engine_error(self, line: dict[str, Any]) -> EngineError:
        """Returns the error of the engine's last line, with that of the callback as its cause."""
        error = EngineError(line["message"], hint=line["hint"])
        error.__cause__ = self._last_error
        return error

    def _call(self, request: dict[str, Any]) -> None:
        assert self._callback
        login = DatabaseLogin(request["host"], request["port"], request["user"])
        try:
            password: object = self._callback(login)
        except Exception as error:
            self._last_error = error
            self._answer(request, error=f"it raised {type(error).__name__}")
            return
        finally:
            self._calls.release()

        self._last_error = None
        if isinstance(password, str):
            self._answer(request, output=password)
        else:
            self._answer(request, error=f"it returned {type(password).__name__}, not str")

    def _answer(self, request: dict[str, Any], **fields: str) -> None:
        self._write(json.dumps({"type": "password", "call": request["call"], **fields}))
