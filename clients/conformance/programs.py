"""Generates programs in the language of the scenarios, each with what it must do.

Every step and wait has a name of its own, which is also its result. The branches of a race differ
so much that timing cannot change its winner.
"""

import itertools
import json
from collections import Counter
from dataclasses import dataclass, field, replace
from random import Random

from table import Fields

NEVER_HOURS = 8000
# The gates of conditions. One is open from the start, and one only after a suspension.
EARLY, LATE = "early", "late"


@dataclass
class Expected:
    """What a program and its children must do, if nothing cuts a step."""

    effects: Counter[str] = field(default_factory=Counter)
    repeatable: set[str] = field(default_factory=set)
    """Effects that are not stored, and so may come more often."""
    optional: set[str] = field(default_factory=set)
    """The steps with which a loser of a race begins."""
    results: set[str] = field(default_factory=set)
    winners: set[str] = field(default_factory=set)
    written: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Signal:
    job: str
    data: str
    is_late: bool


@dataclass(frozen=True)
class Place:
    job: str
    depth: int
    is_in_race: bool = False
    """A branch must stay on its own thread, so it has no `together`."""
    is_beside_others: bool = False
    """A step that will be retried ends the run at once, which may cut a step beside it."""


class Program:
    """The job `name`. If it has a `stop`, it holds at that one of its `points`."""

    def __init__(self, seed: int, name: str, stop: int | None = None) -> None:
        self.seed, self.name, self.stop = seed, name, stop
        self.jobs = [name]
        self.signals: list[Signal] = []
        self.expected = Expected()
        self.points = 0
        self.holder: str | None = None
        """The job that reaches the stop."""

        self._random = Random(seed)
        self._numbers = itertools.count()

        # The last sleep makes every program run again with all its results stored.
        place = Place(name, depth=3)
        self.does = [self._compound(place), {"sleep": "rest", "hours": 1}, self._step(place)]

    def _part(self, outer: Place) -> Fields:
        place = replace(outer, depth=self._random.randrange(outer.depth))
        part = self._compound(place) if place.depth else self._simple(place)

        # I/O between steps.
        pause = [{"pause_ms": self._random.choice([1, 20])}] * (self._random.random() < 0.3)
        hold = [] if place.is_beside_others else self._point(place)
        return {"sequence": self._random.choice([[*pause, part, *hold], [part, *pause, *hold]])}

    def _simple(self, place: Place) -> Fields:
        steps = [self._step, self._step, self._nested, self._transaction, self._declined]
        waits = [self._compensated, self._sleep, self._wait, self._wait, self._condition]
        return self._random.choice(steps + waits)(place)

    def _compound(self, place: Place) -> Fields:
        kinds = [self._sequence, self._guarded, self._race, self._race, self._call, self._map]
        return self._random.choice(kinds + [self._together] * (0 if place.is_in_race else 3))(place)

    def _name(self, prefix: str) -> str:
        return f"{prefix}{next(self._numbers)}"

    def _result(self, name: str) -> str:
        self.expected.results.add(result := json.dumps(name))
        return result

    def _point(self, place: Place) -> list[Fields]:
        self.points += 1
        if self.points - 1 != self.stop:
            return []

        self.holder = place.job
        return [{"hold": True}]

    def _step(self, place: Place) -> Fields:
        name = self._name("step")
        self.expected.effects[name] = 1

        options = self._random.choice([{}, {}, {"timeout_ms": 3_600_000}])
        does = [{"pause_ms": self._random.randrange(10)}, *self._point(place)]
        return {"step": name, "result": self._result(name), "does": does, **options}

    def _nested(self, place: Place) -> Fields:
        outer = self._step(place)
        outer["does"].append(self._step(place))
        return outer

    def _transaction(self, place: Place) -> Fields:
        name = self._name("write")
        self.expected.effects[name] = 1
        self.expected.written.append(name)
        if place.is_beside_others:
            # A suspension may end the handler before it commits.
            self.expected.repeatable.add(name)

        step = {"step": name, "result": self._result(name), "does": [{"write": name}]}
        return {"transaction": [step]}

    def _declined(self, place: Place) -> Fields:
        """A plain step fails on every run, and the handler goes on."""
        name = self._name("declined")
        self.expected.effects[name] = 1
        self.expected.repeatable.add(name)
        return {"try": [{"step": name, "does": [{"fail": "no"}]}], "catch": [self._step(place)]}

    def _compensated(self, place: Place) -> Fields:
        name = self._name("failure")
        attempts = 1 if place.is_beside_others else self._random.choice([1, 2])
        self.expected.effects[name] = attempts

        failure: Fields = {"step": name, "max_attempts": attempts, "does": [{"fail": "no"}]}
        if self._random.random() < 0.5:
            failure = self._race_of(place, "fails", failure)
        return {"try": [failure, self._forbidden()], "catch": [self._step(place)]}

    def _sleep(self, _: Place) -> Fields:
        return {"sleep": self._name("sleep"), "hours": self._random.choice([0, 1])}

    def _wait(self, place: Place) -> Fields:
        name = self._name("wait")
        data = self._result(name)
        self.signals.append(Signal(place.job, data, is_late=self._random.random() < 0.7))

        types = self._random.choice([{}, {"types": ["test.card.*", "test.signal"]}])
        return {"wait": name, "hours": NEVER_HOURS, "filter": f"$.data == {data}", **types}

    def _condition(self, place: Place) -> Fields:
        name, gate = self._name("check"), self._random.choice([EARLY, LATE])
        self.expected.effects[name] = 1
        self.expected.repeatable.add(name)
        self.signals.append(Signal(place.job, "null", is_late=True))
        return {
            "wait_until": name,
            "hours": NEVER_HOURS,
            "gate": gate,
            "result": self._result(name),
        }

    def _forbidden(self) -> Fields:
        return {"step": self._name("forbidden")}

    def _sequence(self, place: Place) -> Fields:
        return {"sequence": [self._part(place), self._part(place)]}

    def _guarded(self, place: Place) -> Fields:
        """No suspension may count as a failure."""
        return {"try": [self._sequence(place)], "catch": [self._forbidden()]}

    def _together(self, place: Place) -> Fields:
        inner = replace(place, is_beside_others=True)
        branches = [self._part(inner) for _ in range(self._random.choice([2, 3]))]
        return {"together": branches, "style": self._random.randrange(3)}

    def _race(self, place: Place) -> Fields:
        race = self._race_of(place, "wins", self._sequence(replace(place, is_in_race=True)))
        self.expected.winners.add(f"{race['race']}: wins")
        return race

    def _race_of(self, place: Place, name: str, first: Fields) -> Fields:
        branches = [{"name": name, "does": [first]}]
        for number in range(self._random.choice([1, 2])):
            branches.append({"name": f"loses {number}", "does": self._loser(place)})

        self._random.shuffle(branches)
        return {"race": self._name("race"), "branches": branches}

    def _loser(self, place: Place) -> list[Fields]:
        begun, name = self._name("begun"), self._name("never")
        self.expected.optional.add(begun)
        self.jobs.append(child := f"{place.job}.{name}")

        sleep = {"sleep": name, "hours": NEVER_HOURS}
        endless: list[Fields] = [
            sleep,
            {"wait": name, "hours": NEVER_HOURS, "filter": '$.data == "never"'},
            {"call": name, "child": {"name": child, "does": [sleep]}},
            {"race": f"inner {name}", "branches": [{"name": "only", "does": [sleep]}]},
        ]
        starts: list[Fields] = [{"pause_ms": 5}, {"step": begun, "does": [{"pause_ms": 5}]}]
        return [self._random.choice(starts), self._random.choice(endless), self._forbidden()]

    def _child(self, place: Place) -> Fields:
        name = self._name("child")
        self.jobs.append(job := f"{place.job}.{name}")

        does = [self._part(Place(job, place.depth)), {"output": self._result(name)}]
        return {"name": job, "does": does}

    def _call(self, place: Place) -> Fields:
        return {"call": self._name("call"), "child": self._child(place)}

    def _map(self, place: Place) -> Fields:
        failing = {"name": f"{place.job}.{self._name('child')}", "does": [{"discard": "no"}]}
        self.expected.results.add('"failed"')
        return {"map": self._name("map"), "children": [self._child(place), failing]}
