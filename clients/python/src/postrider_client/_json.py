"""JSON that keeps every digit of its numbers."""

import dataclasses
import json
from collections.abc import Callable, Mapping
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID, uuid4

from ._errors import InvalidError

Encode = Callable[[Any], object]


def dumps(value: object, *, encode: Encode | None = None) -> str:
    """Like `json.dumps`, but also writes the usual types of a dataclass or a pydantic model.

    `encode` converts any other value, or raises `TypeError`.
    """
    # `json` cannot write a number verbatim, so a decimal is first written as a marked string.
    marker = ""

    def convert(value: Any) -> object:
        nonlocal marker
        match value:
            case Decimal():
                marker = marker or uuid4().hex
                return f"{marker}{value}" if value.is_finite() else float(value)
            case UUID():
                return str(value)
            case date() | time():
                return value.isoformat()
            case timedelta():
                return value.total_seconds()
            case Enum():
                return value.value
            case Mapping():
                return dict(value)
            case set() | frozenset():
                return sorted(value, key=repr)
            case type():
                pass
            case _ if dataclasses.is_dataclass(value):
                return {each.name: getattr(value, each.name) for each in dataclasses.fields(value)}
            case _ if hasattr(value, "model_dump"):
                return value.model_dump(mode="json", by_alias=True)
        if encode is None:
            name = type(value).__name__
            raise TypeError(f"the type {name} is not supported; convert it, or pass `encode`")
        return encode(value)

    try:
        text = json.dumps(value, default=convert, allow_nan=False)
    except (TypeError, ValueError, RecursionError) as error:
        raise InvalidError(f"cannot write JSON: {error}") from error
    if not marker:
        return text
    first, *marked = text.split(f'"{marker}')
    return first + "".join(part.replace('"', "", 1) for part in marked)


def exact_float(text: str) -> float | Decimal:
    number, exact = float(text), Decimal(text)
    return number if Decimal(repr(number)) == exact else exact


def exact_int(text: str) -> int | Decimal:
    try:
        return int(text)
    except ValueError:  # Python limits the conversion to 4,300 digits.
        return Decimal(text)


def loads(text: str | bytes, *, parse_float: Callable[[str], object] = exact_float) -> Any:
    """Like `json.loads`, but returns a `Decimal` where a `float` would lose digits."""
    return json.loads(text, parse_float=parse_float, parse_int=exact_int)


def copied(value: Any) -> Any:
    """Copies parsed JSON, also if it is nested too deeply for `copy.deepcopy`."""
    root = [value]
    containers: list[Any] = [root]
    for container in containers:
        for key, item in container.items() if isinstance(container, dict) else enumerate(container):
            if isinstance(item, (dict, list)):
                container[key] = item.copy()
                containers.append(container[key])
    return root[0]
