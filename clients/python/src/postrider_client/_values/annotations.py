"""Reads type annotations, in the spellings of `typing` and of `typing_extensions`."""

import dataclasses
import functools
import inspect
import sys
import typing
from annotationlib import Format
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from types import FunctionType, MethodType, NoneType, UnionType
from typing import Any, ForwardRef, Never, NoReturn, TypeVar, Union, get_args, get_origin

from .._base.errors import invalid

# These say nothing of a value's type. By name, because `typing_extensions` has its own.
QUALIFIERS = {"Annotated", "Final", "NotRequired", "ReadOnly", "Required"}


def qualifier(model: Any) -> str | None:
    """Returns the name of the qualifier around a type, if there is one."""
    origin = get_origin(model)
    is_typing = getattr(origin, "__module__", None) in ("typing", "typing_extensions")
    name = getattr(origin, "__name__", None)
    return name if is_typing and name in QUALIFIERS else None


def is_alias(model: Any) -> bool:
    """Recognises the `X` of `type X = ...`, also with type arguments."""
    return type(get_origin(model) or model).__name__ == "TypeAliasType"


def unwrapped(model: Any) -> Any:
    """Returns the type behind qualifiers, aliases and new types."""
    if qualifier(model):
        return unwrapped(get_args(model)[0])
    if isinstance(model, typing.NewType):
        return unwrapped(model.__supertype__)
    if model is typing.LiteralString:
        return str
    if not is_alias(model):
        return NoneType if model is None else model

    alias = get_origin(model) or model
    names = getattr(sys.modules.get(alias.__module__), "__dict__", {})
    value = evaluated(lambda: alias.__value__, {**names, alias.__name__: alias}, "model")
    variables = dict(zip(alias.__type_params__, get_args(model), strict=False))
    return unwrapped(substituted(value, variables))


def members(model: Any) -> list[Any]:
    """Returns the members of a union, or else the type alone."""
    model = unwrapped(model)
    if get_origin(model) not in (Union, UnionType):
        return [model]
    return [member for each in get_args(model) for member in members(each)]


def substituted(model: Any, variables: Mapping[Any, Any]) -> Any:
    """Replaces the type variables in a type."""
    if isinstance(model, TypeVar):
        return variables.get(model, model)

    parameters = getattr(model, "__parameters__", ()) if get_origin(model) else ()
    if not parameters or not variables:
        return model
    return model[tuple(variables.get(each, each) for each in parameters)]


def type_variables(model: Any) -> dict[Any, Any]:
    """Returns what the type variables of a generic class stand for, as in `Page[int]`."""
    parameters = getattr(get_origin(model), "__parameters__", ())
    return dict(zip(parameters, get_args(model), strict=False))


def has_fields(model: Any) -> bool:
    return dataclasses.is_dataclass(model) or is_typed_dict(model)


def is_typed_dict(model: Any) -> bool:
    return hasattr(model, "__required_keys__")


@functools.lru_cache(maxsize=1024)
def field_types(model: type) -> Mapping[str, Any]:
    """Returns the annotations of a dataclass or `TypedDict`, with inherited type arguments."""
    names = {each.__name__: each for each in (model, *getattr(model, "__type_params__", ()))}
    try:
        types = typing.get_type_hints(model, localns=names, include_extras=True)
    except NameError as error:
        raise invalid("model", f"in {model.__name__}, {error}; define it above") from None

    for base in vars(model).get("__orig_bases__", model.__bases__):
        parent = get_origin(base) or base
        if not has_fields(parent) or not hasattr(parent, "__orig_bases__"):
            continue
        as_written = typing.get_type_hints(
            parent, localns={**names, parent.__name__: parent}, include_extras=True
        )
        for name, inherited in field_types(parent).items():
            if types.get(name) == as_written[name]:
                types[name] = substituted(inherited, type_variables(base))
    return types


def is_required(model: Any, name: str) -> bool:
    """Says whether a `TypedDict` needs a key. Its own set misses the qualifiers in strings."""
    annotation = field_types(model)[name]
    while found := qualifier(annotation):
        if found in ("Required", "NotRequired"):
            return found == "Required"
        annotation = get_args(annotation)[0]
    return name in model.__required_keys__


def signature_of(handler: Callable[..., object], **options: Any) -> inspect.Signature:
    """Evaluates no annotation, because some may need `TYPE_CHECKING`."""
    return inspect.signature(handler, annotation_format=Format.FORWARDREF, **options)


def call_problem(handler: Callable[..., object]) -> str | None:
    """Says why a handler cannot be called with one argument, if that is certain."""
    # A decorator or a proxy may supply arguments, and still show the signature that it wraps.
    function = handler.__func__ if type(handler) is MethodType else handler
    if type(function) is not FunctionType or hasattr(function, "__signature__"):
        return None

    try:
        signature_of(handler, follow_wrapped=False).bind(None)
    except (TypeError, ValueError) as error:
        return str(error)
    return None


def output_type(handler: Callable[..., object]) -> Any:
    """Returns the type that a handler returns, or `Any` if it names none."""
    names = getattr(inspect.unwrap(handler), "__globals__", {})
    model = unwrapped(evaluated(lambda: signature_of(handler).return_annotation, names, "model"))
    if get_origin(model) in (Awaitable, Coroutine):
        model = unwrapped(get_args(model)[-1])

    # A handler that returns nothing can still give `complete` an output.
    return Any if model in (inspect.Signature.empty, NoneType, Never, NoReturn) else model


def result_type(function: Callable[..., object]) -> Any:
    """Like `output_type`, for anything that a step may call."""
    while isinstance(function, functools.partial):
        function = function.func

    if isinstance(function, type):
        return function if has_fields(function) or hasattr(function, "model_validate") else Any
    if getattr(function, "__name__", "") == "<lambda>" or not has_signature(function):
        return Any
    return output_type(function)


def has_signature(function: Callable[..., object]) -> bool:
    try:
        signature_of(function)
    except TypeError, ValueError:
        return False
    return True


def first_parameter_type(handler: Callable[..., object]) -> Any:
    try:
        parameter = next(iter(signature_of(handler).parameters.values()))
    except StopIteration, TypeError, ValueError:
        raise invalid("handler", "must be a function that takes the job or delivery") from None

    names = getattr(inspect.unwrap(handler), "__globals__", {})
    return unwrapped(evaluated(lambda: parameter.annotation, names, "handler"))


def evaluated(annotation: Callable[[], Any], names: dict[str, Any], field: str) -> Any:
    """Replaces the strings in an annotation with the types that they name."""

    def holder() -> None: ...

    try:
        given = annotation()
        if not get_args(given) and not isinstance(given, str | ForwardRef):
            return given
        holder.__annotations__ = {"return": given}
        # With local names, Python does not reuse what the same string meant in another module.
        return typing.get_type_hints(holder, names, {}, include_extras=True)["return"]
    except NameError as error:
        raise invalid(field, f"{error}; define it at module level, above") from None
