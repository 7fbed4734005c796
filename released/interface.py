"""Prints the public items of the importable Python package as JSON, for `Contract::from_json`."""

import dis
import importlib
import importlib.util
import inspect
import itertools
import json
import re
import subprocess
import sys
import types
import typing
from annotationlib import Format, call_evaluate_function
from collections.abc import Callable

import django
import postrider_client
from django.conf import settings
from django.core import management

Parameter = inspect.Parameter
provides: list[tuple[str, str]] = []
requires: list[tuple[str, str]] = []

# Users get these from an `App`, and never construct them.
DEFINITIONS = ("EventType", "JobKind")
# The module that defines the types of connections, in any release.
DRIVERS = r"postrider_client\.(_recording\.|_)drivers"


def alternatives(annotation: object) -> list[str]:
    """Names the members of a union or literal, without the private modules that define them."""
    if typing.get_origin(annotation) in (typing.Union, types.UnionType, typing.Literal):
        return [name for part in typing.get_args(annotation) for name in alternatives(part)]
    if isinstance(annotation, typing.TypeAliasType):
        # Its members may be imported only for type checkers.
        return alternatives(call_evaluate_function(annotation.evaluate_value, Format.STRING))
    if isinstance(annotation, str | typing.ForwardRef):
        text = str(getattr(annotation, "__forward_arg__", annotation))
        # Only a bar outside of brackets separates members.
        parts = map(plain, re.split(r"\|(?![^\[]*])", text))
        return [name for part in parts for name in resolved(part)]
    return [plain(inspect.formatannotation(annotation))]


def resolved(name: str) -> list[str]:
    """Names what a type in a string stands for, as if it had been written without quotes."""
    if name in ("Connection", "AsyncConnection"):
        [drivers] = [each for key, each in sys.modules.items() if re.fullmatch(DRIVERS, key)]
        return alternatives(getattr(drivers, name))
    return ["NoneType" if name == "None" else name]


def plain(name: str) -> str:
    """Gives a type the same name whether or not it was written as a string."""
    name = re.sub(r"postrider_client\._\w+\.([a-z_]+\.)?|typing\.|collections\.abc\.|~", "", name)
    # A type parameter has no mark of its variance.
    name = re.sub(r"\+(\w+)_co\b", r"\1", name)
    name = re.sub(r"Union\[(.*), (\w+)]", r"\1 | \2", name.strip("()\n "))
    # Private types stand in for these two in the modules below their own.
    return re.sub(r"\bKind\[", "JobKind[", name.replace("AnyEventType", "EventType[Any]"))


def options(item: str, declared: typing.Any) -> None:
    """Describes the keyword arguments that a typed dictionary declares, which may be private."""
    requires.extend((item, f"needs {name}") for name in declared.__required_keys__)
    for name, annotation in inspect.get_annotations(declared).items():
        provides.extend((item, f"takes {name}: {of}") for of in alternatives(annotation))


def calls(item: str, signature: inspect.Signature) -> None:
    """Describes each set of arguments as a whole, so that one overload cannot cover for another."""
    choices = []
    for name, parameter in sorted(signature.parameters.items()):
        if name.startswith("_") or parameter.kind is Parameter.VAR_KEYWORD:
            continue
        if name == "self" and parameter.annotation is Parameter.empty:
            continue
        passed = [f"{name}: {of}" for of in alternatives(parameter.annotation)]
        is_variadic = parameter.kind is Parameter.VAR_POSITIONAL
        is_optional = is_variadic or parameter.default is not Parameter.empty
        choices.append([*passed, ""] if is_optional else passed)

    for chosen in itertools.product(*choices):
        provides.append((item, f"takes ({', '.join(filter(None, chosen))})"))


def function(item: str, value: Callable[..., object]) -> None:
    provides.append((item, "is async" if inspect.iscoroutinefunction(value) else "is a function"))
    signature = inspect.signature(value)
    for position, (name, parameter) in enumerate(signature.parameters.items()):
        if name.startswith("_"):
            continue
        if typing.get_origin(parameter.annotation) is typing.Unpack:
            options(item, *typing.get_args(parameter.annotation))
            continue
        if parameter.kind <= Parameter.POSITIONAL_OR_KEYWORD:
            provides.append((item, f"takes {name} as argument {position}"))
        if parameter.kind in (Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY):
            provides.append((item, f"takes {name} by name"))
            if parameter.default is Parameter.empty:
                requires.append((item, f"needs {name}"))
            elif not callable(parameter.default):
                provides.append((item, f"has {name}={parameter.default!r}"))
        provides.extend((item, f"takes {name}: {of}") for of in alternatives(parameter.annotation))
    requires.extend((item, f"may return {of}") for of in alternatives(signature.return_annotation))

    # Type checkers see the overloads, whose types may be narrower than the implementation's.
    # Constructors have too many sets of arguments to list them without need.
    alone = [] if item.endswith(".__init__") else [value]
    for overload in typing.get_overloads(value) or alone:
        calls(item, inspect.signature(overload))
        for name, parameter in inspect.signature(overload).parameters.items():
            if parameter.kind is not Parameter.VAR_KEYWORD:
                accepted = alternatives(parameter.annotation)
                provides.extend((item, f"takes {name}: {of}") for of in accepted)


def members(item: str, value: type) -> None:
    provides.extend((item, f"is {base.__name__}") for base in value.__mro__ if is_public(base))
    requires.extend((item, f"needs {key}") for key in getattr(value, "__required_keys__", []))
    if issubclass(value, tuple):
        provides.append((item, f"unpacks to {list(inspect.get_annotations(value))}"))
    # Users write typed dictionaries, and read the fields of other classes.
    fields = provides if typing.is_typeddict(value) else requires
    for base in value.__mro__:
        for name, annotation in inspect.get_annotations(base).items():
            if name.startswith("_"):
                continue
            provides.append((f"{item}.{name}", "exists"))
            fields.extend((f"{item}.{name}", f"may be {of}") for of in alternatives(annotation))
    special = ["__call__"] if item in DEFINITIONS else ["__call__", "__init__"]
    for name, member in inspect.getmembers(value):
        if inspect.isfunction(member) and (name in special or not name.startswith("_")):
            function(f"{item}.{name}", member)
        elif not name.startswith("_"):
            provides.append((f"{item}.{name}", "exists"))
        if inspect.isfunction(member) and name == "__init__":
            steps = dis.get_instructions(member)
            stored = [step.argval for step in steps if step.opname == "STORE_ATTR"]
            provides.extend((f"{item}.{name}", "exists") for name in stored if name[0] != "_")


def is_public(base: type) -> bool:
    return base.__module__ == "builtins" or base.__name__ in postrider_client.__all__


def exports(module: types.ModuleType, prefix: str = "") -> None:
    for name in module.__all__:
        found = getattr(module, name)
        if inspect.isclass(found):
            members(prefix + name, found)
        elif inspect.isfunction(found):
            function(prefix + name, found)
        else:
            members(prefix + name, type(found))


def has(module: str) -> bool:
    return importlib.util.find_spec(f"postrider_client.{module}") is not None


def flags(item: str, help_text: str) -> None:
    provides.extend((item, f"takes {flag}") for flag in re.findall(r"--[a-z-]+\w", help_text))


exports(postrider_client)
if has("testing"):
    exports(importlib.import_module("postrider_client.testing"), "testing.")
if has("__main__"):
    command = [sys.executable, "-B", "-m", "postrider_client", "--help"]
    flags("python -m postrider_client", subprocess.check_output(command, text=True))
if has("django"):
    settings.configure(INSTALLED_APPS=["postrider_client.django"])
    django.setup()
    exports(importlib.import_module("postrider_client.django"), "django.")
    backend = importlib.import_module("postrider_client.django.tasks").PostriderBackend
    provides.append(("django.tasks.PostriderBackend", f"is {backend.__base__.__name__}"))
    for name, owner in management.get_commands().items():
        if owner == "postrider_client.django":
            parser = management.load_command_class(owner, name).create_parser("manage.py", name)
            flags(f"manage.py {name}", parser.format_help())
json.dump({"provides": provides, "requires": requires}, sys.stdout)
