"""Runs the worker command in several processes, and replaces each one that ends.

Each process is the same command again, with a link to the supervisor. It sends one byte when it
is ready, and stops gracefully when the link closes, so also if the supervisor is killed.
"""

import contextlib
import sys
import time
from dataclasses import dataclass

from .._base.platform import Link, die_of, reap_orphans
from .._handlers.call import log
from .._handlers.signals import stopping_on_signal
from .reload import Sources

LINK_VARIABLE = "POSTRIDER_SUPERVISOR_SOCKET"
TICK = 0.1
# The seconds before a crashed process is replaced. They double until one has lived for the longest.
BACKOFF_MIN = 0.25
BACKOFF_MAX = 10


class Process:
    def __init__(self) -> None:
        self.link, self.child = Link.start([sys.executable, *sys.orig_argv[1:]], LINK_VARIABLE)
        self.started_at = time.monotonic()
        self.is_ready = self.is_stopping = False

    def listen(self) -> None:
        with contextlib.suppress(OSError):
            self.is_ready = self.is_ready or self.link.has_greeting()

    def stop(self) -> None:
        if self.is_stopping:
            return

        self.listen()
        self.is_stopping = True
        self.link.close()
        # Only a process that is ready watches its link.
        if not self.is_ready:
            self.child.terminate()


@dataclass
class Slot:
    process: Process | None = None
    start_at: float = 0
    backoff: float = BACKOFF_MIN


class Supervisor:
    """With `sources`, it replaces all processes when the code changes."""

    def __init__(self, count: int, sources: Sources | None) -> None:
        self._slots = [Slot() for _ in range(count)]
        self._sources = sources
        self._has_started = self._is_stopping = False
        self._code = 0

    def run(self) -> int:
        """Returns the command's exit code."""
        with stopping_on_signal(self._stop, self._kill):
            while not self._is_stopping or self._processes():
                if self._is_stopping:
                    self._stop_processes()
                else:
                    self._reload()
                    self._start_due()

                time.sleep(TICK)
                self._collect()
        return self._code

    def _stop(self) -> None:
        self._is_stopping = True

    def _kill(self, number: int) -> None:
        for process in self._processes():
            process.child.kill()
        die_of(number)

    def _processes(self) -> list[Process]:
        return [slot.process for slot in self._slots if slot.process]

    def _stop_processes(self) -> None:
        for process in self._processes():
            process.stop()

    def _reload(self) -> None:
        if self._sources and (file := self._sources.changed()):
            log.info("reloading, because %s has changed", file)
            self._stop_processes()
            self._has_started = False
            for slot in self._slots:
                slot.start_at, slot.backoff = 0, BACKOFF_MIN

    def _start_due(self) -> None:
        # One process goes first, so that a mistake in the code or the settings is reported once.
        for slot in self._slots if self._has_started else self._slots[:1]:
            if slot.process is None and slot.start_at <= time.monotonic():
                slot.process = Process()

    def _collect(self) -> None:
        reap_orphans({process.child.pid for process in self._processes()})
        for slot in self._slots:
            if not (process := slot.process):
                continue

            code = process.child.poll()
            process.listen()
            self._has_started |= process.is_ready and not process.is_stopping
            if code is not None:
                process.link.close()
                slot.process = None
                self._after_exit(slot, process, code)

    def _after_exit(self, slot: Slot, process: Process, code: int) -> None:
        how = f"was killed by signal {-code}" if code < 0 else f"exited with code {code}"
        ended = f"the worker process {process.child.pid} {how}"

        if self._is_stopping or process.is_stopping:
            if code and process.is_ready and self._is_stopping:
                log.error("%s", ended)
                self._code = 1
        elif not self._has_started and self._sources:
            log.error("%s before it was ready; waiting for a change of the code", ended)
            slot.start_at = float("inf")
        elif not self._has_started:
            log.error("%s before it was ready", ended)
            self._code, self._is_stopping = max(code, 1), True
        elif code or not process.is_ready:
            if time.monotonic() - process.started_at > BACKOFF_MAX:
                slot.backoff = BACKOFF_MIN
            log.error("%s; starting another in %g s", ended, slot.backoff)
            slot.start_at = time.monotonic() + slot.backoff
            slot.backoff = min(slot.backoff * 2, BACKOFF_MAX)
