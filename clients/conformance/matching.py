"""Compares what a row expects with what was seen."""

import json
import re
from decimal import Decimal
from typing import Any

UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")

Keys = dict[str, str]
"""The idempotency key that each placeholder of a row, such as `<A>`, stands for."""


def matches(field: str, expected: Any, seen: Any, keys: Keys) -> bool:
    """Compares one field. A placeholder that is new to `keys` is added to it."""
    if expected == "<none>":
        return seen is None
    if seen is None:
        return False

    match field:
        case "runs" | "results" | "failures":
            return len(expected) == len(seen) and all(
                matches(field.removesuffix("s"), one, other, keys)
                for one, other in zip(expected, seen, strict=True)
            )
        case "run" | "failure":
            return all(matches(name, expected[name], seen.get(name), keys) for name in expected)
        case "result":
            return normalized(expected, sort_keys=False) == normalized(seen, sort_keys=False)
        case "value" | "output" | "progress":
            return normalized(expected, sort_keys=True) == normalized(seen, sort_keys=True)
        case "error" | "output_matches":
            return re.search(expected, seen, re.DOTALL) is not None
        case "idempotency_key":
            return is_key(expected, seen, keys)
        case _:
            return bool(expected == seen)


def normalized(text: str, *, sort_keys: bool) -> str:
    """Returns JSON in one spelling, which keeps all digits, and tells integers from fractions."""

    def fraction(number: Decimal) -> list[object]:
        return ["fraction", *number.as_integer_ratio()]

    return json.dumps(json.loads(text, parse_float=Decimal), sort_keys=sort_keys, default=fraction)


def is_key(expected: str, seen: str, keys: Keys) -> bool:
    if not expected.startswith("<"):
        return expected == seen

    if expected not in keys and UUID.fullmatch(seen) and seen not in keys.values():
        keys[expected] = seen
    return keys.get(expected) == seen
