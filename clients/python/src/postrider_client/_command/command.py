"""The worker command: its options, and the processes that it runs."""

import argparse
import json
import re
import sys
import threading
from collections.abc import Callable, Iterable
from dataclasses import asdict
from datetime import datetime
from pathlib import Path
from typing import Any, cast

from .._app.app import App
from .._app.run_options import DEADLINE, GRACE, RunOptions
from .._base.errors import invalid
from .._base.platform import Link
from .._base.subprocesses import guarding_group
from .._handlers.call import log_by_default
from .._handlers.signals import exit_despite_threads
from .health import Address, EngineHealth, address, address_of_environment, serving_health
from .reload import Sources
from .supervised import Supervised, supervisor_link
from .supervisor import Supervisor

UNITS = {"kb": 10**3, "mb": 10**6, "gb": 10**9, "kib": 2**10, "mib": 2**20, "gib": 2**30}


def count(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"must be a whole number from 1, got {text!r}")
    return int(text)


def size(text: str) -> int:
    parts = re.fullmatch(r"(\d+(?:\.\d+)?) ?([a-z]+)", text.lower())
    if not parts or not (result := round(float(parts[1]) * UNITS.get(parts[2], 0))):
        raise argparse.ArgumentTypeError(f"must be a size such as 512MiB or 2GiB, got {text!r}")
    return result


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
    probe = {"type": address, "metavar": "HOST:PORT"}
    add("--health-address", "answer /health/live and /health/ready here", **probe)
    add("--once", "run what is due, print a report as JSON, and exit", action="store_true")
    add("--deadline", "with --once, start no job after this (300)", type=float, metavar="SECONDS")
    add("--rehearse", "check that this code can read and go on with its jobs", action="store_true")

    add(
        "--processes", "run this many processes, and replace any that ends", type=count, metavar="N"
    )
    add("--max-jobs", "replace a process after this many jobs", type=count, metavar="N")
    add("--max-memory", "replace a process above this, such as 512MiB", type=size, metavar="SIZE")
    add("--no-overlap", "start a successor only after its process has ended", action="store_true")
    add("--reload", "restart when a Python file changes; for development", action="store_true")


def run_options(parsed: dict[str, Any]) -> RunOptions:
    options = {key: parsed[key] for key in RunOptions.__optional_keys__ if parsed[key] is not None}
    if "queues" in options:
        options["queues"] = dict(options["queues"])
    return cast(RunOptions, options)


def needs_supervisor(parsed: dict[str, Any]) -> bool:
    return any(parsed[key] for key in ("processes", "max_jobs", "max_memory", "reload"))


def work_once(parsed: dict[str, Any], load: Callable[[], App]) -> None:
    if needs_supervisor(parsed):
        raise invalid("--once", "excludes --processes, --max-jobs, --max-memory and --reload")

    deadline = DEADLINE if parsed["deadline"] is None else parsed["deadline"]
    report = load().run_once(deadline=deadline, **run_options(parsed))
    sys.stdout.write(f"{json.dumps(asdict(report), default=datetime.isoformat)}\n")


def rehearse(parsed: dict[str, Any], load: Callable[[], App]) -> None:
    """Exits with code 1 if a job would differ, fail, or need a higher workflow version."""
    if parsed["once"] or parsed["queues"] or needs_supervisor(parsed):
        raise invalid("--rehearse", "excludes --once, --queue and the options for processes")

    report = load().rehearse(concurrency=parsed["concurrency"] or 10)
    sys.stdout.write(f"{report}\n")
    if not report.is_safe:
        sys.exit(1)


def work(parsed: dict[str, Any], load: Callable[[], App], folders: Iterable[Path]) -> None:
    """Runs the app here, or supervises processes that do. `folders` may contain its code."""
    if parsed["health_address"] and (parsed["once"] or parsed["rehearse"]):
        raise invalid("--health-address", "excludes --once and --rehearse")
    if parsed["rehearse"]:
        rehearse(parsed, load)
        return
    if parsed["once"]:
        work_once(parsed, load)
        return
    if parsed["deadline"] is not None:
        raise invalid("--deadline", "needs --once")

    probe = parsed["health_address"] or address_of_environment()
    if link := supervisor_link():
        with guarding_group():
            work_supervised(parsed, load(), link, has_probe=probe is not None)
    elif needs_supervisor(parsed):
        supervise(parsed, folders, probe)
    else:
        work_alone(parsed, load(), probe)


def work_alone(parsed: dict[str, Any], app: App, probe: Address | None) -> None:
    health = EngineHealth()
    app._on_health = health.note if probe else None

    def troubles() -> list[str]:
        is_stopping = any(session.was_stopped for session in app._sessions.copy())
        return ["stopping"] if is_stopping else health.troubles()

    log_by_default()
    with serving_health(probe, troubles):
        app.run(**run_options(parsed))


def supervise(parsed: dict[str, Any], folders: Iterable[Path], probe: Address | None) -> None:
    log_by_default()
    sources = Sources([Path.cwd(), *folders]) if parsed["reload"] else None
    supervisor = Supervisor(
        parsed["processes"] or 1,
        sources,
        overlaps=not parsed["no_overlap"],
        limits_memory=bool(parsed["max_memory"]),
    )
    with serving_health(probe, supervisor.troubles):
        sys.exit(supervisor.run())


def work_supervised(parsed: dict[str, Any], app: App, link: Link, *, has_probe: bool) -> None:
    supervised = Supervised(link, app._sessions, parsed["max_jobs"], parsed["max_memory"])
    app._on_ready, app._on_end = supervised.on_ready, supervised.on_end
    app._on_health = supervised.on_health if has_probe else None

    code = 1
    try:
        app.run(**run_options(parsed))
        code = 0
    finally:
        # A process that a thread keeps alive would run no jobs, and never be replaced.
        grace = GRACE if parsed["grace"] is None else parsed["grace"]
        exit_despite_threads(code, [threading.current_thread()], app._given_back_since, grace)
