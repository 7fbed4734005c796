"""Reads the table of scenarios."""

import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Fields = dict[str, Any]


@dataclass(frozen=True)
class Row:
    number: int
    rule: str
    jobs: dict[str, Fields]
    events: dict[str, Fields]
    then: list[Fields]
    excepted: dict[str, str]
    """Why the rule does not apply, by language."""
    alone: bool = False
    grace_ms: int = 600_000

    def name(self, short_name: str) -> str:
        """Returns the name of a job or event among those of all rows."""
        return f"{self.number}.{short_name}"

    def script(self, actions: list[Fields]) -> list[Fields]:
        """Returns actions as a worker gets them: the field `action` names the first key."""
        return [self._action(action) for action in actions]

    def _action(self, action: Fields) -> Fields:
        prepared: Fields = {"action": next(iter(action))}

        for key, value in action.items():
            if key == "child":
                prepared[key] = self._child(value)
            elif key == "children":
                prepared[key] = [self._child(child) for child in value]
            elif isinstance(value, list) and key != "types":
                prepared[key] = self.script(value)
            elif key in ("enqueue", "record"):
                prepared[key] = self.name(value)
            else:
                prepared[key] = value

        return prepared

    def _child(self, child: Fields) -> Fields:
        return {"name": self.name(child["name"]), "does": self.script(child["does"])}


def load() -> list[Row]:
    table = tomllib.loads(Path(__file__).with_name("scenarios.toml").read_text(encoding="utf-8"))
    rows = []

    for number, fields in enumerate(table["row"], start=1):
        defaults: Fields = {"jobs": {}, "events": {}, "excepted": fields.pop("except", {})}
        rows.append(Row(number=number, **defaults | fields))

    return rows
