"""Plays one row of the table."""

import enum
import json
import signal
import time
from collections.abc import Callable, Iterator
from typing import Any

from database import Database
from matching import Keys, matches
from process import Worker
from table import Fields, Row

REPORTED = ("runs", "effects", "results", "failures", "heard", "winners")
STORED = ("state", "attempt", "error", "output", "progress", "waits_in")


class Awaits(enum.Enum):
    """What a row needs before it can go on."""

    CONDITION = enum.auto()
    NEXT_DAY = enum.auto()


class RowError(Exception):
    """The worker has broken a row's rule."""


class Play:
    def __init__(self, row: Row, database: Database, worker: Worker, patience: float) -> None:
        self.row, self._database, self._worker, self._patience = row, database, worker, patience
        self._keys: Keys = {}

    def run(self) -> Iterator[Awaits]:
        """Yields whenever the row has to wait, so that rows can run side by side."""
        try:
            yield from self._begin()
            for number, line in enumerate(self.row.then, start=1):
                try:
                    yield from self._follow(line)
                except RowError as error:
                    raise RowError(f"line {number} of `then`: {error}") from None
        finally:
            self._database.cancel_unfinished([self.row.name(name) for name in self.row.jobs])

    def provide_worker(self) -> Iterator[Awaits]:
        """Starts a worker, unless one with the row's grace is running."""
        worker, database = self._worker, self._database
        if worker.exit_code() is None and worker.grace_ms == self.row.grace_ms:
            return

        worker.kill()
        yield from self._until(lambda: "" if worker.has_ended() else "the worker does not end")

        database.expire_sessions()
        worker.start(self.row.grace_ms)
        yield from self._until(
            lambda: "" if database.has_session() else "the worker takes no jobs",
            needs_worker=True,
        )

    def _begin(self) -> Iterator[Awaits]:
        events = self.row.events
        batched = [name for name in events if events[name].get("type") == "test.batched"]
        if not batched:
            self._send()
            return

        def unfanned() -> str:
            return self._difference(self.row.name(batched[-1]), {"state": "pending"})

        # An idle engine would not wait for a batch to fill.
        with self._database.paused("test.batches"):
            self._send()
            yield from self._until(unfanned)

    def _send(self) -> None:
        """Enqueues the row's jobs and records its events, in one transaction."""
        with self._database.connection.transaction():
            for short_name, fields in self.row.jobs.items():
                name, options = self.row.name(short_name), {"kind": "test.job", **fields}
                key = options.pop("idempotency_key", None)

                payload = self._take_payload(name, options)
                self._database.enqueue(payload, options.pop("value", "null"), options)
                if key:
                    self._database.set_idempotency_key(name, key)

            for short_name, fields in self.row.events.items():
                name = self.row.name(short_name)
                options = {"type": "test.single", "subject": name, **fields}

                payload = self._take_payload(name, options)
                self._database.record(payload, options.pop("value", "null"), options)

    def _take_payload(self, name: str, options: Fields) -> Fields:
        """Removes the fields that make the payload from the options of a job or event."""
        does = self.row.script(options.pop("does", []))
        batch_does = self.row.script(options.pop("batch_does", []))
        is_malformed = options.pop("malformed", False)
        return {"name": name, "does": 7 if is_malformed else does, "batch_does": batch_does}

    def _follow(self, line: Fields) -> Iterator[Awaits]:
        worker = self._worker

        match line:
            case {"see": name, **expected} if expected:
                yield from self._until(
                    lambda: self._difference(self.row.name(name), expected),
                    needs_worker=not self.row.alone,
                )
            case {"time": "a day passes"}:
                yield Awaits.NEXT_DAY
            case {"release": name}:
                worker.release(self.row.name(name))
            case {"signal": name, "data": data, **options}:
                self._database.signal(self.row.name(name), data, **options)
            case {"cancel": name}:
                self._database.cancel(self.row.name(name))
            case {"retry": name}:
                self._database.retry(self.row.name(name))
            case {"replay": name}:
                self._database.replay(self.row.name(name))
            case {"worker": "gets SIGTERM"}:
                worker.send(signal.SIGTERM)
            case {"worker": "gets SIGINT and SIGTERM"}:
                worker.send(signal.SIGINT, signal.SIGTERM)
            case {"worker": "is killed"}:
                worker.kill()
            case {"worker": "exits", **expected}:
                yield from self._until(lambda: "" if worker.has_ended() else "it has not exited")
                if expected and worker.exit_code() != expected["code"]:
                    raise RowError(f"expected code {expected['code']}, saw {worker.exit_code()}")
            case {"worker": "starts"}:
                yield from self.provide_worker()
            case _:
                raise ValueError(f"row {self.row.number} has an unknown line in `then`: {line}")

    def _until(self, problem: Callable[[], str], *, needs_worker: bool = False) -> Iterator[Awaits]:
        """Polls until `problem` returns nothing."""
        deadline = time.monotonic() + self._patience

        while text := problem():
            if needs_worker and self._worker.has_ended():
                raise RowError(
                    f"the worker has exited with code {self._worker.exit_code()}\n{text}"
                )
            if time.monotonic() > deadline:
                raise RowError(text)
            yield Awaits.CONDITION

    def _difference(self, name: str, expected: Fields) -> str:
        """Describes how a job or event differs from what is expected, if it does."""
        seen = self._look(name, expected)
        keys = self._keys.copy()

        lines = [
            f"  {field}: expected {shown(expected[field])}\n  {field}: saw      {shown(value)}"
            for field, value in seen.items()
            if not matches(field, expected[field], value, keys)
        ]
        if not lines:
            self._keys = keys
            return ""

        return "\n".join([f"{name} differs", *lines])

    def _look(self, name: str, expected: Fields) -> Fields:
        """Reads the status first. A handler reports before it ends, so no report is then missed."""
        needs_status = any(field in (*STORED, "output_matches") for field in expected)
        status = self._database.status(name) if needs_status else {}

        def look_at(field: str) -> Any:
            if field in REPORTED:
                return self._worker.reports(name, field)
            if field in STORED:
                return status.get(field)
            if field == "output_matches":
                return status.get("output")
            if field == "due_in_hours":
                return self._database.due_in_hours(name)
            if field == "has_dropped_output":
                return self._database.has_dropped_output(name)
            if field == "written":
                return self._database.written(name)
            raise ValueError(f"row {self.row.number} expects the unknown field `{field}`")

        return {field: look_at(field) for field in expected}


def shown(value: object) -> str:
    return json.dumps(value, ensure_ascii=False)[:1000]
