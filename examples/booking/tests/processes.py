"""Runs the programs that the tests need, and waits for conditions."""

import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Self

PROJECT = Path(__file__).parent.parent
# Only a failing test waits this many seconds.
PATIENCE = 120


def wait_until(condition: Callable[[], object], complaint: Callable[[], str]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, complaint()
        time.sleep(0.1)


class Process:
    """Leaving its `with` block kills it and its children, and prints its output for pytest."""

    def __init__(self, *command: str, sockets: Sequence[int] = ()) -> None:
        self._output = tempfile.NamedTemporaryFile("a")  # noqa: SIM115
        self._process = subprocess.Popen(
            command,
            cwd=PROJECT,
            stdout=self._output,
            stderr=subprocess.STDOUT,
            pass_fds=sockets,
            start_new_session=True,
        )

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def kill(self) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait()
        print(self.output())

    def output(self) -> str:
        return Path(self._output.name).read_text()

    def wait_for(self, pattern: str) -> str:
        """Returns the first match in the output."""

        def has_said_it() -> bool:
            assert self._process.poll() is None, f"it has ended:\n{self.output()}"
            return re.search(pattern, self.output()) is not None

        wait_until(has_said_it, lambda: f"{pattern} is not in:\n{self.output()}")
        return str(re.findall(pattern, self.output())[0])

    def stop(self) -> None:
        self._process.terminate()
        assert self._process.wait(PATIENCE) == 0


def python(*arguments: str, sockets: Sequence[int] = ()) -> Process:
    return Process(sys.executable, "-m", *arguments, sockets=sockets)


class Site:
    """The web process. The tests own its socket, so that it keeps its address after a restart."""

    def __init__(self, listener: socket.socket) -> None:
        self._socket = listener.fileno()
        self.url = f"http://127.0.0.1:{listener.getsockname()[1]}"

    def start(self) -> None:
        arguments = ["uvicorn", "booking.web:site", f"--fd={self._socket}"]
        self._process = python(*arguments, sockets=[self._socket])
        self._process.wait_for("Uvicorn running")

    def kill(self) -> None:
        self._process.kill()
