"""Runs the worker of an app: `python -m postrider_client shop.jobs:app`."""

import argparse
import importlib
import sys

from ._app import App
from ._command import add_options, run_options
from ._errors import PostriderError


def main() -> None:
    description = "Runs an app's handlers until SIGTERM or Ctrl-C."
    parser = argparse.ArgumentParser("python -m postrider_client", description=description)
    parser.add_argument("app", metavar="MODULE[:NAME]", help="where the App is; NAME is `app`")
    parser.add_argument("--declare-only", action="store_true", help="store declarations, and exit")
    add_options(parser)
    parsed = parser.parse_args()
    module, _, name = parsed.app.partition(":")
    try:
        app = getattr(importlib.import_module(module), name or "app", None)
    except ModuleNotFoundError as error:
        if not f"{module}.".startswith(f"{error.name}."):
            raise
        parser.error(f"cannot find the module {module}; name it as you would import it")
    if not isinstance(app, App):
        parser.error(f"{module} has no App called {name or 'app'}")
    try:
        if parsed.declare_only:
            app.declare(migrate=parsed.migrate is None)
        else:
            app.run(**run_options(vars(parsed)))
    except PostriderError as error:
        sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
