"""Runs the table of scenarios, or generated programs, against a worker. See README.md."""

import argparse
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import table
from database import PROGRAM, Database
from deployments import Deployments
from play import Awaits, Play, RowError
from process import Worker
from trials import Trials

POLL_SECONDS = 0.1
LOG_BYTES_SHOWN = 4000
# How many programs share the worker's starts. A job that holds keeps one of the worker's 50 slots.
PROGRAMS_AT_ONCE = 30
CHANGES_AT_ONCE = 8

Runner = Callable[[Database, Worker, float], Trials | Deployments]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default="", metavar="TEXT", help="run the rules with this text")
    parser.add_argument(
        "--patience", type=float, default=60, metavar="SECONDS", help="the longest wait of a row"
    )
    parser.add_argument(
        "--programs", type=int, metavar="COUNT", help="run generated programs instead of the table"
    )
    parser.add_argument(
        "--changes", type=int, metavar="COUNT", help="change generated programs while they run"
    )
    parser.add_argument(
        "--seconds", type=float, default=0, help="go on with further programs for this long"
    )
    parser.add_argument("language", help="the name by which the table's exceptions know the worker")
    parser.add_argument("command", nargs=argparse.REMAINDER, help="starts the worker")

    arguments = parser.parse_args()
    if not arguments.command:
        parser.error("give the command that starts the worker, after the language")
    return arguments


@contextlib.contextmanager
def temporary_database() -> Iterator[Database]:
    """Creates a database, and points DATABASE_URL to it. It is dropped when its input closes."""
    command = [PROGRAM, "testing", "database"]

    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout
        if not (url := process.stdout.readline().decode().strip()):
            sys.exit("no database was created: DATABASE_URL needs a user with CREATEDB")

        os.environ["DATABASE_URL"] = url
        database = Database(url)
        with database.connection:
            yield database


def run_side_by_side(plays: list[Play], database: Database) -> int:
    """Runs rows in one worker, and returns how many failed.

    Time passes for all rows at once, so it does only when all that are unfinished wait for that.
    """
    try:
        for _ in plays[0].provide_worker():
            time.sleep(POLL_SECONDS)
    except RowError as error:
        print(f"FAILED {len(plays)} of the rows could not begin: {error}", flush=True)
        return len(plays)

    active = {play: play.run() for play in plays}
    tomorrow: dict[Play, Iterator[Awaits]] = {}
    failures = 0

    while active or tomorrow:
        if not active:
            database.pass_a_day()
            active, tomorrow = tomorrow, {}

        database.forget_deliveries()
        for play, progress in list(active.items()):
            try:
                if next(progress) is Awaits.NEXT_DAY:
                    tomorrow[play] = active.pop(play)
            except StopIteration:
                del active[play]
            except RowError as error:
                print(f"FAILED {play.row.number}. {play.row.rule}\n{error}\n", flush=True)
                failures += 1
                del active[play]

        if active:
            time.sleep(POLL_SECONDS)

    return failures


def run_rows(rows: list[table.Row], command: list[str], patience: float) -> int:
    with temporary_database() as database, tempfile.TemporaryDirectory() as folder:
        worker = Worker(command, Path(folder))
        plays = [Play(row, database, worker, patience) for row in rows]
        shared = [play for play in plays if not play.row.alone]
        groups = [shared, *([play] for play in plays if play.row.alone)]

        failures = 0
        try:
            for group in filter(None, groups):
                if failed := run_side_by_side(group, database):
                    # A failed row may have left a handler running.
                    worker.kill()
                failures += failed
        finally:
            worker.kill()

    if failures:
        show_log(worker)
    return failures


def rounds(count: int, size: int, seconds: float) -> Iterator[range]:
    """Yields the seeds of `count` programs in rounds, and further ones until the time is over."""
    end = time.monotonic() + seconds
    first = 0
    while first < count or time.monotonic() < end:
        last = min(first + size, count) if first < count else first + size
        print(f"programs {first} to {last - 1}", flush=True)
        yield range(first, last)
        first = last


def run_programs(
    runner: Runner, seeds: Iterator[range], command: list[str], patience: float
) -> int:
    with temporary_database() as database, tempfile.TemporaryDirectory() as folder:
        worker = Worker(command, Path(folder))
        try:
            failures = runner(database, worker, patience).run(seeds)
        except RowError as error:
            print(f"FAILED {error}")
            failures = 1
        finally:
            worker.kill()

    if failures:
        show_log(worker)
    print(f"{failures} failures")
    return failures


def show_log(worker: Worker) -> None:
    log = worker.log[-LOG_BYTES_SHOWN:].decode(errors="replace")
    print(f"The end of the worker's log:\n{log}")


def main() -> int:
    arguments = parse_arguments()
    if count := arguments.programs or arguments.changes:
        deployments = partial(Deployments, language=arguments.language)
        runner: Runner = Trials if arguments.programs else deployments
        size = PROGRAMS_AT_ONCE if arguments.programs else CHANGES_AT_ONCE
        seeds = rounds(count, size, arguments.seconds)
        return 1 if run_programs(runner, seeds, arguments.command, arguments.patience) else 0

    chosen = [row for row in table.load() if arguments.only in row.rule]
    if not chosen:
        sys.exit(f"no rule contains {arguments.only!r}")

    rows = []
    for row in chosen:
        if reason := row.excepted.get(arguments.language):
            print(f"excepted {row.number}. {row.rule}\n  {reason}")
        else:
            rows.append(row)

    failures = run_rows(rows, arguments.command, arguments.patience)
    print(f"{len(rows) - failures} passed, {failures} failed, {len(chosen) - len(rows)} excepted")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
