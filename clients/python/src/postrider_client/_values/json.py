"""JSON that keeps every digit of its numbers."""

import dataclasses
import functools
import json
import re
from collections.abc import Callable, Iterable, Mapping
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID, uuid4

from .._base.errors import InvalidError, invalid
from .._base.strict import calling_line, log, refuse_if_strict

Encode = Callable[[Any], object]

# `json` cannot write text verbatim, so this string keeps its place. No payload can guess it.
PLACEHOLDER = uuid4().hex
STRING_OR_LARGE_FLOAT = re.compile(r'"(?:[^"\\]|\\.)*+"|(\d(?:\.\d+)?e\+\d+)')
# What `json` makes of a key that is no string. One class for the first character is much faster.
CONVERTED_KEY = re.compile(r'"[-0-9tfn](?:[-+.e0-9]*|rue|alse|ull)": ')
# The group matches NUL and half a surrogate pair.
ESCAPE = re.compile(r"\\(?:ud[89ab]..\\ud[c-f]..|(u0000|ud[89a-f]..)|.)")
# What pydantic writes for a secret.
MASK = "*" * 10
SECRET_ADVICE = "send a reference to it, exclude the field, or give the field a serializer"


@dataclasses.dataclass(frozen=True, slots=True)
class Verbatim:
    """JSON that is already written."""

    text: str


def dumps(value: object, *, encode: Encode | None = None) -> str:
    """Writes a value as JSON, by the rules that the package uses for payloads and results.

    Beyond what `json.dumps` takes, it writes:

    | Value | As |
    |---|---|
    | A dataclass or a pydantic model | An object |
    | `Decimal` | A number with all its digits |
    | `UUID`, `date`, `time`, `datetime` | Its text, in ISO form |
    | `timedelta` | A number of seconds |
    | An enum | Its value |
    | A set | A list |

    Args:
        value: The value to write.
        encode: Converts any other value into one of these, or raises `TypeError`.

    Raises:
        InvalidError: The value has an unsupported type, NaN, an infinity, or two keys with the same
            text. With `POSTRIDER_STRICT=1`, a secret that pydantic would mask is refused too.
    """
    return write(value, encode, None)


def write(value: object, encode: Encode | None, strict: bool | None) -> str:
    verbatim: list[str] = []
    models: list[tuple[Any, object]] = []

    def convert(value: Any) -> object:
        match value:
            case Verbatim():
                verbatim.append(value.text)
                return PLACEHOLDER
            case Decimal():
                if not value.is_finite():
                    return float(value)
                verbatim.append(str(value))
                return PLACEHOLDER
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
                models.append((value, value.model_dump(mode="json", by_alias=True)))
                return models[-1][1]
        if encode is None:
            name = type(value).__name__
            raise TypeError(f"the type {name} is not supported; convert it, or pass `encode`")
        return encode(value)

    try:
        text = json.dumps(value, default=convert, allow_nan=False)
        if CONVERTED_KEY.search(text):
            json.loads(text, object_pairs_hook=refuse_repeated_keys)
    except (TypeError, ValueError, RecursionError) as error:
        raise InvalidError(f"cannot write JSON: {error}") from error

    if models and MASK in text:
        for model, written in models:
            refuse_masked_secrets(model, written, strict)

    if "e+" in text:
        text = STRING_OR_LARGE_FLOAT.sub(without_exponent, text)
    if not verbatim:
        return text

    first, *rest = text.split(f'"{PLACEHOLDER}"')
    return first + "".join(map(str.__add__, verbatim, rest, strict=True))


def refuse_repeated_keys(pairs: list[tuple[str, object]]) -> None:
    if len(dict(pairs)) < len(pairs):
        raise ValueError('two keys of a dictionary are the same text, as 1 and "1" are')


def refuse_masked_secrets(model: Any, written: object, strict: bool | None) -> None:
    """Compares a pydantic model's JSON with its Python form, which still has the secrets."""
    parts = [(type(model).__name__, model.model_dump(by_alias=True), written)]
    for place, value, part in parts:
        if isinstance(value, Mapping) and isinstance(part, dict):
            # Other keys than the model's fields may be data, which errors do not show.
            fields = getattr(type(model), "model_fields", ()) if part is written else ()
            for (key, item), written_item in zip(value.items(), part.values(), strict=False):
                parts.append((f"{place}.{key if key in fields else '*'}", item, written_item))
        elif isinstance(value, Iterable) and isinstance(part, list):
            parts += [(f"{place}.*", *pair) for pair in zip(value, part, strict=False)]
        elif part == MASK and is_secret(value):
            problem = f"this secret would be stored as {MASK}; {SECRET_ADVICE}"
            refuse_if_strict(strict, invalid(place, problem))


def is_secret(value: Any) -> bool:
    """A secret that an earlier version has masked can be sent on."""
    reveal = getattr(value, "get_secret_value", None)
    return reveal is not None and reveal() not in (MASK, MASK.encode())


def without_exponent(match: re.Match[str]) -> str:
    """PostgreSQL turns 1e+16 into an integer, but keeps a written fraction."""
    return f"{Decimal(match[1]):f}.0" if match[1] else match[0]


def exact_float(text: str) -> float | Decimal:
    number = float(text)
    if (shortest := repr(number)) == text:
        return number

    exact = Decimal(text)
    return number if Decimal(shortest) == exact else exact


def exact_int(text: str) -> int | Decimal:
    try:
        return int(text)
    except ValueError:  # Python limits the conversion to 4,300 digits.
        return Decimal(text)


def loads(text: str | bytes, *, parse_float: Callable[[str], object] = exact_float) -> Any:
    """Reads JSON as `json.loads` does, but without losing digits.

    Args:
        text: The JSON, as text or bytes.
        parse_float: Converts the text of a number with a fraction. By default that gives a `float`,
            or a `Decimal` if a `float` would lose digits.

    Raises:
        json.JSONDecodeError: The text is not JSON.
    """
    if not isinstance(text, str):
        text = text.decode(json.detect_encoding(text), "surrogatepass")
    return decoder(parse_float).decode(text)


@dataclasses.dataclass(frozen=True, slots=True)
class Codec:
    """How an app or a recorder writes and reads its values."""

    encode: Encode | None = None
    parse_float: Callable[[str], object] = exact_float
    strict: bool | None = None
    """None leaves it to POSTRIDER_STRICT."""

    def dumps(self, value: object) -> str:
        return write(value, self.encode, self.strict)

    def loads(self, text: str | bytes) -> Any:
        return loads(text, parse_float=self.parse_float)


DEFAULT_CODEC = Codec()


def storable_output(output: object, codec: Codec) -> object:
    """Returns a job's output, or a note if it has text that would abort the transaction."""
    text = codec.dumps(output)
    if any(ESCAPE.findall(text)):
        why = "PostgreSQL cannot store NUL or half a surrogate pair"
        log.warning("%sthe output for `complete` is not stored: %s", calling_line(), why)
        return {"output_not_stored": why}
    return Verbatim(text)


@functools.lru_cache(maxsize=8)
def decoder(parse_float: Callable[[str], object]) -> json.JSONDecoder:
    """Making a decoder takes longer than to read a short text with it."""
    return json.JSONDecoder(parse_float=parse_float, parse_int=exact_int)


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
