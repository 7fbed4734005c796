"""Changes the code of generated programs while their jobs are on the way.

No finished effect may happen again, and no stored answer may be ignored, or else the job is held. A
rehearsal must predict which jobs those are.
"""

import json
import re
import signal
import time
from collections import Counter
from collections.abc import Callable

import table
from changes import Change, at_every_point
from database import Database
from play import RowError
from process import Worker

POLL_SECONDS = 0.05
# Their jobs fit the worker's 50 slots.
ROUND = 8
KEY = re.compile(r"[0-9a-f-]{36}")


class Deployments:
    def __init__(self, database: Database, worker: Worker, patience: float) -> None:
        self._database, self._worker, self._patience = database, worker, patience
        self._failed: set[str] = set()

    def run(self, count: int) -> int:
        """Changes as many programs at each point, and returns how many trials have failed."""
        for first in range(0, count, ROUND):
            seeds = range(first, min(first + ROUND, count))
            self._play_silent(at_every_point(seeds, is_declared=False))
            self._play_declared(at_every_point(seeds, is_declared=True))

        self._play_continued_rollback()
        return len(self._failed)

    def _play_silent(self, changes: list[Change]) -> None:
        """The new code keeps its version and says nothing. The old code then comes back."""
        self._run_to_points(changes)
        predicted = self._rehearse(changes, "new", version=1)

        self._deploy(changes, version=1)
        self._wait(
            "jobs neither end nor stop",
            lambda: not self._unfinished(changes) - self._database.held(),
        )
        held = self._database.held()
        for change in changes:
            self._expect(change, "held", change.name in held, change.differs())
            would_differ = change.differs(still_waits=True)
            self._expect(change, "predicted", change.name in predicted, would_differ)
            rest = [] if change.differs() else change.new
            self._expect(change, "effects", self._effects(change), change.effects(rest))

        self._restart("old", version=1)
        self._finish(changes)
        for change in filter(Change.differs, changes):
            self._expect(change, "mended", self._effects(change), change.effects(change.old))

    def _play_declared(self, changes: list[Change]) -> None:
        """Version 2 says what it changes. It is rolled back, and deployed again."""
        self._run_to_points(changes)
        predicted = self._rehearse(changes, "new", version=2)

        self._deploy(changes, version=2)
        self._wait(
            "jobs do not go on", lambda: all(self._waits_in(each) == "last" for each in changes)
        )
        runs = {change: len(self._worker.reports(change.name, "runs")) for change in changes}
        too_new = self._rehearse(changes, "old", version=1)

        self._restart("old", version=1)
        for _ in range(5):
            self._database.pass_a_day()
        names = {change.name for change in changes}
        self._wait("jobs are not held after a rollback", lambda: self._database.held() >= names)
        for change in changes:
            self._expect(change, "predicted", change.name in predicted, wanted=False)
            self._expect(change, "predicted rollback", change.name in too_new, wanted=True)
            self._expect(
                change, "runs", len(self._worker.reports(change.name, "runs")), runs[change]
            )

        self._restart("new", version=2)
        self._finish(changes)
        for change in changes:
            wanted = change.effects(change.rest_after_change())
            self._expect(change, "effects", self._effects(change), wanted)

            # A renamed step keeps its key, so there is one for each step that reads it.
            parts = {*change.reached(), *change.rest_after_change()}
            readers = {part.identity for part in parts if part.kind in ("step", "pair")}
            keys = set(filter(KEY.fullmatch, self._worker.reports(change.name, "effects")))
            self._expect(change, "keys", len(keys), len(readers))

    def _play_continued_rollback(self) -> None:
        """Version 1 is told to continue after a rollback. It ends the job whose steps it has."""
        charges: dict[str, list[table.Fields]] = {
            "fitting": [{"step": "charge"}],
            "unfitting": [{"when": "new", "does": [{"step": "charge"}]}],
        }
        self._restart("new", version=2)
        for name, charge in charges.items():
            does = [*charge, {"sleep": "rest", "hours": 1}, {"step": "ship"}]
            payload = {"name": name, "does": table.script(does, str)}
            self._database.enqueue(payload, "null", {"kind": "test.job"})
        self._wait("jobs do not sleep", lambda: self._database.rests(but=[]))

        self._restart(version=1)
        self._database.pass_a_day()
        self._wait("jobs are not held", lambda: self._database.held() >= set(charges))

        def has_continued() -> bool:
            has_run = len(self._worker.reports("unfitting", "runs")) > 1
            is_left = self._database.unfinished() == ["unfitting"]
            return has_run and is_left and self._database.rests(but=[])

        self._restart("continue", version=1)
        self._wait("jobs do not continue after a rollback", has_continued)
        self._stop()

        effects = [self._worker.reports(name, "effects") for name in charges]
        if effects != [["charge", "ship"], ["charge"]]:
            raise RowError(f"the effects after a rollback are {effects}")

    def _run_to_points(self, changes: list[Change]) -> None:
        self._restart("old", "paused", version=1)
        with self._database.connection.transaction():
            for change in changes:
                payload = {"name": change.name, "does": table.script(change.does(), str)}
                self._database.enqueue(payload, "null", {"kind": "test.job"})
                for wait in change.waits():
                    if wait != change.open:
                        self._database.signal(change.name, json.dumps(wait.identity))

        def is_at_point(change: Change) -> bool:
            if change.open:
                return self._waits_in(change) == change.open.name
            return self._database.due_in_hours(change.name) == 1

        self._wait("jobs do not reach their points", lambda: all(map(is_at_point, changes)))
        self._wait("jobs do not rest", lambda: self._database.rests(but=[]))

    def _rehearse(self, changes: list[Change], code: str, version: int) -> set[str]:
        """Returns the jobs that the rehearsal names."""
        self._stop()
        before = self._database.records(), list(map(self._effects, changes))

        self._worker.start(grace_ms=1, released=[code, "rehearse"], version=version)
        self._wait("the rehearsal does not end", self._worker.has_ended)
        if not (reports := self._worker.reports("", "affected")):
            raise RowError("the rehearsal has no report")
        if before != (self._database.records(), list(map(self._effects, changes))):
            raise RowError("the rehearsal has run a step, or changed a job")

        affected = reports.pop()
        named = {each.name for each in changes if self._database.id_of(each.name) in affected}
        if code == "old":
            # They are all one finding, which names five.
            return {each.name for each in changes if len(named) == min(5, len(changes))}
        return named

    def _deploy(self, changes: list[Change], version: int) -> None:
        self._database.pass_a_day()
        for change in changes:
            if change.open and change.open.kind == "wait":
                self._database.signal(change.name, json.dumps(change.open.identity))
        self._restart("new", version=version)

    def _finish(self, changes: list[Change]) -> None:
        self._wait("jobs do not end", lambda: not self._database.unfinished())
        for change in changes:
            status = self._database.status(change.name)
            self._expect(change, "end", (status["state"], status["attempt"]), ("completed", 1))
        self._stop()

    def _restart(self, *gates: str, version: int) -> None:
        self._stop()
        self._database.expire_sessions()
        self._worker.start(grace_ms=20_000, released=gates, version=version)
        self._wait("the worker takes no jobs", self._database.has_session)

    def _stop(self) -> None:
        if not self._worker.has_ended():
            self._worker.send(signal.SIGTERM)
            self._wait("the worker does not end", self._worker.has_ended)

    def _wait(self, problem: str, is_done: Callable[[], bool]) -> None:
        deadline = time.monotonic() + self._patience
        while not is_done():
            self._worker.read_reports()
            if time.monotonic() > deadline:
                raise RowError(f"{problem}; held: {sorted(self._database.held())}")
            time.sleep(POLL_SECONDS)

    def _unfinished(self, changes: list[Change]) -> set[str]:
        return {change.name for change in changes}.intersection(self._database.unfinished())

    def _waits_in(self, change: Change) -> object:
        return self._database.status(change.name)["waits_in"]

    def _effects(self, change: Change) -> Counter[str]:
        own = self._worker.reports(change.name, "effects")
        effects = Counter(effect for effect in own if not KEY.fullmatch(effect))
        for child in change.children():
            effects.update(child.identity for _ in self._worker.reports(child.identity, "effects"))
        return effects

    def _expect(self, change: Change, what: str, seen: object, wanted: object) -> None:
        if seen != wanted:
            self._failed.add(change.name)
            print(f"FAILED {change.name}, {change.way}: {what}: expected {wanted}, saw {seen}")
            print(f"  {json.dumps(change.does())}")
