"""JSON that keeps every digit of its numbers."""

import dataclasses
import json
from collections.abc import Callable, Mapping
from datetime import date
from decimal import Decimal
from typing import Any
from uuid import UUID, uuid4

from ._errors import InvalidError


def dumps(value: object) -> str:
    """Like `json.dumps`, but also writes decimals, UUIDs, dates and dataclasses."""
    # `json` cannot write a number verbatim, so a decimal is first written as a marked string.
    marker = uuid4().hex

    def convert(value: object) -> object:
        if isinstance(value, Decimal):
            return f"{marker}{value}" if value.is_finite() else float(value)
        if isinstance(value, UUID):
            return str(value)
        if isinstance(value, date):
            return value.isoformat()
        if isinstance(value, Mapping):
            return dict(value)
        if dataclasses.is_dataclass(value) and not isinstance(value, type):
            return dataclasses.asdict(value)
        raise TypeError(f"the type {type(value).__name__} is not supported")

    try:
        text = json.dumps(value, default=convert, allow_nan=False)
    except (TypeError, ValueError, RecursionError) as error:
        raise InvalidError(f"cannot write JSON: {error}") from error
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
