"""The side of a worker process under a supervisor: it stops when told to, or at its limits."""

import contextlib
import itertools
import json
import os
import threading
from collections.abc import Collection

from .._app.session import Session
from .._base.platform import Link, memory_used
from .._handlers.call import Call, log
from .supervisor import LINK_VARIABLE, READY, RETIRING

MIB = 1024 * 1024


def supervisor_link() -> Link | None:
    """Returns the link to this process's supervisor, and hides it from its own children."""
    if (descriptor := os.environ.pop(LINK_VARIABLE, None)) is None:
        return None

    return Link.inherited(int(descriptor))


class Supervised:
    def __init__(
        self,
        link: Link,
        sessions: Collection[Session],
        jobs_max: int | None,
        bytes_max: int | None,
    ) -> None:
        self._link, self._sessions = link, sessions
        self._jobs_max, self._bytes_max = jobs_max, bytes_max
        self._ended = itertools.count(1)
        self._is_stopping = False

    def on_ready(self) -> None:
        self._tell(READY)
        threading.Thread(target=self._obey, name="postrider", daemon=True).start()

    def on_health(self, troubles: list[str]) -> None:
        self._tell(json.dumps(troubles).encode())

    def on_end(self, _: Call) -> None:
        """Memory is checked only after a job, so that a limit that is too low lets work go on."""
        ended = next(self._ended)
        if self._is_stopping:
            return

        if self._jobs_max and ended >= self._jobs_max:
            self._retire(f"it has run {ended} jobs (--max-jobs)")
        elif self._bytes_max and (used := memory_used()) > self._bytes_max:
            self._retire(f"it uses {used // MIB} MiB (--max-memory)")

    def _retire(self, reason: str) -> None:
        self._is_stopping = True
        log.info("replacing the worker process %d, because %s", os.getpid(), reason)
        for session in list(self._sessions):
            session.retire()
        self._tell(RETIRING)

    def _tell(self, line: bytes) -> None:
        with contextlib.suppress(OSError):  # The supervisor has closed the link, or has died.
            self._link.send(line + b"\n")

    def _obey(self) -> None:
        with contextlib.suppress(OSError):
            self._link.await_close()

        self._is_stopping = True
        for session in list(self._sessions):
            session.stop()
