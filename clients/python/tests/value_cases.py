"""Generates types, and values of them, and compares values more strictly than `==`."""

import dataclasses
import operator
from collections.abc import Callable
from datetime import UTC, date, datetime, time, timedelta, timezone
from decimal import Decimal
from enum import Enum, IntEnum
from functools import reduce
from types import GenericAlias, NoneType
from typing import Any, NamedTuple, get_args
from uuid import UUID

import pydantic
import typing_extensions
from hypothesis import strategies as st
from pydantic import AliasChoices, AliasPath, Field


class Size(Enum):
    SMALL = "s"
    LARGE = "2027-01-02"


class Level(IntEnum):
    LOW = 1
    HIGH = 2


class Shape(NamedTuple):
    model: Any
    values: st.SearchStrategy[Any]
    may_be_refused: bool = False

    def __repr__(self) -> str:
        return repr(self.model)


class Case(NamedTuple):
    shape: Shape
    value: Any


TEXTS = st.text(st.characters(codec="utf-8", exclude_characters="\0"), max_size=6) | (
    st.sampled_from(["1", "null", "1e+16", '"1e+16', "\\", "2027-01-02", "s"])
)
FLOATS = st.floats(allow_nan=False, allow_infinity=False) | st.sampled_from([1e16, -1.5e300, 2.0])
ZONES = st.sampled_from([None, UTC, timezone(timedelta(hours=-5, minutes=-30))])
PLAIN_JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | FLOATS | TEXTS,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(TEXTS, inner, max_size=3),
    max_leaves=6,
)
SCALARS = [
    Shape(datetime, st.datetimes(timezones=ZONES)),
    Shape(date, st.dates()),
    Shape(float, FLOATS),
    Shape(int, st.integers()),
    Shape(str, TEXTS),
    Shape(bool, st.booleans()),
    Shape(Decimal, st.decimals(-(10**30), 10**30, places=2) | st.integers().map(Decimal)),
    Shape(UUID, st.uuids()),
    Shape(time, st.times(timezones=ZONES)),
    Shape(timedelta, st.timedeltas(timedelta(days=-9999), timedelta(days=9999))),
    Shape(Size, st.sampled_from(Size)),
    Shape(Level, st.sampled_from(Level)),
]
ODD = [
    Shape(Any, PLAIN_JSON),
    Shape(float, st.floats() | st.just(float("nan")), may_be_refused=True),
    Shape(str, st.sampled_from(["a\0", "\ud800", "\ud83d\ude00"]), may_be_refused=True),
    Shape(timedelta, st.timedeltas(), may_be_refused=True),
    Shape(
        dict[int | str, int],
        st.dictionaries(st.sampled_from([1, "1", 2, "a"]), st.integers()),
        may_be_refused=True,
    ),
]
# Each gives the options of a pydantic field with this name.
ALIASES: list[Callable[[str], dict[str, Any]]] = [
    lambda name: {},
    lambda name: {"alias": f"{name}-both"},
    lambda name: {"serialization_alias": name.upper()},
    lambda name: {"validation_alias": f"{name}-in"},
    lambda name: {"validation_alias": AliasPath(f"{name}-path", 1, "deep")},
    lambda name: {"validation_alias": AliasChoices("-" + name, name), "alias": name.upper()},
]


def list_of(item: Shape) -> Shape:
    return Shape(GenericAlias(list, item.model), st.lists(item.values, max_size=3), item[2])


def set_of(item: Shape) -> Shape:
    return Shape(GenericAlias(frozenset, item.model), st.frozensets(item.values, max_size=3))


def dict_of(key: Shape, item: Shape) -> Shape:
    values = st.dictionaries(key.values, item.values, max_size=3)
    return Shape(GenericAlias(dict, (key.model, item.model)), values, item.may_be_refused)


def tuple_of(items: list[Shape]) -> Shape:
    model = GenericAlias(tuple, tuple(each.model for each in items))
    return Shape(model, st.tuples(*(each.values for each in items)), any_refused(items))


def optional(item: Shape) -> Shape:
    return Shape(item.model | NoneType, st.none() | item.values, item.may_be_refused)


def has_any(model: Any) -> bool:
    return model is Any or any(map(has_any, get_args(model)))


def union_of(items: list[Shape]) -> Shape:
    """Leaves out members with `Any`, which would take the others' values as plain JSON."""
    typed = [each for each in items if not has_any(each.model)] or SCALARS[:2]
    model = reduce(operator.or_, (each.model for each in typed))
    return Shape(model, st.one_of([each.values for each in typed]), may_be_refused=True)


def any_refused(items: list[Shape]) -> bool:
    return any(each.may_be_refused for each in items)


def record_of(model: Any, build: Callable[..., object], fields: list[Shape]) -> Shape:
    values = {name: each.values for name, each in zip("abc", fields, strict=False)}
    built = st.fixed_dictionaries(values).map(lambda given: build(**given))
    return Shape(model, built, any_refused(fields))


def annotations(fields: list[Shape]) -> dict[str, Any]:
    return {name: each.model for name, each in zip("abc", fields, strict=False)}


def dataclass_of(fields: list[Shape]) -> Shape:
    model = dataclasses.make_dataclass("Data", annotations(fields).items())
    return record_of(model, model, fields)


def typed_dict_of(fields: list[Shape]) -> Shape:
    define: Any = typing_extensions.TypedDict
    return record_of(define("Typed", annotations(fields)), dict, fields)


def pydantic_of(fields: list[Shape], aliases: list[Any], extra: Any, by_name: bool) -> Shape:
    """Each field has a default, which would hide that its value was lost."""
    definitions: dict[str, Any] = {
        name: (model, Field(default=None, **alias(name)))
        for (name, model), alias in zip(annotations(fields).items(), aliases, strict=False)
    }
    config = pydantic.ConfigDict(extra=extra, populate_by_name=by_name)
    computed: Any = {"total": pydantic.computed_field(return_type=int)(property(lambda _: 1))}
    model = pydantic.create_model(
        "Model", __config__=config, __validators__=computed, **definitions
    )

    def build(**values: object) -> object:
        built = model.model_construct()
        vars(built).update(values)
        return built

    return record_of(model, build, fields)


def larger(shapes: st.SearchStrategy[Shape]) -> st.SearchStrategy[Shape]:
    several = st.lists(shapes, min_size=1, max_size=3)
    aliases = st.lists(st.sampled_from(ALIASES), min_size=3, max_size=3)
    extras = st.sampled_from(["ignore", "forbid", "allow"])
    return st.one_of(
        st.builds(pydantic_of, several, aliases, extras, st.booleans()),
        st.builds(union_of, st.lists(shapes, min_size=2, max_size=3)),
        st.builds(dataclass_of, several),
        st.builds(typed_dict_of, several),
        st.builds(list_of, shapes),
        st.builds(tuple_of, several),
        st.builds(optional, shapes),
        st.builds(dict_of, st.sampled_from(SCALARS[3:5]), shapes),
    )


SIMPLE = st.sampled_from([*SCALARS, *ODD, *map(set_of, SCALARS[:5])])
NESTED = larger(SIMPLE)
CASES = st.one_of(NESTED, larger(SIMPLE | NESTED), SIMPLE).flatmap(
    lambda shape: st.builds(Case, st.just(shape), shape.values.filter(lambda v: v is not None))
)


def is_same(sent: Any, arrived: Any) -> bool:
    if type(sent) is not type(arrived):
        # Another member of a union may stand in if it is an equal whole number.
        is_whole = isinstance(sent, int | Decimal) and type(arrived) in (int, Level)
        return is_whole and not isinstance(sent, bool) and sent == arrived
    if dataclasses.is_dataclass(sent) or isinstance(sent, pydantic.BaseModel):
        extras = [getattr(each, "model_extra", None) or {} for each in (sent, arrived)]
        return is_same(vars(sent), vars(arrived)) and is_same(*extras)
    if isinstance(sent, dict):
        return sent.keys() == arrived.keys() and all(is_same(sent[k], arrived[k]) for k in sent)
    if isinstance(sent, list | tuple):
        return len(sent) == len(arrived) and all(map(is_same, sent, arrived, strict=True))
    return bool(sent == arrived)
