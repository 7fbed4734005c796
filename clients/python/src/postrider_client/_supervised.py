"""The side of a worker process under a supervisor: it stops when told to, or at its limits."""

import contextlib
import itertools
import os
import socket
import threading
from collections.abc import Collection

from ._call import Call, log
from ._platform import memory_used
from ._session import Session
from ._supervisor import SOCKET_VARIABLE

MIB = 1024 * 1024


def supervisor_socket() -> socket.socket | None:
    """Returns the socket to this process's supervisor, and hides it from its own children."""
    if (descriptor := os.environ.pop(SOCKET_VARIABLE, None)) is None:
        return None

    link = socket.socket(fileno=int(descriptor))
    link.set_inheritable(False)
    return link


class Supervised:
    def __init__(
        self,
        link: socket.socket,
        sessions: Collection[Session],
        jobs_max: int | None,
        bytes_max: int | None,
    ) -> None:
        self._link, self._sessions = link, sessions
        self._jobs_max, self._bytes_max = jobs_max, bytes_max
        self._ended = itertools.count(1)
        self._is_stopping = False

    def on_ready(self) -> None:
        threading.Thread(target=self._obey, name="postrider", daemon=True).start()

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

    def _obey(self) -> None:
        # The application may have set a default timeout.
        self._link.settimeout(None)
        with contextlib.suppress(OSError):
            self._link.sendall(b".")
            self._link.recv(1)

        self._is_stopping = True
        for session in list(self._sessions):
            session.stop()
