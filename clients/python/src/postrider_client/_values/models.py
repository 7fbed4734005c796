"""Builds dataclasses, pydantic models and their usual field types from JSON.

Unknown keys are ignored, so that a newer producer can add fields.
"""

import contextlib
import dataclasses
import json
from collections import abc
from collections.abc import Callable
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from types import NoneType, UnionType
from typing import Any, Literal, TypeVar, Union, get_args, get_origin
from uuid import UUID

from .._base.errors import InvalidError, invalid
from .annotations import (
    field_types,
    first_parameter_type,
    has_fields,
    is_alias,
    is_required,
    members,
    type_variables,
    unwrapped,
)
from .json import Codec, loads
from .pydantic import readable

Parser = Callable[[Any, str], Any]
"""Takes a JSON value and the name of its place."""

NUMBERS = (int, float, Decimal)
# For each type: the types of JSON that it is read from, and how.
SCALARS: dict[object, tuple[tuple[type, ...], Callable[[Any], object]]] = {
    NoneType: ((NoneType,), lambda _: None),
    bool: ((bool,), bool),
    int: ((int,), int),
    str: ((str,), str),
    float: (NUMBERS, float),
    Decimal: ((*NUMBERS, str), lambda value: Decimal(str(value))),
    UUID: ((str,), UUID),
    datetime: ((str,), datetime.fromisoformat),
    date: ((str,), date.fromisoformat),
    time: ((str,), time.fromisoformat),
    timedelta: (NUMBERS, lambda value: timedelta(seconds=float(value))),
}
COLLECTIONS: dict[object, Callable[[Any], object]] = {
    **dict.fromkeys([list, abc.Sequence, abc.Collection, abc.Iterable], list),
    **dict.fromkeys([set, abc.Set], set),
    frozenset: frozenset,
    tuple: tuple,
}


def unchanged(value: Any, _: str) -> Any:
    return value


def mismatch(place: str, expected: object) -> InvalidError:
    name = expected if isinstance(expected, str) else getattr(expected, "__name__", expected)
    return invalid(place, f"must be {name}")


@dataclasses.dataclass(frozen=True, slots=True)
class TypedParser:
    """A parser, and the type that it reads."""

    model: Any
    parse: Parser

    def __call__(self, value: Any, place: str) -> Any:
        return self.parse(value, place)


def annotated_parser(handler: Callable[..., object]) -> Parser:
    """Returns the parser for the `T` of a handler that takes a `Job[T]` or `Delivery[T]`."""
    arguments = get_args(first_parameter_type(handler))
    parse = parser(*arguments) if len(arguments) == 1 else unchanged
    if parse is unchanged or NoneType not in members(*arguments):
        return parse

    def parse_optional(value: Any, place: str) -> Any:
        """A job without arguments has `{}`, which is None unless it fits another type."""
        try:
            return parse(value, place)
        except InvalidError:
            if value != {}:
                raise
            return None

    return TypedParser(arguments[0], parse_optional)


def annotated_class(handler: Callable[..., object]) -> type | None:
    """Returns a class that JSON lacks, if the `T` of a handler's `Job[T]` has or contains one."""
    try:
        models = list(get_args(first_parameter_type(handler)))
        for model in models:
            origin = get_origin(model) or model
            if isinstance(origin, type) and is_foreign_to_json(origin):
                return origin

            inner = field_types(origin).values() if has_fields(origin) else get_args(model)
            models += [each for each in (unwrapped(model), *inner) if each not in models]
    except Exception:
        # An annotation may name what only a type checker knows.
        return None
    return None


def is_foreign_to_json(model: type) -> bool:
    is_record = dataclasses.is_dataclass(model) or hasattr(model, "model_validate")
    return is_record or issubclass(model, Enum | UUID | date | time | timedelta)


def parser(model: Any) -> Parser:
    """Returns the parser for a type, which is `unchanged` if the type allows any JSON."""
    parse = part_parser(model, {})
    return parse if parse is unchanged else TypedParser(model, parse)


def part_parser(model: Any, known: dict[Any, Parser]) -> Parser:
    """`known` holds the enclosing classes and aliases, and their type variables."""
    if is_alias(model):
        return known.get(model) or alias_parser(model, known)

    model = unwrapped(model)
    origin, arguments = get_origin(model) or model, get_args(model)
    if model in (Any, object) or isinstance(model, TypeVar):
        return known.get(model, unchanged)
    if origin in (Union, UnionType):
        return union_parser([part_parser(each, known) for each in arguments], model)
    if origin is Literal:
        return choice_parser(arguments)
    if origin in SCALARS:
        return scalar_parser(model)
    if isinstance(model, type) and issubclass(model, Enum):
        return choice_parser(tuple(model))

    if hasattr(model, "model_validate"):
        return pydantic_parser(model)
    if has_fields(origin):
        return known.get(model) or class_parser(model, known)

    if origin in (dict, abc.Mapping):
        keys, values = arguments or (Any, Any)
        if not is_key(keys):
            raise invalid("model", f"the keys of {model} must be str or int, as JSON needs")
        return mapping_parser(part_parser(keys, known), part_parser(values, known))
    if origin is tuple and arguments and arguments[-1] is not ...:
        return tuple_parser([part_parser(each, known) for each in arguments])
    if origin in COLLECTIONS:
        item = part_parser(arguments[0] if arguments else Any, known)
        return list_parser(COLLECTIONS[origin], item)

    raise invalid("model", f"cannot read {model} from JSON; use another type, or a pydantic model")


def alias_parser(alias: Any, known: dict[Any, Parser]) -> Parser:
    """An alias may refer to itself, so its parser is known before it is made."""

    def recurse(value: Any, place: str) -> Any:
        return parse(value, place)

    parse = part_parser(unwrapped(alias), known | {alias: recurse})
    return parse


def is_key(model: Any) -> bool:
    return model is Any or not isinstance(model, type) or issubclass(model, str | int)


def scalar_parser(model: Any) -> Parser:
    sources, convert = SCALARS[model]

    def parse(value: Any, place: str) -> Any:
        try:
            if type(value) in sources:
                return convert(value)
        except ValueError, ArithmeticError:
            pass
        raise mismatch(place, "null" if model is NoneType else model)

    return parse


def choice_parser(choices: tuple[Any, ...]) -> Parser:
    values = [choice.value if isinstance(choice, Enum) else choice for choice in choices]

    def parse(value: Any, place: str) -> Any:
        for choice, known in zip(choices, values, strict=True):
            if known == value and isinstance(known, bool) == isinstance(value, bool):
                return choice
        raise mismatch(place, f"one of {values}")

    return parse


def fidelity(result: Any, value: Any) -> int:
    """Says how much of a value the result keeps, to choose among the members of a union."""
    if not isinstance(value, dict):
        return type(result) is type(value)
    if dataclasses.is_dataclass(result):
        return sum(each.name in value for each in dataclasses.fields(result))
    return len(getattr(result, "model_fields_set", result))


def is_written_as(result: Any, value: Any) -> bool:
    """Says whether writing the result gives this JSON again, with the same types of numbers."""
    try:
        again, given = (
            json.dumps(each, sort_keys=True, default=float)
            for each in (loads(Codec(strict=True).dumps(result)), value)
        )
    except TypeError, ValueError:
        return False
    return again == given


def best_reading(results: list[Any], value: Any) -> Any:
    """Chooses among the members of a union that could read a value."""
    scores = [fidelity(result, value) for result in results]
    best = [result for result, score in zip(results, scores, strict=True) if score == max(scores)]
    if len(best) == 1:
        return best[0]

    # A `datetime` reads a date too, but would not have written it.
    return next((result for result in best if is_written_as(result, value)), best[0])


def union_parser(members: list[Parser], model: object) -> Parser:
    def parse(value: Any, place: str) -> Any:
        errors, results = [], []
        for member in members:
            try:
                results.append(member(value, place))
            except InvalidError as error:
                errors.append(error)
        if results:
            return best_reading(results, value) if results[1:] else results[0]
        # A member that failed further inside is the one that was meant.
        raise next((each for each in errors if each.field != place), mismatch(place, str(model)))

    return parse


def pydantic_parser(model: Any) -> Parser:
    def parse(value: Any, place: str) -> Any:
        try:
            return model.model_validate(readable(model, value), strict=False)
        except ValueError as error:
            if not hasattr(error, "errors"):
                raise
            first = error.errors()[0]
        raise invalid(".".join(map(str, [place, *first["loc"]])), first["msg"])

    return parse


def class_parser(alias: Any, known: dict[Any, Parser]) -> Parser:
    """Parses a dataclass or a `TypedDict`, which may be generic."""
    model = get_origin(alias) or alias
    variables = type_variables(alias).items()
    known = known | {variable: part_parser(given, known) for variable, given in variables}

    types = field_types(model)
    if dataclasses.is_dataclass(model):
        own = [each for each in dataclasses.fields(model) if each.init]
        missing = dataclasses.MISSING
        names = [each.name for each in own]
        required = [each.name for each in own if each.default is each.default_factory is missing]
        computed_names = [each.name for each in dataclasses.fields(model) if not each.init]
    else:
        names, computed_names = list(types), []
        required = [name for name in names if is_required(model, name)]

    build: Callable[..., object] = model
    fields: dict[str, Parser] = {}
    computed: dict[str, Parser] = {}

    def parse(value: Any, place: str) -> Any:
        if not isinstance(value, dict):
            raise mismatch(place, "an object")
        for name in required:
            if name not in value:
                raise invalid(f"{place}.{name}", "is missing")

        given = (name for name in fields if name in value)
        result = build(**{name: fields[name](value[name], f"{place}.{name}") for name in given})
        if computed:
            restore(result, computed, value)
        return result

    known[alias] = parse
    fields.update({name: part_parser(types[name], known) for name in names})
    for name in computed_names:
        with contextlib.suppress(InvalidError):  # It may have any type.
            computed[name] = part_parser(types[name], known)
    return parse


def restore(result: object, computed: dict[str, Parser], value: dict[str, Any]) -> None:
    """Gives fields with `init=False` their stored value, where the class has made another."""
    for name in computed.keys() & value.keys():
        if not is_written_as(getattr(result, name, ...), value[name]):
            with contextlib.suppress(InvalidError):
                object.__setattr__(result, name, computed[name](value[name], name))


def mapping_parser(keys: Parser, values: Parser) -> Parser:
    def key(text: str, place: str) -> Any:
        try:
            return keys(text, place)
        except InvalidError:
            # JSON writes a number that is a key as text.
            return keys(int(text) if text.removeprefix("-").isdecimal() else text, place)

    def parse(value: Any, place: str) -> Any:
        if not isinstance(value, dict):
            raise mismatch(place, "an object")
        each = f"{place}.*"
        return {key(name, each): values(item, each) for name, item in value.items()}

    return parse


def tuple_parser(items: list[Parser]) -> Parser:
    def parse(value: Any, place: str) -> Any:
        if not isinstance(value, list) or len(value) != len(items):
            raise mismatch(place, f"an array of {len(items)}")
        return tuple(item(value[n], f"{place}[{n}]") for n, item in enumerate(items))

    return parse


def list_parser(collect: Callable[[Any], object], item: Parser) -> Parser:
    def parse(value: Any, place: str) -> Any:
        if not isinstance(value, list):
            raise mismatch(place, "an array")
        return collect(item(each, f"{place}[{n}]") for n, each in enumerate(value))

    return parse
