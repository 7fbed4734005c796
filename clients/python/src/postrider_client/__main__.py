"""Runs the worker of an app: `python -m postrider_client shop.jobs:app`."""

import argparse
import importlib.util
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from ._app.app import App
from ._base.errors import PostriderError
from ._command.command import add_options, work


def main() -> None:
    description = "Runs an app's handlers until SIGTERM or Ctrl-C."
    parser = argparse.ArgumentParser("python -m postrider_client", description=description)
    parser.add_argument("app", metavar="MODULE[:NAME]", help="where the App is; NAME is `app`")
    parser.add_argument("--declare-only", action="store_true", help="store declarations, and exit")
    add_options(parser)
    parsed = parser.parse_args()
    if parsed.declare_only and parsed.rehearse:
        parser.error("--rehearse excludes --declare-only")

    module, _, name = parsed.app.partition(":")
    load = partial(load_app, parser, module, name or "app")

    try:
        if parsed.declare_only:
            load().declare(migrate=parsed.migrate is None)
        else:
            work(vars(parsed), load, folders_of(module))
    except PostriderError as error:
        sys.exit(f"error: {error}")


def load_app(parser: argparse.ArgumentParser, module: str, name: str) -> App:
    try:
        app = getattr(importlib.import_module(module), name, None)
    except ModuleNotFoundError as error:
        if not f"{module}.".startswith(f"{error.name}."):
            raise
        parser.error(f"cannot find the module {module}; name it as you would import it")

    if not isinstance(app, App):
        parser.error(f"{module} has no App called {name}")
    return app


def folders_of(module: str) -> Iterator[Path]:
    """Yields the folders of a module's outermost package, without importing it."""
    if spec := importlib.util.find_spec(module.partition(".")[0]):
        yield from map(Path, spec.submodule_search_locations or ())
        if spec.origin and spec.has_location:
            yield Path(spec.origin).parent


if __name__ == "__main__":
    main()
