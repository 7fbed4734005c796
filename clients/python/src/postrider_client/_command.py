"""The options of a worker on the command line."""

import argparse
from typing import Any, cast

from ._app import RunOptions


def queue(text: str) -> tuple[str, int | None]:
    name, has_limit, limit = text.partition("=")
    return name, int(limit) if has_limit else None


def add_options(parser: argparse.ArgumentParser) -> None:
    def add(flag: str, explanation: str, **settings: Any) -> None:
        parser.add_argument(flag, help=explanation, default=None, **settings)

    add("--concurrency", "jobs at once in each queue (10)", type=int, metavar="N")
    only = {"type": queue, "action": "append", "dest": "queues", "metavar": "NAME[=N]"}
    add("--queue", "run only this queue, N jobs at once; repeatable", **only)
    add("--no-relay", "leave fan-out and maintenance to others", action="store_false", dest="relay")
    add("--sinks", "also deliver to brokers and webhook endpoints", action="store_true")
    add(
        "--no-migrate", "do not install or upgrade the schema", action="store_false", dest="migrate"
    )
    add("--grace", "time for handlers to finish at a stop (20)", type=float, metavar="SECONDS")
    add("--stuck-after", "time for an interrupted handler (600)", type=float, metavar="SECONDS")
    add("--name", "the worker's name in the panel (host and process id)")


def run_options(parsed: dict[str, Any]) -> RunOptions:
    options = {key: parsed[key] for key in RunOptions.__optional_keys__ if parsed[key] is not None}
    if "queues" in options:
        options["queues"] = dict(options["queues"])
    return cast(RunOptions, options)
