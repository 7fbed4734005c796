"""Runs the worker command in several processes, and replaces each one that ends.

Each process is the same command again, with a link to the supervisor. It sends a line when it is
ready, when it retires, and with its engine's troubles. It stops gracefully when the link closes, so
also if the supervisor is killed.
"""

import contextlib
import json
import sys
import time
from dataclasses import dataclass

from .._base.platform import Link, die_of, reap_orphans
from .._handlers.call import log
from .._handlers.signals import stopping_on_signal
from .health import EngineHealth
from .reload import Sources

LINK_VARIABLE = "POSTRIDER_SUPERVISOR_SOCKET"
READY, RETIRING = b"ready", b"retiring"
TICK = 0.1
# The seconds before a crashed process is replaced. They double until one has lived for the longest.
BACKOFF_MIN = 0.25
BACKOFF_MAX = 10
OVERLAP = (
    "a successor starts beside a retiring process, so there can be twice as many as --processes. "
    "Allow memory for that, or pass --no-overlap"
)


class Process:
    def __init__(self) -> None:
        self.link, self.child = Link.start([sys.executable, *sys.orig_argv[1:]], LINK_VARIABLE)
        self.started_at = time.monotonic()
        self.is_ready = self.is_retiring = self.is_stopping = False
        self.health = EngineHealth()
        self._unread = b""

    def listen(self) -> None:
        with contextlib.suppress(OSError):
            while received := self.link.receive():
                self._unread += received

        *lines, self._unread = self._unread.split(b"\n")
        self.is_ready |= READY in lines
        self.is_retiring |= RETIRING in lines
        for line in lines:
            if line.startswith(b"["):
                self.health.note(json.loads(line))

    def troubles(self) -> list[str]:
        return ["stopping"] if self.is_retiring or self.is_stopping else self.health.troubles()

    def ending(self) -> str:
        code = self.child.returncode
        how = f"was killed by signal {-code}" if code < 0 else f"exited with code {code}"
        return f"the worker process {self.child.pid} {how}"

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

    def __init__(
        self, count: int, sources: Sources | None, *, overlaps: bool, limits_memory: bool
    ) -> None:
        self._slots = [Slot() for _ in range(count)]
        self._retired: list[Process] = []
        """Those that finish their jobs beside a successor. There are no more than slots."""
        self._retired_max = count if overlaps else 0
        self._warns_of_overlap = limits_memory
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

    def troubles(self) -> list[str]:
        """Returns none while any process takes jobs. Any thread may call this."""
        if self._is_stopping:
            return ["stopping"]

        processes = [slot.process for slot in self._slots]
        found = [each.troubles() if each else ["starting"] for each in processes]
        return sorted({trouble for each in found for trouble in each}) if all(found) else []

    def _stop(self) -> None:
        self._is_stopping = True

    def _kill(self, number: int) -> None:
        for process in self._processes():
            process.child.kill()
        die_of(number)

    def _processes(self) -> list[Process]:
        return [slot.process for slot in self._slots if slot.process] + self._retired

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
        self._collect_retired()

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
            elif (
                process.is_retiring and process.is_ready and len(self._retired) < self._retired_max
            ):
                self._set_aside(process)
                slot.process = None

    def _set_aside(self, process: Process) -> None:
        self._retired.append(process)
        if self._warns_of_overlap and not self._is_stopping:
            self._warns_of_overlap = False
            log.warning(OVERLAP)

    def _collect_retired(self) -> None:
        for process in self._retired.copy():
            process.listen()
            if (code := process.child.poll()) is None:
                continue

            process.link.close()
            self._retired.remove(process)
            if code:
                log.error("%s", process.ending())
            if code and self._is_stopping:
                self._code = 1

    def _after_exit(self, slot: Slot, process: Process, code: int) -> None:
        ended = process.ending()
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
