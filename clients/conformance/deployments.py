"""Changes the code of generated programs while their jobs are on the way.

No finished effect may happen again, and no stored answer may be ignored, or else the job is held. A
rehearsal must name exactly the jobs that the deployment then holds or strands.
"""

import contextlib
import json
import re
import signal
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator

import leftovers
import table
from changes import Change, Part, at_every_point
from database import Database
from leftovers import Leftover
from play import RowError
from process import Worker

POLL_SECONDS = 0.05
KEY = re.compile(r"[0-9a-f-]{36}")


class Deployments:
    def __init__(self, database: Database, worker: Worker, patience: float, language: str) -> None:
        self._database, self._worker, self._patience = database, worker, patience
        self._leftovers = leftovers.for_language(language)
        self._failed: set[str] = set()

    def run(self, rounds: Iterable[range]) -> int:
        """Changes the programs of these seeds at each point, and returns how many trials failed."""
        for seeds in rounds:
            left = self._leftovers if seeds.start == 0 else []
            self._play_silent(at_every_point(seeds, is_declared=False), left)
            self._play_declared(at_every_point(seeds, is_declared=True))

        self._play_continued_rollback()
        return len(self._failed)

    def _play_silent(self, changes: list[Change], left: list[Leftover]) -> None:
        """The new code keeps its version and says nothing. The old code then comes back."""
        if left:
            self._database.declare(leftovers.OLDER_APP)
        self._run_to_points(changes)

        with self._leaving(left):
            affected = self._rehearse(changes, "new", version=1)
        runs = {change: self._runs(change) for change in changes}

        self._deploy(changes, version=1)
        asleep = {change.name for change in changes if change.is_stranded()}
        self._wait_for_holds(changes, asleep)

        held, unfinished = self._database.held(), self._unfinished(changes)
        for change in changes:
            is_predicted = self._database.id_of(change.name) in affected
            self._expect(change, "predicted", is_predicted, change.name in unfinished)
            self._expect(change, "held", change.name in held, change.differs())
            self._expect(change, "asleep", self._runs(change) == runs[change], change.is_stranded())
            rest = [] if change.stops() else change.new
            self._expect(change, "effects", self._effects(change), change.effects(rest))
        self._check_leftovers(left, affected)

        self._restart("old", version=1)
        for change in filter(Change.is_stranded, changes):
            self._end_wait(change, change.old)
        self._finish(changes)
        for change in filter(Change.stops, changes):
            self._expect(change, "mended", self._effects(change), change.effects(change.old))

    def _play_declared(self, changes: list[Change]) -> None:
        """Version 2 says what it changes. It is rolled back, and deployed again."""
        self._run_to_points(changes)
        affected = self._rehearse(changes, "new", version=2)

        self._deploy(changes, version=2)
        self._wait(
            "jobs do not go on", lambda: all(self._waits_in(each) == "last" for each in changes)
        )
        runs = {change: self._runs(change) for change in changes}
        too_new = self._rehearse(changes, "old", version=1)
        # They are all one finding, which names five.
        named = [each for each in changes if self._database.id_of(each.name) in too_new]

        self._restart("old", version=1)
        for _ in range(5):
            self._database.pass_a_day()
        names = {change.name for change in changes}
        self._wait("jobs are not held after a rollback", lambda: self._database.held() >= names)
        for change in changes:
            is_predicted = self._database.id_of(change.name) in affected
            self._expect(change, "predicted", is_predicted, wanted=False)
            self._expect(change, "named for the rollback", len(named), min(5, len(changes)))
            self._expect(change, "runs", self._runs(change), runs[change])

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
                for event in sorted(change.early_events()):
                    self._database.signal(change.name, *event)

        def is_at_point(change: Change) -> bool:
            if change.open:
                return str(self._waits_in(change)).endswith(change.open.name)
            return self._database.due_in_hours(change.name) == 1

        self._wait("jobs do not reach their points", lambda: all(map(is_at_point, changes)))
        self._wait("jobs do not rest", lambda: self._database.rests(but=[]))

    @contextlib.contextmanager
    def _leaving(self, left: list[Leftover]) -> Iterator[None]:
        """Sends work that the running worker does not take. The caller stops that worker."""
        with contextlib.ExitStack() as pauses:
            for subscription in ("test.deliveries", "test.batches") if left else ():
                pauses.enter_context(self._database.paused(subscription))

            for each in left:
                each.send(self._database)
            waiting = dict.fromkeys(left, ("pending", 0))
            self._wait("events get no deliveries", lambda: self._ends(left) == waiting)
            yield

    def _check_leftovers(self, left: list[Leftover], affected: set[int]) -> None:
        """Compares the rehearsal with the deployment, and cancels what that has stranded."""
        ends = {each: each.end() for each in left}
        self._wait("jobs without steps do not run", lambda: self._ends(left) == ends)

        for each, (state, _) in ends.items():
            is_stranded = state != "completed"
            if (self._database.id_of(each.name) in affected) != is_stranded:
                self._failed.add(each.name)
                print(f"FAILED {each.name}: is {state}, but the rehearsal said otherwise")
            if is_stranded:
                self._database.cancel(each.name)

    def _ends(self, left: list[Leftover]) -> dict[Leftover, tuple[str, int]]:
        self._database.forget_deliveries()
        statuses = {each: self._database.status(each.name) for each in left}
        return {each: (seen["state"], seen.get("attempt", 0)) for each, seen in statuses.items()}

    def _rehearse(self, changes: list[Change], code: str, version: int) -> set[int]:
        """Returns the ids of the jobs that the rehearsal names."""
        self._stop()
        before = self._database.records(), list(map(self._effects, changes))

        self._worker.start(grace_ms=1, released=[code, "rehearse"], version=version)
        self._wait("the rehearsal does not end", self._worker.has_ended)
        if not (reports := self._worker.reports("", "affected")):
            raise RowError("the rehearsal has no report")
        if before != (self._database.records(), list(map(self._effects, changes))):
            raise RowError("the rehearsal has run a step, or changed a job")

        return set(reports.pop())

    def _deploy(self, changes: list[Change], version: int) -> None:
        self._database.pass_a_day()
        # The events that should wake nobody come first, so they have passed when the others have.
        for change in sorted(changes, key=Change.is_stranded, reverse=True):
            self._end_wait(change, change.new)
        self._restart("new", version=version)

    def _end_wait(self, change: Change, code: list[Part]) -> None:
        if event := change.awaited_event(code):
            self._database.signal(change.name, *event)

    def _wait_for_holds(self, changes: list[Change], asleep: set[str]) -> None:
        """Waits until each job has ended, is asleep, or has finished the run that made it held.

        Held jobs are checked again after ten seconds, so on a busy machine they never all rest.
        """
        stopped: set[str] = set()

        def have_stopped() -> bool:
            unfinished, held = self._unfinished(changes), self._database.held()
            active = {name for name, _ in self._database.active()}
            stopped.update(held - active)
            return unfinished <= asleep | stopped and active <= stopped

        self._wait("jobs neither end nor stop", have_stopped)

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
                held, unfinished = sorted(self._database.held()), self._database.unfinished()
                active = self._database.active()
                raise RowError(f"{problem}; {held=}; {unfinished=}; {active=}")
            time.sleep(POLL_SECONDS)

    def _unfinished(self, changes: list[Change]) -> set[str]:
        return {change.name for change in changes}.intersection(self._database.unfinished())

    def _runs(self, change: Change) -> int:
        return len(self._worker.reports(change.name, "runs"))

    def _waits_in(self, change: Change) -> object:
        return self._database.status(change.name)["waits_in"]

    def _effects(self, change: Change) -> Counter[str]:
        own = self._worker.reports(change.name, "effects")
        effects = Counter(effect for effect in own if not KEY.fullmatch(effect))
        for child in change.children():
            effects.update(child for _ in self._worker.reports(child, "effects"))
        return effects

    def _expect(self, change: Change, what: str, seen: object, wanted: object) -> None:
        if seen != wanted:
            self._failed.add(change.name)
            print(f"FAILED {change.name}: {what}: expected {wanted}, saw {seen}")
            print(f"  {json.dumps(change.does())}")
