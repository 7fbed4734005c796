"""Writes the package's reference as static HTML, from its docstrings, with pdoc.

It fails if a public item has no docstring, if a docstring names an item that does not exist, or
if pdoc warns. Left alone, pdoc would hide what a class inherits from a private base, and show the
private modules in signatures. So this script prepares each item before pdoc renders it.
"""

import argparse
import ast
import builtins
import dataclasses
import html
import inspect
import posixpath
import re
import sys
import typing
import warnings
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import Any

import pdoc.render
from django.conf import settings
from jinja2 import pass_context
from jinja2.runtime import Context
from markupsafe import Markup
from pdoc import doc, doc_ast
from pdoc.render_helpers import relative_link

HERE = Path(__file__).parent
PACKAGE = "postrider_client"
MODULES = [PACKAGE + each for each in ("", ".testing", ".django", ".django.tasks", ".sentry")]
MANUAL = re.compile(r"https://github\.com/postrider/postrider/blob/main/docs/([\w/-]+)\.md")

# The private types in public signatures, each with the public one that stands for it.
PUBLIC_TYPES = {
    "AnyEventType": "EventType",
    "DeliveryOptions": "SubscriptionOptions",
    "Kind": "JobKind",
}
# The front page explains these two, which are unions of the drivers' types.
CONNECTIONS = ("Connection", "AsyncConnection")
# The classes of other packages that docstrings name.
FOREIGN_CLASSES = {
    "AsyncSession",
    "Decimal",
    "ImproperlyConfigured",
    "QueueHandler",
    "Session",
    "TaskGroup",
    "TaskResult",
    "TypedDict",
}


class Text(str):
    """An annotation or a default, which a signature shows without quotes."""

    def __repr__(self) -> str:
        return str(self)


def type_text(annotation: object) -> Any:
    """Writes a type as an application would, without the modules of its parts."""
    if annotation is inspect.Signature.empty:
        return annotation

    if typing.get_origin(annotation) is typing.Unpack:
        text = f"Unpack[{typing.get_args(annotation)[0].__name__}]"
    else:
        text = inspect.formatannotation(annotation)

    # `threading.Event` keeps its module, or it would look like the package's `Event`.
    text = re.sub(r"\b(?!threading\.)(?:\w+\.)+(?=\w)|[~+]|_co\b", "", text)
    text = text.replace("NoneType", "None")
    text = re.sub(r"\w+", lambda word: PUBLIC_TYPES.get(word[0], word[0]), text)
    return Text(ast.unparse(WithBars().visit(ast.parse(text))))


class WithBars(ast.NodeTransformer):
    """Writes `Optional` and `Union` with `|`."""

    def visit_Subscript(self, node: ast.Subscript) -> ast.AST:
        self.generic_visit(node)
        match ast.unparse(node.value), node.slice:
            case "Optional", member:
                return ast.Name(f"{ast.unparse(member)} | None")
            case "Union", ast.Tuple(members):
                return ast.Name(" | ".join(map(ast.unparse, members)))
        return node


def is_opaque(default: object) -> bool:
    """Returns whether only the docstring can say what a default means."""
    return default is ... or default is Any or inspect.isfunction(default)


def signature_of(function: Any) -> inspect.Signature:
    signature = inspect.signature(function)
    parameters = [
        each.replace(
            annotation=type_text(each.annotation),
            default=Text("...") if is_opaque(each.default) else each.default,
        )
        for each in signature.parameters.values()
        if each.name != "self"
    ]
    return inspect.Signature(parameters, return_annotation=type_text(signature.return_annotation))


def lineage(cls: type) -> Iterator[type]:
    """Yields a class and its bases in the package. A `TypedDict` has them only in its source."""
    yield cls
    for node in doc_ast.parse(cls).bases:
        name = ast.unparse(node).partition("[")[0]
        base = getattr(sys.modules[cls.__module__], name, None)
        if isinstance(base, type) and base.__module__.startswith(PACKAGE):
            yield from lineage(base)


def declared_members(base: type, owner: doc.Class) -> list[doc.Doc[Any]]:
    """Returns the public members in the body of `base`, as members of `owner`."""
    tree = doc_ast.walk_tree(base)
    declared = {*tree.annotations, *tree.var_docstrings, *vars(base)}
    if issubclass(base, dict):
        declared = {*tree.annotations}
    if issubclass(base, BaseException):
        declared -= vars(BaseException).keys()

    # pdoc evaluates the annotations of a class without its type parameters.
    vars(sys.modules[base.__module__]).update(
        {each.__name__: each for each in base.__type_params__}
    )

    members = doc.Class(owner.modulename, owner.qualname, base, owner.taken_from).members
    return [each for name, each in members.items() if name in declared and name[0] != "_"]


def prepare_class(item: doc.Class, public: set[str]) -> None:
    """Takes over the members of private bases. Those of a public base are only listed."""
    members: dict[str, doc.Doc[Any]] = {}
    inherited: dict[tuple[str, str], list[doc.Doc[Any]]] = {}
    for base in lineage(item.obj):
        if base is not item.obj and base.__name__ in public:
            inherited[PACKAGE, base.__name__] = declared_members(base, item)
        else:
            members |= {m.name: m for m in declared_members(base, item) if m.name not in members}

    item.members = members
    item.own_members = sorted(members.values(), key=lambda each: each.kind == "function")
    item.inherited_members = inherited

    has_role = issubclass(item.obj, BaseException | dict | tuple)
    bases = [ast.unparse(each) for each in doc_ast.parse(item.obj).bases] if has_role else []
    item.bases = [("", "", "TypedDict" if issubclass(item.obj, dict) else each) for each in bases]


def prepare_member(item: doc.Doc[Any]) -> None:
    if isinstance(item, doc.Function):
        item.signature = signature_of(item.obj)
        item.decorators = [each for each in item.decorators if "contextmanager" in each]
    elif isinstance(item, doc.Variable):
        has_type = item.annotation is not inspect.Signature.empty
        item.annotation_str = f": {type_text(item.annotation)}" if has_type else ""
        if dataclasses.is_dataclass(item.default_value):
            item.default_value_str = ""


def load(name: str) -> doc.Module:
    module = import_module(name)
    # A module may load its names only on use.
    vars(module).update({each: getattr(module, each) for each in module.__all__})

    loaded = doc.Module(module)
    loaded.submodules = []
    return loaded


def load_all() -> dict[str, doc.Module]:
    settings.configure()
    modules = {name: load(name) for name in MODULES}

    # pdoc looks for a variable's docstring only in the module that exports it.
    app = modules[f"{PACKAGE}.django"].members["app"]
    assert isinstance(app, doc.Variable)
    app.docstring = doc_ast.walk_tree(import_module(f"{PACKAGE}.django._app")).var_docstrings["app"]
    app.annotation = modules[PACKAGE].members["App"].obj
    app.default_value_str = ""

    # The docstring of this module is about how it loads.
    tasks = modules[f"{PACKAGE}.django.tasks"]
    tasks.docstring = "The backend for `django.tasks`, or before Django 6 for `django-tasks`."

    for module in modules.values():
        for item in module.members.values():
            if isinstance(item, doc.Class):
                prepare_class(item, set(modules[PACKAGE].members))
    for item in items_of(modules):
        prepare_member(item)
    return modules


def items_of(modules: dict[str, doc.Module]) -> Iterator[doc.Doc[Any]]:
    for module in modules.values():
        for item in module.members.values():
            yield item
            yield from item.own_members if isinstance(item, doc.Class) else ()


def is_documented(item: doc.Doc[Any]) -> bool:
    """A docstring that a class or a method only inherits does not count."""
    if isinstance(item, doc.Variable):
        return bool(item.docstring) and not item.docstring.startswith("Alias for field")
    return bool(item.docstring and item.obj.__doc__)


def constructor_of(item: doc.Class) -> inspect.Signature | None:
    """Returns None for a class that only the package creates, or whose fields say it all."""
    twin = getattr(sys.modules[item.modulename], item.name.removeprefix("Async"))
    if "Args:" not in twin.__doc__:
        return None
    return signature_of(item.obj).replace(return_annotation=inspect.Signature.empty)


def overloads_of(item: doc.Function) -> list[inspect.Signature]:
    return [signature_of(each) for each in typing.get_overloads(item.obj)]


def type_parameters_of(item: doc.Class) -> str:
    names = [type_text(each) for each in getattr(item.obj, "__parameters__", ())]
    return f"[{', '.join(names)}]" if names else ""


class Links:
    """Links the names in signatures and docstrings, and collects those that lead nowhere."""

    def __init__(self, modules: dict[str, doc.Module]) -> None:
        self.broken: set[str] = set()
        self._items = {each.qualname: each for each in items_of(modules)}

    def in_signature(self, text: str, page: str) -> str:
        return re.sub(r"(?<![\w.])[A-Z]\w+", lambda name: self._link(name[0], name[0], page), text)

    def in_docstring(self, text: str, page: str, owner: str) -> str:
        def link(code: re.Match[str]) -> str:
            return self._link(self._resolved(code[1], owner or page), code[0], page)

        # pdoc makes the names in the section `Raises` bold.
        text = re.sub(r"<strong>([A-Z]\w+):</strong>", r"<code>\1</code>:", text)
        return re.sub(r"<code>([A-Za-z][\w.]*)</code>", link, text)

    def _resolved(self, name: str, owner: str) -> str:
        """A bare name is a parameter, or else a member of the docstring's own class."""
        item = self._items.get(owner)
        signature = item.signature if isinstance(item, doc.Function) else None
        signature = constructor_of(item) if isinstance(item, doc.Class) else signature
        sibling = f"{owner.partition('.')[0]}.{name}"
        if signature and name in signature.parameters:
            return ""
        if sibling in self._items:
            return "" if sibling == owner else sibling

        head = name.partition(".")[0]
        is_foreign = head in FOREIGN_CLASSES or hasattr(builtins, head)
        is_ours = head == PACKAGE or (re.match("[A-Z][a-z]", head) and not is_foreign)
        if is_ours and name not in (*self._items, *MODULES, *CONNECTIONS):
            self.broken.add(f"{owner} names `{name}`, which does not exist")
        return "" if name == owner else name

    def _link(self, name: str, text: str, page: str) -> str:
        if item := self._items.get(name):
            address = f"{relative_link(page, item.modulename)}#{name}"
        elif name in CONNECTIONS:
            address = f"{relative_link(page, PACKAGE)}#connections"
        elif name in MODULES:
            address = relative_link(page, name) or "#"
        else:
            return text
        return f'<a href="{address}">{text}</a>'


def configure(links: Links) -> None:
    @pass_context
    def linkify(context: Context, text: str, namespace: str = "", shorten: bool = True) -> Markup:
        page = context["module"].modulename
        if shorten:
            return Markup(links.in_signature(text, page))
        return Markup(links.in_docstring(text, page, namespace))

    pdoc.render.configure(docformat="google", show_source=False, template_directory=HERE)
    pdoc.render.env.filters |= {
        "linkify": linkify,
        "constructor": constructor_of,
        "overloads": overloads_of,
        "page_from": lambda module, page: relative_link(page, module) or "#",
        "type_parameters": type_parameters_of,
    }


def with_manual_at(manual: str, page: str, text: str) -> str:
    """Leads the links to the manual's pages to the site, instead of the code host."""
    root = html.escape("../" * page.count(".") + manual.rstrip("/"))
    return MANUAL.sub(lambda link: f"{root}/{link[1]}/", text)


def missing_anchors(files: dict[str, str]) -> set[str]:
    anchors = {name: set(re.findall(r' id="([^"]+)"', text)) for name, text in files.items()}
    problems = set()
    for name, text in files.items():
        for path, anchor in re.findall(r'href="([\w./]*)#([\w.-]+)"', text):
            target = posixpath.normpath(posixpath.join(name, "..", path)) if path else name
            if anchor not in anchors.get(target, ()):
                problems.add(f"{name} links to {path}#{anchor}, which does not exist")
    return problems


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path, help="where to write the pages")
    parser.add_argument("--manual", metavar="PATH", help="the site's root, relative to those pages")
    parsed = parser.parse_args()

    sys.path.insert(0, str(HERE.parent / "src"))
    warnings.simplefilter("error", UserWarning)
    # pdoc cannot trace the fields that a `TypedDict` inherits, which `lineage` does instead.
    warnings.filterwarnings("ignore", "Cannot determine where .* is taken from")
    modules = load_all()
    links = Links(modules)
    configure(links)

    files = {"index.html": pdoc.render.html_index(modules)}
    for name, module in modules.items():
        page = pdoc.render.html_module(module, modules)
        page = with_manual_at(parsed.manual, name, page) if parsed.manual else page
        files[f"{name.replace('.', '/')}.html"] = page

    bare = [each.fullname for each in items_of(modules) if not is_documented(each)]
    broken = links.broken | missing_anchors(files)
    if problems := [*(f"{name} has no docstring" for name in bare), *sorted(broken)]:
        sys.exit("\n".join(problems))

    files["search.js"] = pdoc.render.search_index(modules)
    for name, text in files.items():
        path = parsed.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()
