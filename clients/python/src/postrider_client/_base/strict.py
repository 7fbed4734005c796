"""The switch `strict`, which turns on the rules that programs of earlier releases cannot keep."""

import logging
import os
import re
import sys
import traceback
from pathlib import Path

from .errors import InvalidError, invalid

log = logging.getLogger("postrider_client")

PACKAGE = f"{Path(__file__).parents[1]}{os.sep}"
# The keys of a dictionary can make any number of places.
PLACES_MAX = 1000

# The places of which this process has warned: a line of the application, and a problem.
WARNED: set[tuple[str, str]] = set()


def is_strict(given: bool | None) -> bool:
    """Falls back on POSTRIDER_STRICT."""
    if isinstance(given, bool):
        return given
    if given is not None:
        raise invalid("strict", "must be True or False")

    value = os.environ.get("POSTRIDER_STRICT", "")
    if value not in ("1", "true", "0", "false", ""):
        raise invalid("POSTRIDER_STRICT", "must be 1 or 0")
    return value in ("1", "true")


def refuse_if_strict(strict: bool | None, error: InvalidError) -> None:
    """Raises the error, or else logs that `strict` would, once for each place."""
    if is_strict(strict):
        raise error

    # No app's `strict` reaches a call that leaves it to the variable, as `dumps` does.
    variable = " (for this call, set POSTRIDER_STRICT=1)" if strict is None else ""
    warn_of_strict(f"this would be refused: {error}{variable}")


def warn_of_strict(difference: str) -> None:
    warn_once(f"with `strict=True`, {difference}")


def warn_once(problem: str) -> None:
    """Warns once for each line of the application. The problem must contain no values."""
    line = calling_line()
    place = (line, re.sub(r"\[\d+]", "", problem))
    if place not in WARNED and len(WARNED) < PLACES_MAX:
        WARNED.add(place)
        log.warning("%s%s", line, problem)


def calling_line() -> str:
    """Returns a prefix that names the application's line. A handler's output has none."""
    for frame, line in traceback.walk_stack(None):
        file = frame.f_code.co_filename
        if not file.startswith(PACKAGE):
            module = str(frame.f_globals.get("__name__")).partition(".")[0]
            return "" if module in sys.stdlib_module_names else f"{file}:{line}: "
    return ""
