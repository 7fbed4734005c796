"""The worker's process, and what it reports."""

import json
import os
import signal
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path
from typing import Any


class Worker:
    """Runs a command, one process after another. Reports and the log outlast the processes."""

    def __init__(self, command: list[str], folder: Path) -> None:
        self.grace_ms: int | None = None
        self.log = bytearray()

        self._command, self._folder = command, folder
        self._process: subprocess.Popen[bytes] | None = None
        self._gates = folder
        self._unfinished_line = b""
        self._reports: defaultdict[tuple[str, str], list[Any]] = defaultdict(list)

    def start(self, grace_ms: int, released: Iterable[str] = (), version: int = 1) -> None:
        # Each process has its own gates, so a released job is held again after a restart.
        self._gates = Path(tempfile.mkdtemp(dir=self._folder))
        for name in released:
            self.release(name)

        if self._process:
            self.read_reports()
        self.grace_ms, self._unfinished_line = grace_ms, b""

        settings = {
            "CONFORMANCE_GATES": str(self._gates),
            "CONFORMANCE_GRACE_MS": str(grace_ms),
            "CONFORMANCE_VERSION": str(version),
        }
        self._process = subprocess.Popen(
            self._command,
            env=os.environ | settings,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )

        assert self._process.stdout and self._process.stderr
        os.set_blocking(self._process.stdout.fileno(), False)
        os.set_blocking(self._process.stderr.fileno(), False)

    def release(self, name: str) -> None:
        (self._gates / name).touch()

    def send(self, *signals: signal.Signals) -> None:
        assert self._process
        for each in signals:
            self._process.send_signal(each)

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()

    def exit_code(self) -> int | None:
        return self._process.poll() if self._process else None

    def has_ended(self) -> bool:
        """Whether the process has exited, and so has an engine that shares its standard error."""
        if not self._process:
            return True

        is_closed = self._read_log()
        return is_closed and self._process.poll() is not None

    def reports(self, name: str, field: str) -> list[Any]:
        """Returns the values of a field that the handler of a job or event has reported."""
        self.read_reports()
        return self._reports[name, field]

    def read_reports(self) -> None:
        """Empties the worker's pipes, so that it does not block on them."""
        assert self._process and self._process.stdout
        self._read_log()

        text = self._unfinished_line + (self._process.stdout.read() or b"")
        *lines, self._unfinished_line = text.split(b"\n")

        for line in lines:
            if line.startswith(b"["):
                reported_name, reported_field, value = json.loads(line)
                self._reports[reported_name, reported_field].append(value)
            else:
                self.log += line + b"\n"

    def _read_log(self) -> bool:
        """Reads what standard error holds, and returns whether it is closed."""
        assert self._process and self._process.stderr

        # A read gives None while the pipe is open and empty.
        text: bytes | None = self._process.stderr.read()
        self.log += text or b""
        return text == b""
