#!/usr/bin/env python3
"""Writes down every public item of the libraries, as Rust that compiles only while callers do.

    released/items.py FOLDER         such as released/27/items; run it in the repository

Cargo and rustdoc tell what there is. Every function is written again with its own signature and a
body that calls the original, so the compiler says what no longer fits: a type that changed, a bound
that is tighter, a future that is no longer `Send`. Types are taken apart, built and matched; what
they implement is asked for; traits are implemented as users do.

On failure it says which item it cannot write, and what to add here.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import textwrap
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

CRATES = [
    "postrider-core",
    "postrider-webhook",
    "postrider-http-client",
    "postrider-sinks",
    "postrider-embedded",
    "postrider-testkit",
    "postrider",
]

# rustdoc says where a thing is defined, which is often a private module. Others name it by its crate
# (in the standard library by the first module too) and its own name, but for these.
NAMES = {
    "diesel::result::Error": "diesel::result::Error",
    "serde_core::de::DeserializeOwned": "serde::de::DeserializeOwned",
    "serde_json::raw::RawValue": "serde_json::value::RawValue",
}

# Crates that others name by the one which re-exports them.
OUTER = {
    "alloc": "std",
    "core": "std",
    "serde_core": "serde",
    "sqlx_core": "sqlx",
    "sqlx_postgres": "sqlx",
}

# What every file knows without `use`.
PRELUDE = {
    "std::boxed::Box",
    "std::clone::Clone",
    "std::cmp::Eq",
    "std::cmp::Ord",
    "std::cmp::PartialEq",
    "std::cmp::PartialOrd",
    "std::convert::AsMut",
    "std::convert::AsRef",
    "std::convert::From",
    "std::convert::Into",
    "std::convert::TryFrom",
    "std::convert::TryInto",
    "std::default::Default",
    "std::future::Future",
    "std::iter::DoubleEndedIterator",
    "std::iter::ExactSizeIterator",
    "std::iter::IntoIterator",
    "std::iter::Iterator",
    "std::marker::Copy",
    "std::marker::Send",
    "std::marker::Sized",
    "std::marker::Sync",
    "std::marker::Unpin",
    "std::ops::AsyncFn",
    "std::ops::AsyncFnMut",
    "std::ops::AsyncFnOnce",
    "std::ops::Fn",
    "std::ops::FnMut",
    "std::ops::FnOnce",
    "std::option::Option",
    "std::result::Result",
    "std::string::String",
    "std::string::ToString",
    "std::vec::Vec",
}

# Traits that users cannot name, or whose loss breaks nobody.
LEFT_OUT = {
    "ComposeSchema",
    "Drop",
    "Freeze",
    "RefUnwindSafe",
    "StructuralPartialEq",
    "UnsafeUnpin",
    "UnwindSafe",
}

# What nearly every type is, without saying so.
AUTO = {"Send", "Sync", "Unpin"}

# Futures that are `Send` as far as anybody can see, but not for the compiler.
NOT_SENT = {"postrider_testkit::Pooler::restart", "postrider_testkit::Pooler::start"}

HEAD = """\
//! The public items of `{package}`. Made by `items.py`; nobody changes it.

"""

NOT_HELD = """\
Where a struct has a default, new fields pass too: users end it with `..Default::default()`.

Not held: what is hidden from the documentation, as it is for the tests of the libraries; the values
of constants and the lengths of arrays, which may grow; the names in JSON, which other tests hold;
traits that follow from others by a blanket implementation; whether a value may outlive a panic
(`UnwindSafe`), which changes with the features that other crates turn on."""

MAIN = """\
//! Every public item of the libraries, as programs of users may name, call, build and match it.
//!
//! Nothing here runs. Where it no longer compiles, a change of a library has broken the programs of
//! users; the error names the item. Made by `items.py`; nobody changes it.
#![allow(
    warnings,
    reason = "later lints, and names that are deprecated by then, are not its fault"
)]

{modules}

/// What nearly every type is without saying so.
trait Auto: Send + Sync + Unpin {{}}
impl<T: Send + Sync + Unpin> Auto for T {{}}

fn main() {{}}

{end}
"""


class Library:
    """A crate as rustdoc tells of it, and under which path its users find each item."""

    def __init__(self, package: str, described: Json) -> None:
        self.package = package
        self.name = package.replace("-", "_")
        self.index: dict[str, Json] = described["index"]
        self.paths: dict[str, Json] = described["paths"]
        # Where users find an item first, by where it is defined.
        self.public: dict[str, str] = {}
        self.items: list[tuple[str, int]] = []
        self._walk(self.index[str(described["root"])], self.name)
        # What stands at the root is what users name.
        self.items.sort(key=lambda entry: (entry[0].count("::"), entry[0]))
        for path, number in self.items:
            self.public.setdefault(self.defined(number), path)

    def _walk(self, module: Json, path: str) -> None:
        for number in module["inner"]["module"]["items"]:
            item = self.index.get(str(number))
            if item is None:
                continue
            kind, inner = kind_of(item)
            name = item["name"]
            if kind == "use":
                if inner["is_glob"]:
                    sys.exit(f"{path} re-exports {inner['source']}::*; write that down by name")
                number, name = inner["id"], inner["name"]
                item = self.index.get(str(number), {"inner": {"use": None}})
                kind, _ = kind_of(item)
            if kind == "module":
                self._walk(item, f"{path}::{name}")
            else:
                self.items.append((f"{path}::{name}", number))

    def defined(self, number: int) -> str:
        """The path at which an item is defined, which may be private."""
        return "::".join(self.paths[str(number)]["path"])


def kind_of(item: Json) -> tuple[str, Any]:
    """What an item is, and what there is to say about one of that kind."""
    (only,) = item["inner"].items()
    return str(only[0]), only[1]


def taken(libraries: list[Library]) -> set[str]:
    """The types that users hand to a function, and those within them: where each is defined."""
    found: set[str] = set()
    more = [part for library in libraries for part in inputs(library)]
    while more:
        library, described = more.pop()
        for number in named(described):
            defined = library.defined(number)
            if defined in found:
                continue
            found.add(defined)
            for owner in libraries:
                for path, own in owner.items:
                    if owner.public.get(defined) == path and str(own) in owner.index:
                        more.extend((owner, part) for part in parts(owner, owner.index[str(own)]))
    return found


def inputs(library: Library) -> Iterator[tuple[Library, Json]]:
    """What the functions of a library take, but for `self`; and what those of users give."""
    for _, number in library.items:
        item = library.index.get(str(number))
        kind, inner = kind_of(item) if item else ("", {})
        items = inner["items"] if kind == "trait" else []
        for one in inner.get("impls", []):
            implementation = kind_of(library.index[str(one)])[1]
            items += [] if implementation["trait"] else implementation["items"]
        functions = [kind_of(library.index[str(one)]) for one in items]
        for what, function in [(kind, inner), *functions]:
            if what == "function":
                for name, described in function["sig"]["inputs"]:
                    if name != "self":
                        yield library, described
                if kind == "trait":
                    yield library, function["sig"]["output"]


def parts(library: Library, item: Json) -> Iterator[Json]:
    """The types of what is public in a type."""
    kind, inner = kind_of(item)
    if kind == "struct" and isinstance(inner["kind"], dict):
        for field in inner["kind"].get("plain", {"fields": []})["fields"]:
            yield library.index[str(field)]["inner"]["struct_field"]
    if kind == "enum":
        for variant in inner["variants"]:
            shape = kind_of(library.index[str(variant)])[1]["kind"]
            if shape != "plain":
                for field in shape["tuple"] if "tuple" in shape else shape["struct"]["fields"]:
                    yield library.index[str(field)]["inner"]["struct_field"]
    if kind == "type_alias":
        yield inner["type"]


def named(described: Any) -> Iterator[int]:
    """Every type that is named in one, but for what a closure is given."""
    if isinstance(described, dict):
        if "resolved_path" in described:
            yield described["resolved_path"]["id"]
        for key, part in described.items():
            if key != "parenthesized":
                yield from named(part)
    elif isinstance(described, list):
        for part in described:
            yield from named(part)


class Writer:
    """The Rust of one library."""

    def __init__(self, library: Library, libraries: list[Library], taken: set[str]) -> None:
        self.library = library
        self.taken = taken
        self.libraries = [library, *(other for other in libraries if other is not library)]
        # The names of the library itself are the short ones.
        self.own = {path.rpartition("::")[2]: path for path in reversed(library.public.values())}
        # By the name that this file uses, the whole path.
        self.uses: dict[str, str] = {}
        self.text: list[str] = []
        self.names: set[str] = set()
        self.counts: dict[str, int] = {}
        self.only_named: list[str] = []
        self.only_read: list[str] = []
        # What `Self` and an elided lifetime are at the moment.
        self.me = "Self"
        self.elided: Callable[[], str] = lambda: ""

    # Names

    def name(self, number: int) -> str:
        """What this file calls the item, for which it may need a `use`."""
        defined = self.library.defined(number)
        path = next(
            (found.public[defined] for found in self.libraries if defined in found.public), ""
        )
        return self.short(path or outside(defined))

    def short(self, path: str) -> str:
        if path in PRELUDE:
            return path.rpartition("::")[2]
        last = path.rpartition("::")[2]
        if self.own.get(last, path) != path:
            return path
        if any(known.endswith(f"::{last}") for known in PRELUDE):
            return path
        return last if self.uses.setdefault(last, path) == path else path

    def unique(self, *parts: str) -> str:
        """A name for a function of this file."""
        words = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", "_".join(parts)).lower()
        name = re.sub(r"[^a-z0-9]+", "_", words).strip("_")
        count = 2
        while name in self.names:
            name = f"{name.rstrip('0123456789')}{count}"
            count += 1
        self.names.add(name)
        return name

    def count(self, what: str, number: int = 1) -> None:
        self.counts[what] = self.counts.get(what, 0) + number

    # Types

    def type(self, described: Json) -> str:
        kind, inner = next(iter(described.items()))
        match kind:
            case "primitive":
                return "!" if inner == "never" else str(inner)
            case "generic":
                return self.me if inner == "Self" else str(inner)
            case "resolved_path":
                return self.name(inner["id"]) + self.arguments(inner["args"])
            case "tuple":
                return f"({''.join(self.type(part) + ', ' for part in inner)})"
            case "slice":
                return f"[{self.type(inner)}]"
            case "array":
                return f"[{self.type(inner['type'])}; {inner['len']}]"
            case "borrowed_ref":
                lifetime = inner["lifetime"] or self.elided()
                mutable = "mut " if inner["is_mutable"] else ""
                return f"&{lifetime} {mutable}{self.grouped(inner['type'])}"
            case "impl_trait":
                return f"impl {self.bounds(inner)}"
            case "dyn_trait":
                traits = [
                    self.trait(one["trait"], one["generic_params"]) for one in inner["traits"]
                ]
                return "dyn " + " + ".join([*traits, *filter(None, [inner["lifetime"]])])
            case "function_pointer":
                return self.function_pointer(inner)
            case "qualified_path":
                of = self.type(inner["self_type"])
                trait = inner["trait"]
                whose = f"<{of} as {self.trait(trait, [])}>" if trait and trait["path"] else of
                return f"{whose}::{inner['name']}{self.arguments(inner['args'])}"
        sys.exit(f"{self.library.name} has a type of the kind {kind}: see `Writer.type`")

    def grouped(self, described: Json) -> str:
        """A type behind `&`, where several bounds need parentheses."""
        written = self.type(described)
        several = next(iter(described)) in ("dyn_trait", "impl_trait") and " + " in written
        return f"({written})" if several else written

    def function_pointer(self, inner: Json) -> str:
        inputs, output = self.closure(inner["sig"]["inputs"], inner["sig"]["output"])
        return f"{higher(inner['generic_params'])}fn({inputs}){output}"

    def closure(self, inputs: list[Any], output: Json | None) -> tuple[str, str]:
        """Inputs and output within `Fn()` or `fn()`, where elided lifetimes are its own."""
        elided, self.elided = self.elided, lambda: ""
        types = [self.type(one[1] if isinstance(one, list) else one) for one in inputs]
        result = f" -> {self.type(output)}" if output else ""
        self.elided = elided
        return ", ".join(types), result

    def arguments(self, arguments: Json | None) -> str:
        if not arguments:
            return ""
        kind, inner = next(iter(arguments.items()))
        if kind == "parenthesized":
            inputs, output = self.closure(inner["inputs"], inner["output"])
            return f"({inputs}){output}"
        written = [self.argument(one) for one in inner["args"]]
        for constraint in inner["constraints"]:
            name = constraint["name"] + self.arguments(constraint["args"])
            how, what = next(iter(constraint["binding"].items()))
            if how == "equality":
                written.append(f"{name} = {self.type(what['type'])}")
            else:
                written.append(f"{name}: {self.bounds(what)}")
        return f"<{', '.join(written)}>" if written else ""

    def argument(self, argument: Json) -> str:
        kind, inner = next(iter(argument.items()))
        match kind:
            case "lifetime":
                return (self.elided() or "'_") if inner == "'_" else str(inner)
            case "type":
                return self.type(inner)
            case "const":
                return str(inner["expr"])
        return "_"

    def trait(self, trait: Json, own: list[Json]) -> str:
        return higher(own) + self.name(trait["id"]) + self.arguments(trait["args"])

    def bounds(self, bounds: list[Json]) -> str:
        return " + ".join(self.bound(bound) for bound in bounds)

    def bound(self, bound: Json) -> str:
        kind, inner = next(iter(bound.items()))
        if kind == "outlives":
            return str(inner)
        if kind == "use":
            return f"use<{', '.join(next(iter(one.values())) for one in inner)}>"
        maybe = "?" if inner["modifier"] == "maybe" else ""
        return maybe + self.trait(inner["trait"], inner["generic_params"])

    def generics(self, *several: Json) -> tuple[list[str], list[str]]:
        """What stands between `<` and `>`, and behind `where`."""
        parameters, predicates = [], []
        for generics in several:
            for one in generics["params"]:
                kind, inner = next(iter(one["kind"].items()))
                if kind == "lifetime":
                    parameters.append(with_bounds(one["name"], " + ".join(inner["outlives"])))
                elif kind == "const":
                    parameters.append(f"const {one['name']}: {self.type(inner['type'])}")
                elif not inner["is_synthetic"]:
                    parameters.append(with_bounds(one["name"], self.bounds(inner["bounds"])))
            for one in generics["where_predicates"]:
                kind, inner = next(iter(one.items()))
                if kind == "lifetime_predicate":
                    outlives = " + ".join(inner["outlives"])
                    predicates.append(with_bounds(inner["lifetime"], outlives))
                else:
                    bounded = higher(inner["generic_params"]) + self.type(inner["type"])
                    predicates.append(with_bounds(bounded, self.bounds(inner["bounds"])))
        return parameters, predicates


def with_bounds(what: str, bounds: str) -> str:
    return f"{what}: {bounds}" if bounds else what


def higher(parameters: list[Json]) -> str:
    return f"for<{', '.join(one['name'] for one in parameters)}> " if parameters else ""


def outside(defined: str) -> str:
    """The path under which others name a thing that is not ours."""
    crate, *modules, name = defined.split("::")
    outer = OUTER.get(crate, crate)
    module = modules[:1] if outer == "std" else []
    return NAMES.get(defined, "::".join([outer, *module, name]))


class Items(Writer):
    """The same, item by item."""

    def write(self) -> None:
        for path, number in self.library.items:
            item = self.library.index.get(str(number))
            defined = self.library.defined(number)
            self.me, self.elided = "Self", lambda: ""
            self.say("")
            if item is None or self.library.public[defined] != path:
                self.again(path, defined)
                continue
            kind, inner = kind_of(item)
            match kind:
                case "struct":
                    self.structure(path, number, item)
                case "enum":
                    self.enumeration(path, number, item)
                case "trait":
                    self.of_trait(path, number, inner)
                case "function":
                    self.count("functions")
                    self.function(path, inner, [], None)
                case "constant":
                    self.count("constants")
                    self.constant(path, inner["type"])
                case "type_alias":
                    self.count("types")
                    parameters, _ = self.generics(inner["generics"])
                    itself = self.name(number) + applied(parameters)
                    what = self.type(inner["type"])
                    self.item([path], parameters, [], f"it: {itself}", what, "it")
                case _:
                    sys.exit(f"{path} is a {kind}: see `Items.write`")

    def say(self, text: str) -> None:
        self.text.append(text)

    def constant(self, path: str, described: Json) -> None:
        """An array may grow: one of all variants does."""
        array = described.get("array")
        written = f"[{self.type(array['type'])}; {path}.len()]" if array else self.type(described)
        self.say(f"const _: {written} = {path};")

    def item(
        self,
        name: list[str],
        parameters: list[str],
        predicates: list[str],
        inputs: str,
        output: str,
        body: str,
        front: str = "",
    ) -> None:
        """One function, which is named after the item that it holds."""
        name = [name[0].removeprefix(f"{self.library.name}::"), *name[1:]]
        where = f" where {', '.join(predicates)}" if predicates else ""
        result = f" -> {output}" if output not in ("", "()") else ""
        parameters = sorted(parameters, key=lambda one: not one.startswith("'"))
        angles = f"<{', '.join(parameters)}>" if parameters else ""
        head = f"{front}fn {self.unique(*name)}{angles}({inputs}){result}{where}"
        self.say(f"{head} {{ {body} }}")

    def again(self, path: str, defined: str) -> None:
        """A re-export: the same thing, not one that looks like it."""
        self.count("re-exports")
        found = [one for one in self.libraries if one.public.get(defined, path) != path]
        if not found:
            self.item([path], [], [], f"it: {path}", outside(defined), "it")
            return
        theirs = found[0].public[defined]
        number = next(number for one, number in found[0].items if one == theirs)
        item = found[0].index.get(str(number))
        kind, inner = kind_of(item) if item else ("struct", {"generics": NO_GENERICS})
        match kind:
            case "constant":
                self.constant(path, inner["type"])
            case "trait":
                self.item([path], [], [], f"it: impl {path}", f"impl {theirs}", "it")
            case "struct" | "enum" | "type_alias":
                names = applied([one["name"] for one in inner["generics"]["params"]])
                parameters = names.strip("<>").split(", ") if names else []
                self.item([path], parameters, [], f"it: {path}{names}", f"{theirs}{names}", "it")
            case _:
                self.say(f"use {path} as _;")
                self.only_named.append(path)

    # Types

    def structure(self, path: str, number: int, item: Json) -> None:
        _, inner = kind_of(item)
        self.count("types")
        parameters, predicates = self.generics(inner["generics"])
        me = self.name(number)
        self.me = me + applied(parameters)
        shape = inner["kind"]
        if shape == "unit":
            self.item([path, "built"], parameters, predicates, "", self.me, me)
        elif "tuple" in shape:
            if any(one is not None for one in shape["tuple"]):
                sys.exit(f"{path} is a tuple with public fields: see `Items.structure`")
        else:
            whole = (
                not shape["plain"]["has_stripped_fields"] and "non_exhaustive" not in item["attrs"]
            )
            numbers = shape["plain"]["fields"]
            types = {self.library.index[str(one)]["name"]: self.field(one) for one in numbers}
            self.count("fields", len(types))
            if types:
                body = " ".join(f"let _: {written} = it.{name};" for name, written in types.items())
                self.item([path, "read"], parameters, predicates, f"it: {self.me}", "", body)
            if whole and (rest := self.rest(path, number, inner["impls"])) is not None:
                given = ", ".join(f"{name}: {written}" for name, written in types.items())
                body = f"{me} {{ {''.join(f'{name}, ' for name in types)} {rest} }}"
                self.item([path, "built"], parameters, predicates, given, self.me, body)
        self.implementations(path, inner["impls"])

    def rest(self, path: str, number: int, implementations: list[int]) -> str | None:
        """What users write behind the fields that they set; nothing when they do not build it."""
        for one in implementations:
            trait = kind_of(self.library.index[str(one)])[1]["trait"]
            if trait and trait["path"] == "Default":
                return "..Default::default()"
        if self.library.defined(number) in self.taken:
            return ""
        self.only_read.append(path)
        return None

    def field(self, number: int) -> str:
        return self.type(self.library.index[str(number)]["inner"]["struct_field"])

    def enumeration(self, path: str, number: int, item: Json) -> None:
        _, inner = kind_of(item)
        self.count("types")
        parameters, predicates = self.generics(inner["generics"])
        me = self.name(number)
        self.me = me + applied(parameters)
        given, built, arms = [], [], []
        for one in inner["variants"]:
            variant = self.library.index[str(one)]
            name, shape = f"{me}::{variant['name']}", kind_of(variant)[1]["kind"]
            self.count("variants")
            if shape == "plain":
                built.append(name)
                arms.append(f"{name} => {{}}")
                continue
            numbers = shape["tuple"] if "tuple" in shape else shape["struct"]["fields"]
            prefix = self.unique(variant["name"])
            self.names.discard(prefix)
            names = [
                (self.library.index[str(field)]["name"], f"{prefix}_{at}", self.field(field))
                for at, field in enumerate(numbers)
            ]
            given += [f"{ours}: {written}" for _, ours, written in names]
            if "tuple" in shape:
                pattern = f"{name}({', '.join(ours for _, ours, _ in names)})"
            else:
                self.count("fields", len(names))
                pattern = f"{name} {{ {', '.join(f'{own}: {ours}' for own, ours, _ in names)} }}"
            built.append(pattern)
            types = "".join(f"{written}, " for _, _, written in names)
            arms.append(
                f"{pattern} => drop::<({types})>(({''.join(f'{ours}, ' for _, ours, _ in names)}))"
            )
        whole = f"[{self.me}; {len(built)}]"
        self.item(
            [path, "built"],
            parameters,
            predicates,
            ", ".join(given),
            whole,
            f"[{', '.join(built)}]",
        )
        if "non_exhaustive" in item["attrs"]:
            arms.append("_ => {}")
        body = f"match it {{ {', '.join(arms)} }}"
        self.item([path, "matched"], parameters, predicates, f"it: {self.me}", "", body)
        self.implementations(path, inner["impls"])

    # What a type can do

    def implementations(self, path: str, numbers: list[int]) -> None:
        """Its own functions, and the traits that it implements."""
        traits: dict[tuple[str, ...], tuple[list[str], list[str], list[str]]] = {}
        for number in numbers:
            implementation = self.library.index.get(str(number))
            inner = implementation and kind_of(implementation)[1]
            if not inner or inner["blanket_impl"] or inner["is_negative"]:
                continue
            fresh, self.elided = self.fresh()
            self.me = self.type(inner["for"])
            if inner["trait"] is None:
                self.elided = lambda: ""
                for one in inner["items"]:
                    self.associated(path, self.library.index[str(one)], inner["generics"], fresh)
                continue
            if inner["trait"]["path"].rpartition("::")[2] in LEFT_OUT:
                continue
            self.count("implementations")
            bound = self.implemented(inner)
            parameters, predicates = self.generics(inner["generics"])
            if not predicates and parameters and is_free(parameters, self.me):
                bound, parameters = f"for<{', '.join(parameters)}> {bound}", []
            key = (self.me, *parameters, *fresh, "where", *predicates)
            traits.setdefault(key, (fresh + parameters, predicates, []))[2].append(bound)
        for (me, *_), (parameters, predicates, bounds) in traits.items():
            if AUTO <= set(bounds):
                bounds = [*(set(bounds) - AUTO), "super::Auto"]
            for line in lines(sorted(set(bounds))):
                self.item([path, "is"], parameters, predicates, f"it: {me}", f"impl {line}", "it")

    def fresh(self) -> tuple[list[str], Callable[[], str]]:
        """Names for lifetimes that a header leaves out."""
        named: list[str] = []

        def name() -> str:
            named.append(f"'of{len(named)}")
            return named[-1]

        return named, name

    def implemented(self, inner: Json) -> str:
        """The trait, with those of its types that can be named."""
        own = [self.library.index[str(one)] for one in inner["items"]]
        types = [(one["name"], kind_of(one)[1]) for one in own if kind_of(one)[0] == "assoc_type"]
        constraints = [
            {"name": name, "args": None, "binding": {"equality": {"type": one["type"]}}}
            for name, one in types
            if not one["generics"]["params"]
        ]
        given = (inner["trait"]["args"] or {}).get("angle_bracketed", {"args": []})["args"]
        arguments = {"angle_bracketed": {"args": given, "constraints": constraints}}
        return self.trait({**inner["trait"], "args": arguments}, [])

    def associated(self, path: str, item: Json, generics: Json, fresh: list[str]) -> None:
        kind, inner = kind_of(item)
        of = f"<{self.me}>" if "<" in self.me else self.me
        if kind == "function":
            self.count("methods")
            self.function(f"{path}::{item['name']}", inner, [generics], fresh, of)
        else:
            self.count("constants")
            self.constant(f"{of}::{item['name']}", inner["type"])

    def function(
        self,
        path: str,
        function: Json,
        around: list[Json],
        fresh: list[str] | None,
        of: str = "",
    ) -> None:
        """Writes a function again, with a body that calls the original."""
        header, signature = function["header"], function["sig"]
        parameters, predicates = self.generics(*around, function["generics"])
        own = [one for one in function["generics"]["params"] if "lifetime" not in one["kind"]]
        named = [
            one["name"] for one in own if not next(iter(one["kind"].values())).get("is_synthetic")
        ]
        output = self.output(signature)
        by_name = "'this" in output
        inputs, given = [], []
        for at, (name, described) in enumerate(signature["inputs"]):
            ours = "this" if name == "self" else name if name.isidentifier() else f"given{at}"
            if name == "self" and by_name:
                described = {"borrowed_ref": {**described["borrowed_ref"], "lifetime": "'this"}}
            inputs.append(f"{ours}: {self.type(described)}")
            given.append(ours)
        if header["is_async"]:
            is_sent = path not in NOT_SENT and self.all_sent(function["generics"], *around)
            sent = " + Send" if is_sent else ""
            output = f"impl Future<Output = {output or '()'}>{sent}"
        called = f"{of}::{path.rpartition('::')[2]}" if of else path
        turbofish = f"::<{', '.join(named)}>" if named else ""
        lifetimes = [*(["'this"] if by_name else []), *(fresh or [])]
        self.item(
            [path],
            lifetimes + parameters,
            predicates,
            ", ".join(inputs),
            output,
            f"{called}{turbofish}({', '.join(given)})",
            "const " if header["is_const"] else "",
        )

    def output(self, signature: Json) -> str:
        """What a function gives. Elided lifetimes are those of `self`, which has another name here."""
        first = next(iter(signature["inputs"]), None)
        if signature["output"] is None:
            return ""
        if first and first[0] == "self" and "borrowed_ref" in first[1]:
            own = first[1]["borrowed_ref"]["lifetime"]
            self.elided = lambda: own or "'this"
        written = self.type(signature["output"])
        self.elided = lambda: ""
        return written

    def all_sent(self, *several: Json) -> bool:
        """Whether a future can be `Send`, since whatever it may hold is."""
        kinds = [one["kind"].get("type") for generics in several for one in generics["params"]]
        return all(self.is_sent(one["bounds"]) for one in kinds if one)

    def is_sent(self, bounds: list[Json]) -> bool:
        """Whether the bounds of a parameter say so, by themselves or by a trait of ours."""
        sent = {"Connection", "Resolve", "Send", "Sink", "Sync", "Transaction", "Trial"}
        return bool(sent & set(re.findall(r"\w+", self.bounds(bounds))))

    # Traits

    def of_trait(self, path: str, number: int, inner: Json) -> None:
        """Called as generic code does it, and implemented as users do."""
        self.count("traits")
        name = self.name(number)
        if inner["generics"]["params"]:
            sys.exit(f"{path} is generic: see `Items.of_trait`")
        own = [self.library.index[str(one)] for one in inner["items"]]
        if inner["bounds"]:
            bounds = self.bounds(inner["bounds"])
            self.item([path, "is"], [], [], f"it: impl {name}", f"impl {bounds}", "it")
        if inner["is_dyn_compatible"]:
            self.item(
                [path, "boxed"], [], [], f"it: Box<impl {name} + 'static>", f"Box<dyn {name}>", "it"
            )
        self.me = "This"
        for one in own:
            kind, described = kind_of(one)
            if kind == "function":
                self.count("methods")
                self.function(
                    f"{path}::{one['name']}", described, [], [f"This: {name}"], f"<This as {name}>"
                )
        self.implemented_by_users(name, inner["bounds"], own, least=True)
        if any(not is_required(one) for one in own):
            self.implemented_by_users(name, inner["bounds"], own, least=False)
        for one in inner["implementations"]:
            implementation = self.library.index.get(str(one))
            described = implementation and kind_of(implementation)[1]
            local = described and self.is_ours(described["for"])
            if described and not local:
                self.foreign(path, described)

    def is_ours(self, described: Json) -> bool:
        """Whether a type is of this library, so that its implementations are there."""
        number = described.get("resolved_path", {}).get("id")
        return self.library.index.get(str(number)) is not None

    def foreign(self, path: str, inner: Json) -> None:
        """A trait of ours for a type of others."""
        self.count("implementations")
        fresh, self.elided = self.fresh()
        self.me = self.type(inner["for"])
        bound = self.implemented(inner)
        parameters, predicates = self.generics(inner["generics"])
        self.elided = lambda: ""
        self.item(
            [path, "for"], fresh + parameters, predicates, f"it: {self.me}", f"impl {bound}", "it"
        )

    def implemented_by_users(
        self, name: str, bounds: list[Json], own: list[Json], least: bool
    ) -> None:
        """An implementation that has what is required, or all there is."""
        self.me = "Self"
        ours = f"{'Least' if least else 'Whole'}{name}"
        derived = [one for one in ("Serialize", "Deserialize") if one in self.bounds(bounds)]
        if derived:
            self.say(f"#[derive({', '.join(self.short(f'serde::{one}') for one in derived)})]")
        self.say(f"struct {ours}; impl {name} for {ours} {{")
        for one in own:
            if least and not is_required(one):
                continue
            kind, inner = kind_of(one)
            parameters, predicates = self.generics(inner.get("generics", NO_GENERICS))
            angles = f"<{', '.join(parameters)}>" if parameters else ""
            where = f" where {', '.join(predicates)}" if predicates else ""
            if kind == "assoc_const":
                self.say(f"const {one['name']}: {self.type(inner['type'])} = panic!();")
            elif kind == "assoc_type":
                self.say(f"type {one['name']}{angles} = Least{self.bounds(inner['bounds'])};")
            else:
                inputs = [
                    ("&mut self" if described["borrowed_ref"]["is_mutable"] else "&self")
                    if given == "self"
                    and not (described.get("borrowed_ref") or {"lifetime": 1})["lifetime"]
                    else f"{given}: {self.type(described)}"
                    for given, described in inner["sig"]["inputs"]
                ]
                output = inner["sig"]["output"]
                result = f" -> {self.type(output)}" if output else ""
                body = "async { panic!() }" if result.startswith(" -> impl Future") else "panic!()"
                head = f"fn {one['name']}{angles}({', '.join(inputs)}){result}{where}"
                self.say(f"{head} {{ {body} }}")
        self.say("}")

    # The file

    def file(self) -> str:
        """All of it, with its `use`."""
        self.write()
        head = HEAD.format(package=self.library.package)
        names: dict[str, list[str]] = {}
        for path in sorted(self.uses.values()):
            module, _, name = path.rpartition("::")
            names.setdefault(module, []).append(name)
        uses = "".join(
            f"use {module}::{{{', '.join(those)}}};\n" for module, those in names.items()
        )
        return f"{head}{uses}\n" + "\n".join(self.text) + "\n"


NO_GENERICS: Json = {"params": [], "where_predicates": []}


def applied(parameters: list[str]) -> str:
    """The names of parameters, as arguments."""
    names = [one.partition(":")[0].removeprefix("const ") for one in parameters]
    return f"<{', '.join(names)}>" if names else ""


def lines(bounds: list[str]) -> Iterator[str]:
    """Bounds for several functions, as many as fit into a line of each."""
    line = ""
    for bound in bounds:
        if line and len(line) + len(bound) > 80:
            yield line
            line = ""
        line = f"{line} + {bound}" if line else bound
    yield line


def is_free(parameters: list[str], me: str) -> bool:
    """Whether these are lifetimes of a trait alone, such as that of `Deserialize`."""
    return all(re.fullmatch(r"'\w+", one) and one not in me for one in parameters)


def is_required(item: Json) -> bool:
    """Whether who implements a trait has to write this item of it."""
    kind, inner = kind_of(item)
    match kind:
        case "function":
            return not inner["has_body"]
        case "assoc_const":
            return inner["value"] is None
    return inner["type"] is None


def described() -> Iterator[Library]:
    """Asks rustdoc about every crate."""
    told = subprocess.check_output(["cargo", "metadata", "--no-deps", "--format-version", "1"])
    target = Path(json.loads(told)["target_directory"])
    packages = [f"--package={package}" for package in CRATES]
    with tempfile.TemporaryDirectory() as folder:
        # Only rustdoc may know that it is to do what is not stable: with the variable set for all,
        # cargo would compile every dependency anew.
        program = Path(folder, "rustdoc")
        program.write_text('#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc "$@"\n')
        program.chmod(0o700)
        flags = "-Z unstable-options --output-format json"
        environment = {**os.environ, "RUSTDOC": str(program), "RUSTDOCFLAGS": flags}
        command = ["cargo", "doc", "--no-deps", "--lib", "--all-features", *packages]
        subprocess.run(command, env=environment, check=True)
    for package in CRATES:
        text = (target / "doc" / f"{package.replace('-', '_')}.json").read_text()
        yield Library(package, json.loads(text))


def summary(writers: list[Items]) -> str:
    """What is held, and what is not, as a comment."""
    counts: dict[str, int] = {}
    for writer in writers:
        for what, number in writer.counts.items():
            counts[what] = counts.get(what, 0) + number
    only_named = [path for writer in writers for path in writer.only_named]
    only_read = [path for writer in writers for path in writer.only_read]
    told = [
        "Held here: " + ", ".join(f"{number} {what}" for what, number in counts.items()) + ".",
        "Only named: " + (", ".join(only_named) or "none") + ".",
        "Users read the fields of these and have no reason to build them, so new fields pass: "
        + ", ".join(only_read)
        + ".",
        *NOT_HELD.split("\n\n"),
    ]
    return "\n//\n".join(
        textwrap.fill(one, 100, initial_indent="// ", subsequent_indent="// ") for one in told
    )


def main() -> None:
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    folder = Path(sys.argv[1])
    folder.mkdir(parents=True, exist_ok=True)
    libraries = list(described())
    handed = taken(libraries)
    writers = [Items(library, libraries, handed) for library in libraries]
    for writer in writers:
        (folder / f"{writer.library.name}.rs").write_text(writer.file())
    modules = "\n".join(f"mod {name};" for name in sorted(one.name for one in libraries))
    (folder / "main.rs").write_text(MAIN.format(modules=modules, end=summary(writers)))
    subprocess.run(["rustfmt", "--edition", "2024", str(folder / "main.rs")], check=True)


if __name__ == "__main__":
    main()
