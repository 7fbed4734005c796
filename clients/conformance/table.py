"""Reads the table of scenarios."""

import tomllib
from collections.abc import Callable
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
        return script(actions, self.name)


def script(actions: list[Fields], name_of: Callable[[str], str]) -> list[Fields]:
    """Returns actions as a worker gets them: the field `action` names the first key."""

    def child(fields: Fields) -> Fields:
        return {"name": name_of(fields["name"]), "does": script(fields["does"], name_of)}

    def prepared(key: str, value: Any) -> Any:
        match key:
            case "child":
                return child(value)
            case "children":
                return [child(each) for each in value]
            case "branches":
                return [{**each, "does": script(each["does"], name_of)} for each in value]
            case "enqueue" | "record":
                return name_of(value)
        return script(value, name_of) if isinstance(value, list) and key != "types" else value

    return [
        {"action": next(iter(action))} | {key: prepared(key, action[key]) for key in action}
        for action in actions
    ]


def load() -> list[Row]:
    table = tomllib.loads(Path(__file__).with_name("scenarios.toml").read_text(encoding="utf-8"))
    rows = []

    for number, fields in enumerate(table["row"], start=1):
        defaults: Fields = {"jobs": {}, "events": {}, "excepted": fields.pop("except", {})}
        rows.append(Row(number=number, **defaults | fields))

    return rows
