"""Generates a program, a change to it, and the point at which a job meets the new code.

The gate `old` or `new` chooses the code, so one payload has both. A rollback is a change too: it
removes what a deployment adds. While the gate `paused` is open, a job stops at its point.
"""

import json
from collections import Counter
from dataclasses import dataclass, replace
from random import Random

from table import Fields

NEVER_HOURS = 8000
KINDS = ["step", "step", "pair", "wait", "child"]
CHANGES = ["add", "remove", "rename", "reorder"]
# Changes that keep the names of a part, and the kind of part that each needs.
EDITS = {
    "move": "wait",
    "type": "wait",
    "filter": "wait",
    "timeout": "wait",
    "branch": "race",
    "arguments": "child",
}
WAITS = ("wait", "race")


@dataclass(frozen=True)
class Part:
    """A step, two steps side by side, a wait, a race of waits, or a child."""

    kind: str
    identity: str
    """Its first name, which a rename keeps."""
    name: str
    edit: str = ""
    """How it differs from the old part of that name."""

    @property
    def steps(self) -> list[str]:
        return [self.name, f"beside {self.identity}"] if self.kind == "pair" else [self.name]

    @property
    def event(self) -> tuple[str, str]:
        """The data and type of an event that ends it, and if possible not the old part."""
        has_other_data = self.edit in ("filter", "branch")
        data = json.dumps(f"{self.identity} edited" if has_other_data else self.identity)
        return data, "test.card.declined" if self.edit == "type" else "test.signal"


class Change:
    """The job `name`, which has got as far as the part `point` when its code changes."""

    def __init__(self, name: str, seed: int, way: str, point: int, *, is_declared: bool) -> None:
        self.name, self.way, self.point, self.is_declared = name, way, point, is_declared
        random = Random(seed)

        def part(number: int) -> Part:
            identity = f"{name} part {number}"
            return Part(random.choice(KINDS), identity, identity)

        self.old = [part(number) for number in range(2 if way in EDITS else random.choice([3, 4]))]
        index = 1 if way == "move" else random.randrange(len(self.old) - (way == "reorder"))
        if way in EDITS:
            self.old[index] = replace(self.old[index], kind=EDITS[way])

        self.new = self.old.copy()
        self.changed = self.old[index]

        match way:
            case "add":
                self.changed = part(len(self.old))
                self.new.insert(index, self.changed)
            case "remove":
                del self.new[index]
            case "rename":
                self.new[index] = replace(self.changed, name=f"{self.changed.name} renamed")
            case "reorder":
                self.new[index : index + 2] = self.old[index + 1], self.changed
            case "move":
                self.new.reverse()
            case _:
                self.changed = self.new[index] = replace(self.changed, edit=way)

        stop = self.old[point] if point < len(self.old) else None
        self.open = stop if stop and stop.kind in (*WAITS, "child") else None
        """The wait, race or child in which the job stops. At any other point it snoozes."""

    def does(self) -> list[Fields]:
        old = [self._action(part) for part in self.old]
        if not self.open:
            old.insert(self.point, {"when": "paused", "does": [{"snooze_hours": 1}]})

        # A declared change ends in a sleep, where a rollback meets the job.
        last = [{"sleep": "last", "hours": 100}] * self.is_declared
        new = self._declared() if self.is_declared else list(map(self._action, self.new))
        return [
            {"step": "first"},
            {"when": "old", "does": old},
            {"when": "new", "does": new},
            *last,
        ]

    def _declared(self) -> list[Fields]:
        """Returns the new code as the manual says to write it."""
        actions = list(map(self._action, self.new))
        former = self.changed.name

        match self.way:
            case "rename":
                rename = {"rename_step": former, "to": f"{former} renamed"}
                return [{"begun_by": 1, "does": [rename]}, *actions]
            case "remove":
                return [*({"drop_step": step} for step in self.changed.steps), *actions]
            case _:
                older = list(map(self._action, self.old))
                return [{"begun_by": 1, "does": older}, {"begun_by": 2, "does": actions}]

    def _action(self, part: Part) -> Fields:
        identity, name = part.identity, part.name

        match part.kind:
            case "wait":
                data, type = part.event
                hours = NEVER_HOURS - (part.edit == "timeout")
                return {
                    "wait": name,
                    "hours": hours,
                    "types": [type],
                    "filter": f"$.data == {data}",
                }
            case "race":
                waits = [Part("wait", identity, f"first of {name}")]
                if part.edit:
                    waits.append(Part("wait", identity, f"second of {name}", "filter"))
                branches = [{"name": wait.name, "does": [self._action(wait)]} for wait in waits]
                return {"race": name, "branches": branches}
            case "child":
                rest = [{"sleep": "rest", "hours": 1}] * self._is_open(part)
                more = [{"pause_ms": 0}] * bool(part.edit)
                return {
                    "call": name,
                    "child": {"name": identity, "does": [{"step": "work"}, *rest, *more]},
                }
            case "pair":
                lagging = {"sequence": [{"pause_ms": 20}, {"step": part.steps[1]}]}
                return {"together": [lagging, self._action(replace(part, kind="step"))]}
            case _:
                return {"sequence": [{"step_key": name}, {"step": name}]}

    def early_events(self) -> set[tuple[str, str]]:
        """Returns the events that are there from the start: those of all waits but the open one."""
        waits = (part for part in [*self.old, self.changed] if part.kind in WAITS)
        return {part.event for part in waits if not self._is_open(part)}

    def awaited_event(self, code: list[Part]) -> tuple[str, str] | None:
        """Returns the event with which this code expects the open wait to end."""
        if not self.open or self.open.kind not in WAITS:
            return None
        return next(filter(self._is_open, code), self.open).event

    def _is_open(self, part: Part) -> bool:
        return self.open is not None and self.open.identity == part.identity

    def children(self) -> set[str]:
        return {part.identity for part in [*self.old, self.changed] if part.kind == "child"}

    def reached(self) -> list[Part]:
        """Returns the parts that the old code has begun."""
        return self.old[: self.point + bool(self.open)]

    def differs(self) -> bool:
        """Whether the new code would skip something that is stored, or ask for another child."""
        stored = {step for part in self.reached() for step in part.steps}
        unasked = stored.copy()

        for part in self.new:
            if part.edit == "arguments" and part.name in stored:
                return True
            unasked -= set(part.steps)
            if not stored.issuperset(part.steps):
                break
        return bool(unasked) and not self.is_declared

    def is_stranded(self) -> bool:
        """Whether the job sleeps through the event that the new code waits for."""
        return self.awaited_event(self.new) != self.awaited_event(self.old)

    def stops(self) -> bool:
        return self.differs() or self.is_stranded()

    def effects(self, rest: list[Part]) -> Counter[str]:
        """Returns the effects of a job that goes on with these parts. Each comes once."""
        first_names = {part.identity: part for part in [*rest, *self.reached()]}
        effects = Counter(["first"])

        for part in first_names.values():
            if part.kind == "child":
                effects[part.identity] = 1
            elif part.kind not in WAITS:
                effects.update(part.steps)
        return effects

    def rest_after_change(self) -> list[Part]:
        keeps_old_way = self.is_declared and self.way in ("add", "reorder")
        return self.old if keeps_old_way else self.new


def at_every_point(seeds: range, *, is_declared: bool) -> list[Change]:
    """Changes the program of each seed. Unless that is declared, each edit gets a program too."""
    prefix = "declared" if is_declared else "silent"
    ways = [(seed, CHANGES[seed % len(CHANGES)]) for seed in seeds]
    if not is_declared:
        ways += enumerate(EDITS, start=seeds.start)

    return [
        Change(f"{prefix} {way} {seed} at {point}", seed, way, point, is_declared=is_declared)
        for seed, way in ways
        for point in range(len(Change("", seed, way, 0, is_declared=False).old) + 1)
    ]
