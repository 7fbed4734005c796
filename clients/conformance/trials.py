"""Runs generated programs in a worker: straight through, and with a kill or a stop on their way.

A program must have the same effects either way. Only a step that was cut may happen once more.
"""

import itertools
import json
import signal
import time
from collections import Counter
from collections.abc import Callable, Iterable
from random import Random

import table
from database import Database
from play import RowError
from process import Worker
from programs import EARLY, LATE, Program

POLL_SECONDS = 0.05


class Trials:
    def __init__(self, database: Database, worker: Worker, patience: float) -> None:
        self._database, self._worker, self._patience = database, worker, patience
        self._gates: set[str] = set()

    def run(self, rounds: Iterable[range]) -> int:
        """Runs the programs of these seeds in each way, and returns how many trials have failed."""
        failures = 0
        for seeds in rounds:
            failures += self._play([Program(seed, f"straight{seed}") for seed in seeds])

            for end in (signal.SIGTERM, signal.SIGKILL):
                failures += self._play([stopped(seed, end) for seed in seeds], end)
        return failures

    def _play(self, programs: list[Program], end: signal.Signals | None = None) -> int:
        self._gates = {EARLY}
        self._start_worker()
        self._wait("the worker takes no jobs", self._database.has_session)
        self._send(programs)

        cut: dict[str, set[str]] = {}
        if end:
            holders = [program.holder or "" for program in programs]
            self._drive(programs, lambda: [each for each in holders if not self._is_held(each)])
            self._end_worker(end)

            cut = {program.name: self._unstored(program) for program in programs}
            self._gates.update(holders)
            self._start_worker()

        self._drive(programs, self._database.unfinished)
        self._end_worker(signal.SIGTERM)

        problems = {each: self._problems(each, cut.get(each.name, set())) for each in programs}
        for program in filter(problems.get, programs):
            print(
                f"FAILED {program.name}", *problems[program], json.dumps(program.does), sep="\n  "
            )
        return sum(map(bool, problems.values()))

    def _send(self, programs: list[Program]) -> None:
        with self._database.connection.transaction():
            for program in programs:
                payload = {"name": program.name, "does": table.script(program.does, str)}
                self._database.enqueue(payload, "null", {"kind": "test.job"})
        self._signal(programs, is_late=False)

    def _signal(self, programs: list[Program], *, is_late: bool) -> None:
        with self._database.connection.transaction():
            for each in itertools.chain.from_iterable(program.signals for program in programs):
                if each.is_late == is_late:
                    self._database.signal(each.job, each.data)

    def _drive(self, programs: list[Program], awaited: Callable[[], list[str]]) -> None:
        """Lets time pass and late events come whenever the jobs rest, until none is awaited."""
        deadline, left = 0.0, None
        while names := awaited():
            if names != left:
                deadline, left = time.monotonic() + self._patience, names
            if time.monotonic() > deadline or self._worker.has_ended():
                raise RowError(f"these jobs do not go on: {names}")

            time.sleep(POLL_SECONDS)
            self._worker.read_reports()
            holders = {each.holder for each in programs if each.holder not in self._gates}
            if not self._database.rests(but=[name for name in holders if name]):
                continue

            if not self._database.pass_short_delays() and LATE not in self._gates:
                self._gates.add(LATE)
                self._worker.release(LATE)
                self._signal(programs, is_late=True)

    def _start_worker(self) -> None:
        self._database.expire_sessions()
        self._worker.start(grace_ms=1, released=self._gates)

    def _end_worker(self, end: signal.Signals) -> None:
        self._worker.send(end)
        self._wait("the worker does not end", self._worker.has_ended)

    def _wait(self, problem: str, is_done: Callable[[], bool]) -> None:
        deadline = time.monotonic() + self._patience
        while not is_done():
            self._worker.read_reports()
            if time.monotonic() > deadline:
                raise RowError(problem)
            time.sleep(POLL_SECONDS)

    def _is_held(self, job: str) -> bool:
        return "held" in self._worker.reports(job, "effects")

    def _reported(self, program: Program, field: str) -> list[str]:
        return [each for job in program.jobs for each in self._worker.reports(job, field)]

    def _unstored(self, program: Program) -> set[str]:
        """Returns the steps that have begun, but have no result."""
        return set(self._reported(program, "effects")) - self._database.finished_steps(program.jobs)

    def _problems(self, program: Program, cut: set[str]) -> list[str]:
        expected = program.expected
        effects = Counter(self._reported(program, "effects"))
        problems = []

        for name in (effects | expected.effects).keys() - {"held", "interrupted", "1 of 2 failed"}:
            least = expected.effects[name]
            most = least + (name in expected.optional)
            most += bool(most) and name in cut
            if effects[name] < least or (effects[name] > most and name not in expected.repeatable):
                problems.append(f"{name} happened {effects[name]} times, instead of {least}")

        written = sorted(text for job in program.jobs for text in self._database.written(job))
        status = self._database.status(program.name)
        for field, wanted, seen in [
            ("results", expected.results, set(self._reported(program, "results")) - {"null"}),
            ("winners", expected.winners, set(self._reported(program, "winners"))),
            ("written", sorted(expected.written), written),
            ("state", "completed", status["state"]),
        ]:
            if seen != wanted:
                problems.append(f"{field}: expected {wanted}, saw {seen}; {status['error']}")
        return problems


def stopped(seed: int, end: signal.Signals) -> Program:
    """Returns a program that holds at one of its points, which differs for each kind of end."""
    name = f"{end.name}{seed}"
    return Program(seed, name, stop=Random(name).randrange(Program(seed, name).points))
