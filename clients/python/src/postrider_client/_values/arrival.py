"""Refuses a typed value that its reader would get as something else.

The value is written, read back and compared, part by part. A part that has its declared type must
arrive equal. Any other part is converted on request: a dictionary that is sent for a dataclass, or
a `datetime` where the type is `Any`.
"""

import dataclasses
import functools
from collections import deque
from collections.abc import Collection, Iterable, Mapping, Set
from decimal import Decimal
from types import NoneType
from typing import Any, Literal, NamedTuple, TypeVar, get_args, get_origin

from .._base.errors import InvalidError, invalid
from .._base.strict import is_strict, refuse_if_strict, warn_once
from .annotations import (
    field_types,
    has_fields,
    is_typed_dict,
    members,
    substituted,
    type_variables,
)
from .json import SECRET_ADVICE, Codec, Verbatim, is_secret
from .models import SCALARS, Parser, TypedParser

SEQUENCES = (list, tuple, deque)
# Stands for any key of a dictionary, as opposed to its value.
KEY = object()
ABSENT = object()

Parts = Iterable[tuple[object, Any, Any]]
"""The keys of a container, each with what was sent and what arrived."""


class Rules(NamedTuple):
    allows_more: bool
    """Whether a value may have fields that its declared type lacks."""
    strict: bool | None
    """Whether to refuse a lost field or secret, which a reader may never need."""


def checked_payload(
    parse: Parser,
    value: object,
    name: Literal["arguments", "data"],
    codec: Codec,
) -> object:
    """Returns what to send for a job's arguments or an event's data."""
    if not isinstance(parse, TypedParser):
        return value
    if value is None:
        return without_payload(parse, name)

    text = codec.dumps(value)
    arrived = parse(codec.loads(text), name)
    # An event has other readers too, which get the fields that its type lacks.
    rules = Rules(allows_more=name == "data", strict=codec.strict)
    compare(value, arrived, Place(None, parse.model, name), rules)
    return Verbatim(text)


def without_payload(parse: TypedParser, name: str) -> Verbatim | None:
    """No payload is stored as `{}`, or as null if the type allows only that."""
    try:
        is_null = parse({}, name) is None
    except InvalidError:
        if NoneType not in members(parse.model):
            raise
        is_null = True
    return Verbatim("null") if is_null else None


def check_result(parse: Parser, value: object, text: str, codec: Codec) -> None:
    """Checks a step's result, which is written as `text`. Its model may pick some fields."""
    if not isinstance(parse, TypedParser):
        return

    try:
        arrived = parse(codec.loads(text), "result")
    except Exception:
        # Reading it fails too, and a corrected model can then use the stored result.
        return
    rules = Rules(allows_more=True, strict=codec.strict)
    compare(value, arrived, Place(None, parse.model, "result"), rules)


@dataclasses.dataclass
class Place:
    """A part of the value that arrived. The whole has its type and name as container and key."""

    parent: Place | None
    container: Any
    key: object

    def __str__(self) -> str:
        if self.parent is None:
            return str(self.key)
        if isinstance(self.container, SEQUENCES):
            return f"{self.parent}[{self.key}]"

        # The keys of a dictionary are data, which errors do not show.
        is_field = not isinstance(self.container, Mapping | Set) or self.parent.is_typed_dict()
        return f"{self.parent}.{self.key if is_field else '*'}"

    @functools.cached_property
    def types(self) -> list[Any]:
        """The types that are declared for this place. Only a difference needs them."""
        if self.parent is None:
            return members(self.container)
        if is_pydantic(self.container):
            field = type(self.container).model_fields.get(self.key)
            return members(field.annotation) if field else [Any]

        outer = [each for each in self.parent.types if accepts(each, self.container)]
        return [member for each in outer for member in members(self._inside(each))] or [Any]

    def _inside(self, outer: Any) -> Any:
        origin, arguments = get_origin(outer) or outer, get_args(outer)
        if has_fields(origin):
            return substituted(field_types(origin).get(str(self.key), Any), type_variables(outer))
        if not arguments:
            return Any
        if isinstance(self.container, Mapping):
            return arguments[0 if self.key is KEY else -1]
        if origin is tuple and arguments[-1] is not ... and isinstance(self.key, int):
            return arguments[self.key % len(arguments)]
        return arguments[0]

    def is_typed_dict(self) -> bool:
        return any(is_typed_dict(get_origin(each) or each) for each in self.types)

    def is_untyped(self) -> bool:
        return any(each in (Any, object) or isinstance(each, TypeVar) for each in self.types)


def compare(whole_sent: Any, whole_arrived: Any, whole: Place, rules: Rules) -> None:
    # No recursion, because JSON can be nested more deeply than Python's calls.
    pending = [(whole_sent, whole_arrived, whole)]
    for sent, arrived, place in pending:
        if type(sent) is not type(arrived) and is_converted(sent, arrived, place, rules):
            continue

        for key, sent_part, part in parts(sent, arrived, place, rules):
            kind = type(part)
            if kind not in SCALARS or kind is not type(sent_part) or part != sent_part:
                pending.append((sent_part, part, Place(place, arrived, key)))
            elif kind is Decimal:
                warn_of_lost_zeros(sent_part, part, Place(place, arrived, key))

    if type(whole_sent) is type(whole_arrived) is Decimal:
        warn_of_lost_zeros(whole_sent, whole_arrived, whole)


def warn_of_lost_zeros(sent: Decimal, arrived: Decimal, place: Place) -> None:
    """A fraction that is read as a `float` first keeps its value, but not its trailing zeros."""
    # Of two equal numbers, the one with more trailing zeros comes first in this order.
    if sent == arrived and sent.compare_total_mag(arrived) < 0:
        advice = "to keep them, create the app with `parse_float=Decimal`"
        warn_once(f"{place}: this Decimal would arrive without its trailing zeros; {advice}")


def is_converted(sent: Any, arrived: Any, place: Place, rules: Rules) -> bool:
    """Judges a change of type. Returns whether the declaration asks for it, or raises."""
    if place.is_untyped():
        # pydantic writes NaN as null, and reads the text of a `Json` field.
        if type(sent) is str or (isinstance(sent, float) and arrived is None):
            raise changed_type(sent, arrived, place)
        return True

    exact = [each for each in place.types if class_of(each) is class_of(type(sent))]
    declared = exact or [each for each in place.types if accepts(each, sent)]
    if not declared:
        # The items of a tuple that is sent for a list still have their types.
        is_sequence = isinstance(sent, SEQUENCES) and isinstance(arrived, SEQUENCES)
        return not is_sequence and not (isinstance(sent, Mapping) and isinstance(arrived, Mapping))

    if is_record(sent) and class_of(type(sent)) is not class_of(type(arrived)):
        if exact or not isinstance(sent, class_of(type(arrived))):
            raise changed_type(sent, arrived, place)
        if not rules.allows_more:
            refuse_if_strict(rules.strict, changed_type(sent, arrived, place))
    elif not any(accepts(each, arrived) for each in declared):
        # Another member of a union serves if it is equal, as a `str` is to a `StrEnum`.
        # Fractions do not, because floats and decimals cannot be mixed in a sum.
        if sent != arrived or isinstance(sent, float) or isinstance(arrived, float | Decimal):
            raise changed_type(sent, arrived, place)
        return True
    return False


def parts(sent: Any, arrived: Any, place: Place, rules: Rules) -> Parts:
    """Pairs the parts of a container. Compares any other value, and returns no parts."""
    if isinstance(arrived, SEQUENCES) and isinstance(sent, SEQUENCES):
        return items(sent, arrived, place)
    if isinstance(arrived, Mapping) and isinstance(sent, Mapping):
        return entries(sent, arrived, place, rules)
    if is_record(arrived):
        names = field_names(sent, arrived)
        return [(n, getattr(sent, n, ABSENT), getattr(arrived, n, ABSENT)) for n in names]

    if isinstance(arrived, Set) and isinstance(sent, Set) and sent != arrived:
        return items(sorted(sent, key=str), sorted(arrived, key=str), place)

    if isinstance(arrived, (*SEQUENCES, Set)) or is_equal(sent, arrived):
        return ()
    if hasattr(sent, "get_secret_value"):
        problem = f"this secret would arrive masked; {SECRET_ADVICE}"
        # Writing has already warned of the usual mask.
        if is_secret(arrived) or is_strict(rules.strict):
            refuse_if_strict(rules.strict, invalid(str(place), problem))
        return ()
    raise (
        changed_value(place) if type(sent) is type(arrived) else changed_type(sent, arrived, place)
    )


def items(sent: Collection[Any], arrived: Collection[Any], place: Place) -> Parts:
    if len(sent) != len(arrived):
        raise changed_value(place)
    return zip(range(len(sent)), sent, arrived, strict=True)


def entries(
    sent: Mapping[Any, Any], arrived: Mapping[Any, Any], place: Place, rules: Rules
) -> Parts:
    if sent.keys() <= arrived.keys():
        return [(key, item, arrived[key]) for key, item in sent.items()]

    if not place.is_typed_dict():
        # The keys were converted, and still have their order.
        keys = [(KEY, old, new) for _, old, new in items(sent.keys(), arrived.keys(), place)]
        return [*keys, *items(sent.values(), arrived.values(), place)]

    if not rules.allows_more:
        lost = next(key for key in sent if key not in arrived)
        problem = "would be lost; add it to the type, or leave it out"
        refuse_if_strict(rules.strict, invalid(f"{place}.{lost}", problem))
    return [(key, item, arrived[key]) for key, item in sent.items() if key in arrived]


def field_names(sent: Any, arrived: Any) -> list[str]:
    if not is_pydantic(arrived):
        return [each.name for each in dataclasses.fields(arrived)]

    # An excluded field is not meant to arrive, and pydantic does not validate a default.
    names = [
        name
        for name, field in type(arrived).model_fields.items()
        if not field.exclude and getattr(sent, name, ABSENT) is not field.default
    ]
    return [*names, *(getattr(sent, "model_extra", None) or ())]


def is_equal(sent: Any, arrived: Any) -> bool:
    try:
        # By `==`, NaN differs from itself, and so does a time in the hour that a zone repeats.
        if sent == arrived or (str(sent) == str(arrived) and not hasattr(sent, "get_secret_value")):
            return True
    except TypeError, ValueError:  # An array has no single answer.
        return True

    # Objects that are equal only to themselves cannot be compared.
    kind: Any = type(arrived)
    return kind.__eq__ is object.__eq__ and kind.__str__ is object.__str__


def accepts(model: Any, value: object) -> bool:
    """Says whether a value has this type, without looking at its parts."""
    if get_origin(model) is Literal:
        return any(type(each) is type(value) and each == value for each in get_args(model))
    if model is float:
        return isinstance(value, int | float)

    try:
        return isinstance(value, class_of(model))
    except TypeError:  # It is no class, or a protocol.
        return False


def class_of(model: Any) -> Any:
    """Drops the type arguments, which pydantic keeps in a subclass."""
    origin = get_origin(model) or model
    if is_typed_dict(origin):
        return dict
    return getattr(origin, "__pydantic_generic_metadata__", {}).get("origin") or origin


def is_pydantic(value: object) -> bool:
    return hasattr(type(value), "model_fields")


def is_record(value: object) -> bool:
    return dataclasses.is_dataclass(type(value)) or is_pydantic(value)


def changed_type(sent: object, arrived: object, place: Place) -> InvalidError:
    change = f"this {type(sent).__name__} would arrive as {type(arrived).__name__}"
    advice = "convert it, or declare a type whose JSON tells them apart, as by a Literal field"
    return invalid(str(place), f"{change}; {advice}")


def changed_value(place: Place) -> InvalidError:
    advice = "check its type's aliases, serializers and validators"
    return invalid(str(place), f"would arrive with another value; {advice}")
