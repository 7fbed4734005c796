"""Builds dataclasses, pydantic models and their usual field types from JSON.

Unknown keys are ignored, so that a newer producer can add fields.
"""

import dataclasses
import inspect
import typing
from collections import abc
from collections.abc import Callable
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from types import NoneType, UnionType
from typing import Any, Literal, TypeVar, Union, get_args, get_origin
from uuid import UUID

from ._errors import InvalidError, invalid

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


def annotated_parser(handler: Callable[..., object]) -> Parser:
    """Returns the parser for the `T` of a handler that takes a `Job[T]` or `Delivery[T]`."""
    try:
        parameter = next(iter(inspect.signature(handler).parameters.values()))
    except (StopIteration, TypeError, ValueError):
        raise invalid("handler", "must be a function that takes the job or delivery") from None
    model = parameter.annotation
    if isinstance(model, str):
        try:
            model = eval(model, getattr(inspect.unwrap(handler), "__globals__", {}))
        except NameError as error:
            raise invalid("handler", f"{error}; define it at module level, above") from None
    return parser(*get_args(model)) if len(get_args(model)) == 1 else unchanged


def parser(model: Any, known: dict[Any, Parser] | None = None) -> Parser:
    """Returns the parser for a type. `known` holds enclosing classes and their type variables."""
    known = {} if known is None else known
    origin, arguments = get_origin(model) or model, get_args(model)
    if model in (Any, object) or isinstance(model, TypeVar):
        return known.get(model, unchanged)
    if origin in (typing.Annotated, typing.Required, typing.NotRequired):
        return parser(arguments[0], known)
    if isinstance(model, typing.NewType):
        return parser(model.__supertype__, known)
    if origin in (Union, UnionType):
        return union_parser([parser(each, known) for each in arguments], model)
    if origin is Literal:
        return choice_parser(arguments)
    if model is None or model in SCALARS:
        return scalar_parser(model or NoneType)
    if isinstance(model, type) and issubclass(model, Enum):
        return choice_parser(tuple(model))
    if hasattr(model, "model_validate"):
        return pydantic_parser(model)
    if dataclasses.is_dataclass(origin) or hasattr(origin, "__required_keys__"):
        return known.get(model) or class_parser(model, known)
    if origin in (dict, abc.Mapping):
        keys, values = arguments or (Any, Any)
        if not is_key(keys):
            raise invalid("model", f"the keys of {model} must be str or int, as JSON needs")
        return mapping_parser(parser(keys, known), parser(values, known))
    if origin is tuple and arguments and arguments[-1] is not ...:
        return tuple_parser([parser(each, known) for each in arguments])
    if origin in COLLECTIONS:
        return list_parser(COLLECTIONS[origin], parser(arguments[0] if arguments else Any, known))
    raise invalid("model", f"cannot read {model} from JSON; use another type, or a pydantic model")


def is_key(model: Any) -> bool:
    return model is Any or not isinstance(model, type) or issubclass(model, str | int)


def scalar_parser(model: Any) -> Parser:
    sources, convert = SCALARS[model]

    def parse(value: Any, place: str) -> Any:
        try:
            if type(value) in sources:
                return convert(value)
        except (ValueError, ArithmeticError):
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


def union_parser(members: list[Parser], model: object) -> Parser:
    def parse(value: Any, place: str) -> Any:
        errors, results = [], []
        for member in members:
            try:
                results.append(member(value, place))
            except InvalidError as error:
                errors.append(error)
        if results:
            return max(results, key=lambda result: fidelity(result, value))
        # A member that failed further inside is the one that was meant.
        raise next((each for each in errors if each.field != place), mismatch(place, str(model)))

    return parse


def pydantic_parser(model: Any) -> Parser:
    def parse(value: Any, place: str) -> Any:
        try:
            return model.model_validate(value, strict=False)
        except ValueError as error:
            if not hasattr(error, "errors"):
                raise
            first = error.errors()[0]
        raise invalid(".".join(map(str, [place, *first["loc"]])), first["msg"])

    return parse


def class_parser(alias: Any, known: dict[Any, Parser]) -> Parser:
    """Parses a dataclass or a `TypedDict`, which may be generic."""
    model = get_origin(alias) or alias
    variables = zip(getattr(model, "__parameters__", ()), get_args(alias), strict=False)
    known = known | {variable: parser(given, known) for variable, given in variables}
    fields: dict[str, Parser] = {}
    try:
        hints = typing.get_type_hints(model, localns={model.__name__: model}, include_extras=True)
    except NameError as error:
        raise invalid("model", f"in {model.__name__}, {error}; define it above") from None
    if dataclasses.is_dataclass(model):
        own = [each for each in dataclasses.fields(model) if each.init]
        hints = {each.name: hints[each.name] for each in own}
        missing = dataclasses.MISSING
        required = [each.name for each in own if each.default is each.default_factory is missing]
    else:
        # Python's own set misses the markers of annotations that are strings.
        marked = {name: get_origin(hint) for name, hint in hints.items()}
        required = [
            name
            for name, marker in marked.items()
            if marker is typing.Required
            or (marker is not typing.NotRequired and name in model.__required_keys__)
        ]
    build: Callable[..., object] = model

    def parse(value: Any, place: str) -> Any:
        if not isinstance(value, dict):
            raise mismatch(place, "an object")
        for name in required:
            if name not in value:
                raise invalid(f"{place}.{name}", "is missing")
        given = (name for name in fields if name in value)
        return build(**{name: fields[name](value[name], f"{place}.{name}") for name in given})

    known[alias] = parse
    fields.update({name: parser(hint, known) for name, hint in hints.items()})
    return parse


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
